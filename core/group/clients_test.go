package group

import (
	"maps"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// testClient models a consumer in a group.
type testClient interface {
	// poll sends the request that is due: a join, a heartbeat or a rejoin. If lost is set, the
	// response is dropped.
	poll(lost bool)
	// leave shuts the client down cleanly.
	leave()
	// owned returns the partitions that the client may be consuming.
	owned() partitionSet
	// isStable reports whether the client has nothing pending.
	isStable() bool
}

const groupID = "g"

// consumerClient uses the consumer protocol (KIP-848).
type consumerClient struct {
	h                *harness
	id               string
	instanceID       string // group.instance.id
	topics           []string
	regex            string
	assignor         string // the preferred server-side assignor
	epoch            int32
	assigned         partitionSet
	target           partitionSet // the last assignment received
	slow             bool         // delays revocations
	sendsFullRequest bool         // sends all fields, because a response was lost
	ignoresTimeouts  bool         // sends no full request after a lost response, like librdkafka
	reported         partitionSet // the owned partitions last reported
}

func (m *consumerClient) owned() partitionSet { return m.assigned }
func (m *consumerClient) isStable() bool {
	return m.epoch > 0 && m.assigned.equal(m.target) && !m.sendsFullRequest
}

func (m *consumerClient) poll(lost bool) {
	if !m.slow {
		m.assigned = m.target
	}
	r := protocol.NewConsumerGroupHeartbeatRequest()
	if m.epoch == 0 || m.sendsFullRequest {
		r.RebalanceTimeoutMs, r.SubscribedTopicNames = 5000, append([]string{}, m.topics...)
		if m.regex != "" {
			r.SubscribedTopicRegex = protocol.String(m.regex)
		}
		if m.assignor != "" {
			r.ServerAssignor = protocol.String(m.assignor)
		}
	}
	if m.epoch == 0 || m.sendsFullRequest || !m.assigned.equal(m.reported) {
		r.TopicPartitions = []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{}
		forEachTopic(m.assigned, func(topic protocol.UUID, partitions partitionSet) {
			r.TopicPartitions = append(r.TopicPartitions, protocol.ConsumerGroupHeartbeatRequestTopicPartitions{TopicId: topic, Partitions: partitionIndexes(partitions)})
		})
	}
	sent := m.assigned
	m.send(r, func(response *protocol.ConsumerGroupHeartbeatResponse) {
		switch {
		case lost:
			m.sendsFullRequest = !m.ignoresTimeouts
		case response.ErrorCode == protocol.ErrUnknownMemberId, response.ErrorCode == protocol.ErrFencedMemberEpoch:
			m.epoch, m.assigned, m.target, m.reported, m.sendsFullRequest = 0, nil, nil, nil, false
		case response.ErrorCode != protocol.ErrNone:
			m.h.t.Fatalf("heartbeat of %s: %s", m.id, response.ErrorMessage)
		default:
			m.epoch, m.reported, m.sendsFullRequest = response.MemberEpoch, sent, false
			if response.Assignment != nil {
				var all []topicPartition
				for _, t := range response.Assignment.TopicPartitions {
					for _, p := range t.Partitions {
						all = append(all, topicPartition{topic: t.TopicId, partition: p})
					}
				}
				m.target = newSortedSet(all)
			}
		}
	})
}

// send sends a heartbeat as core/api does.
func (m *consumerClient) send(r *protocol.ConsumerGroupHeartbeatRequest, then func(*protocol.ConsumerGroupHeartbeatResponse)) {
	w := m.h
	r.GroupId, r.MemberId, r.MemberEpoch = groupID, m.id, m.epoch
	if m.instanceID != "" {
		r.InstanceId = protocol.String(m.instanceID)
	}
	reply := func(response *protocol.ConsumerGroupHeartbeatResponse, err error) { then(response) }
	w.runStep(func() {
		if err := w.groups.CheckConsumerHeartbeat(1, r); err != nil {
			w.t.Fatalf("%v", err)
		}
		if w.groups.TryFastConsumerHeartbeat(Client{}, r, reply) {
			return
		}
		w.groups.ResolveRegexes(r, func() {
			w.decide(w.groups.ConsumerHeartbeatBytes(Client{}, r), func() { w.groups.ConsumerHeartbeat(Client{}, r, reply) })
		})
	})
	for len(w.work) > 0 { // the request waits until its regular expressions are resolved
		w.advance(0)
	}
}

func (m *consumerClient) leave() {
	m.epoch, m.assigned, m.target = leaveEpoch, nil, nil
	m.send(protocol.NewConsumerGroupHeartbeatRequest(), func(*protocol.ConsumerGroupHeartbeatResponse) {})
}

// leaveTemporarily makes a static member leave with the intent to return.
func (m *consumerClient) leaveTemporarily() {
	m.epoch, m.assigned, m.target = staticLeaveEpoch, nil, nil
	m.send(protocol.NewConsumerGroupHeartbeatRequest(), func(*protocol.ConsumerGroupHeartbeatResponse) {})
}

// classicClient uses the classic protocol. A cooperative client keeps its partitions when it
// rejoins and revokes only those that it loses. An eager client revokes all of them first.
type classicClient struct {
	h              *harness
	id             string
	instanceID     string
	isCooperative  bool
	topics         []string
	generation     int32
	joined         bool
	awaitsResponse bool
	assigned       partitionSet
	leaderMetadata map[string]int32 // partition counts when it joined as the leader; nil if it is not the leader
}

func (m *classicClient) owned() partitionSet { return m.assigned }
func (m *classicClient) isStable() bool      { return m.joined && !m.awaitsResponse }

func (m *classicClient) poll(bool) {
	switch {
	case m.awaitsResponse:
	// only the leader watches for topic changes
	case m.joined && m.leaderMetadata != nil && !maps.Equal(m.leaderMetadata, maps.Collect(m.h.topics.All)):
		m.handleError(protocol.ErrRebalanceInProgress)
		m.join()
	case m.joined:
		r := &protocol.HeartbeatRequest{GroupId: groupID, MemberId: m.id, GenerationId: m.generation}
		m.h.runStep(func() {
			m.h.decide(0, func() {
				m.h.groups.Heartbeat(r, func(response *protocol.HeartbeatResponse, _ error) { m.handleError(response.ErrorCode) })
			})
		})
	default:
		m.join()
	}
}

// handleError resets the client if the error requires it.
func (m *classicClient) handleError(code protocol.Error) bool {
	if code == protocol.ErrNone {
		return true
	}
	m.joined = false
	if code != protocol.ErrRebalanceInProgress && code != protocol.ErrMemberIdRequired || !m.isCooperative {
		m.assigned = nil
	}
	if code == protocol.ErrUnknownMemberId || code == protocol.ErrFencedInstanceId {
		m.id = ""
	}
	return false
}

func (m *classicClient) instance() protocol.NullString {
	return protocol.NullString{Value: m.instanceID, Valid: m.instanceID != ""}
}

// subscription returns the subscription that the client joins with.
func (m *classicClient) subscription() *protocol.ConsumerProtocolSubscription {
	v := &protocol.ConsumerProtocolSubscription{Topics: m.topics}
	forEachTopic(m.assigned, func(topic protocol.UUID, partitions partitionSet) {
		v.OwnedPartitions = append(v.OwnedPartitions, protocol.ConsumerProtocolSubscriptionTopicPartition{Topic: string(topic[:1]), Partitions: partitionIndexes(partitions)})
	})
	return v
}

func (m *classicClient) join() {
	metadata := encodeVersioned(m.subscription(), 1)
	r := protocoltest.JoinGroup(groupID, m.id, 10*time.Second, 5*time.Second, "range", metadata)
	r.GroupInstanceId = m.instance()
	m.awaitsResponse = true
	m.h.runStep(func() {
		m.h.decide(len(metadata)+m.h.groups.JoinBytes(r), func() {
			m.h.groups.JoinGroup(Client{}, 9, r, func(response *protocol.JoinGroupResponse, _ error) {
				m.awaitsResponse = false
				if response.ErrorCode == protocol.ErrMemberIdRequired {
					m.id = response.MemberId
				}
				if m.handleError(response.ErrorCode) {
					m.id, m.generation, m.leaderMetadata = response.MemberId, response.GenerationId, nil
					if response.Leader == m.id {
						m.leaderMetadata = maps.Collect(m.h.topics.All)
					}
					m.h.loop.Later(func() { m.sync(response) })
				}
			})
		})
	})
}

// sync requests the client's assignment. The leader computes it first: round robin, skipping
// partitions that another member has yet to revoke.
func (m *classicClient) sync(joined *protocol.JoinGroupResponse) {
	r := &protocol.SyncGroupRequest{GroupId: groupID, MemberId: m.id, GroupInstanceId: m.instance(), GenerationId: m.generation}
	if joined.Leader == m.id && !joined.SkipAssignment {
		owners := make(map[topicPartition]int)
		for i, member := range joined.Members {
			subscription, _ := parseSubscription(member.Metadata)
			for _, p := range partitionsFromNames(m.h, subscription.OwnedPartitions) {
				owners[p.key()] = i
			}
		}
		for i, member := range joined.Members {
			v := &protocol.ConsumerProtocolAssignment{}
			for topic, partitions := range m.h.topics.All {
				row := protocol.ConsumerProtocolAssignmentTopicPartition{Topic: topic}
				for p := int32(i); p < partitions && slices.Contains(m.topics, topic); p += int32(len(joined.Members)) {
					if owner, taken := owners[topicPartition{topic: m.h.ID(topic), partition: p}]; !taken || owner == i {
						row.Partitions = append(row.Partitions, p)
					}
				}
				v.AssignedPartitions = append(v.AssignedPartitions, row)
			}
			r.Assignments = append(r.Assignments, protocol.SyncGroupRequestAssignment{MemberId: member.MemberId, Assignment: encodeVersioned(v, 1)})
		}
	}
	m.awaitsResponse = true
	m.h.decide(1<<16, func() {
		m.h.groups.SyncGroup(r, func(response *protocol.SyncGroupResponse, _ error) {
			m.awaitsResponse = false
			if !m.handleError(response.ErrorCode) {
				return
			}
			m.joined = true
			var v protocol.ConsumerProtocolAssignment
			if _, err := protocol.DecodeVersioned(&v, response.Assignment); err != nil {
				m.h.t.Fatalf("%s cannot decode its assignment: %v", m.id, err)
			}
			var all []topicPartition
			for _, t := range v.AssignedPartitions {
				for _, p := range t.Partitions {
					all = append(all, topicPartition{topic: m.h.ID(t.Topic), partition: p})
				}
			}
			before := m.assigned
			m.assigned = newSortedSet(all)
			if both, _ := before.split(m.assigned); len(both) < len(before) {
				m.joined = false // other members are waiting for the revoked partitions
			}
		})
	})
}

func (m *classicClient) leave() {
	r := &protocol.LeaveGroupRequest{GroupId: groupID, Members: []protocol.MemberIdentity{{MemberId: m.id, GroupInstanceId: m.instance()}}}
	m.h.runStep(func() {
		m.h.decide(0, func() { m.h.groups.LeaveGroup(r, func(*protocol.LeaveGroupResponse, error) {}) })
	})
	m.assigned = nil
}
