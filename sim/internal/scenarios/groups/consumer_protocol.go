package groups

import (
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// Classic consumers embed their subscriptions and assignments as version-prefixed bytes.

const (
	maxConsumerProtocolVersion = 3
	maxDecodeBytes             = 1 << 22
)

func (s *harness) encodeVersioned(m protocol.Message, version int16) []byte {
	b, err := protocol.AppendVersioned(nil, m, version)
	if err != nil {
		s.Wrong("the scenario cannot encode a %T: %v", m, err)
	}
	return b
}

func decodeVersioned(b []byte, into protocol.Message) (version int16, ok bool) {
	r := protocol.NewReader(b, maxDecodeBytes)
	if version = r.Int16("version"); r.Err() == nil {
		into.Decode(r, version)
	}
	return version, r.Err() == nil
}

// subscriptionProtocols returns protocols with these names, each with different bytes for the same
// subscription.
func (s *harness) subscriptionProtocols(names, topics []string, owned partitionSet) (all []protocol.JoinGroupRequestProtocol) {
	version := int16(s.Below(maxConsumerProtocolVersion + 1))
	v := protocol.ConsumerProtocolSubscription{Topics: topics, GenerationId: -1}
	v.RackId = ifVersion(version, 3, scenario.Pick(s, protocol.NullString{}, protocol.String("rack-a")))
	for _, row := range ifVersion(version, 1, s.byName(owned)) {
		v.OwnedPartitions = append(v.OwnedPartitions, protocol.ConsumerProtocolSubscriptionTopicPartition(row))
	}
	for _, name := range names {
		v.UserData = []byte(s.unique(name))
		all = append(all, protocol.JoinGroupRequestProtocol{Name: name, Metadata: s.encodeVersioned(&v, version)})
	}
	return all
}

type subscription struct {
	protocol.ConsumerProtocolSubscription
	version int16
}

func decodeSubscription(metadata []byte) (s subscription, ok bool) {
	s.version, ok = decodeVersioned(metadata, &s.ConsumerProtocolSubscription)
	return s, ok
}

// ownedPartitions returns the owned partitions in a subscription.
func (s *harness) ownedPartitions(v subscription, epoch int32) partitionSet {
	owned := partitionSet{}
	for _, row := range v.OwnedPartitions {
		owned.addNamed(s.topic(row.Topic), row.Partitions, epoch)
	}
	return owned
}

func (s *harness) encodeAssignment(all partitionSet, version int16, hasUserData bool) []byte {
	v := protocol.ConsumerProtocolAssignment{AssignedPartitions: s.byName(all)}
	if hasUserData {
		v.UserData = []byte("own")
	}
	return s.encodeVersioned(&v, version)
}

func (s *harness) decodeAssignment(assignment []byte, epoch int32) (all partitionSet, hasUserData bool) {
	var v protocol.ConsumerProtocolAssignment
	decodeVersioned(assignment, &v)
	all = partitionSet{}
	for _, row := range v.AssignedPartitions {
		all.addNamed(s.topic(row.Topic), row.Partitions, epoch)
	}
	return all, len(v.UserData) > 0
}

// byName groups partitions by topic name, omitting deleted topics.
func (s *harness) byName(all partitionSet) (rows []protocol.ConsumerProtocolAssignmentTopicPartition) {
	for _, row := range all.rows() {
		if t := s.topicByID(row.TopicId); t != nil && t.exists() {
			rows = append(rows, protocol.ConsumerProtocolAssignmentTopicPartition{Topic: t.name, Partitions: row.Partitions})
		}
	}
	return rows
}
