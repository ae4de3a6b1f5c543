package groups

import (
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// Consumers of the classic protocol embed their subscriptions and assignments in bytes, which begin with a version.

const (
	embeddedVersionMost = 3
	embeddedBytesMost   = 1 << 22
)

func (s *stage) embed(m protocol.Message, version int16) []byte {
	b, err := protocol.AppendVersioned(nil, m, version)
	if err != nil {
		s.Wrong("the scenario can't encode %+v: %v", m, err)
	}
	return b
}

func extract(b []byte, into protocol.Message) (version int16, ok bool) {
	r := protocol.NewReader(b, embeddedBytesMost)
	if version = r.Int16("version"); r.Err() == nil {
		into.Decode(r, version)
	}
	return version, r.Err() == nil
}

// subscribe returns protocols of these names, each with other bytes for the same subscription.
func (s *stage) subscribe(names, topics []string, owned places) (all []protocol.JoinGroupRequestProtocol) {
	version := int16(s.Below(embeddedVersionMost + 1))
	v := protocol.ConsumerProtocolSubscription{Topics: topics, GenerationId: -1}
	v.RackId = since(version, 3, scenario.Pick(s, protocol.NullString{}, protocol.String("rack-a")))
	for _, row := range since(version, 1, s.byName(owned)) {
		v.OwnedPartitions = append(v.OwnedPartitions, protocol.ConsumerProtocolSubscriptionTopicPartition(row))
	}
	for _, name := range names {
		v.UserData = []byte(s.unique(name))
		all = append(all, protocol.JoinGroupRequestProtocol{Name: name, Metadata: s.embed(&v, version)})
	}
	return all
}

type subscription struct {
	protocol.ConsumerProtocolSubscription
	version int16
}

func readSubscription(metadata []byte) (s subscription, ok bool) {
	s.version, ok = extract(metadata, &s.ConsumerProtocolSubscription)
	return s, ok
}

// ownedIn returns the partitions that a subscription says its member has.
func (s *stage) ownedIn(v subscription, epoch int32) places {
	owned := places{}
	for _, row := range v.OwnedPartitions {
		owned.addNamed(s.topic(row.Topic), row.Partitions, epoch)
	}
	return owned
}

func (s *stage) assignmentOf(all places, version int16, hasUserData bool) []byte {
	v := protocol.ConsumerProtocolAssignment{AssignedPartitions: s.byName(all)}
	if hasUserData {
		v.UserData = []byte("own")
	}
	return s.embed(&v, version)
}

func (s *stage) readAssignment(assignment []byte, epoch int32) (all places, hasUserData bool) {
	var v protocol.ConsumerProtocolAssignment
	extract(assignment, &v)
	all = places{}
	for _, row := range v.AssignedPartitions {
		all.addNamed(s.topic(row.Topic), row.Partitions, epoch)
	}
	return all, len(v.UserData) > 0
}

// byName returns partitions by their topics' names, without those of topics that are gone.
func (s *stage) byName(all places) (rows []protocol.ConsumerProtocolAssignmentTopicPartition) {
	for _, row := range all.rows() {
		if t := s.topicWith(row.TopicId); t != nil && t.exists() {
			rows = append(rows, protocol.ConsumerProtocolAssignmentTopicPartition{Topic: t.name, Partitions: row.Partitions})
		}
	}
	return rows
}
