package group

import (
	"maps"
	"slices"

	"barnabas/core/protocol"
)

// client is a consumer that takes part in a group, as real ones do.
type client interface {
	// act has the client send what is due: to join, a heartbeat, to join again. Lost: the answer does not reach it.
	act(lost bool)
	// leave ends it in good order.
	leave()
	// owns returns the partitions that it may be reading now.
	owns() places
	// settled says whether it waits for nothing.
	settled() bool
}

const groupID = "g"

// modern is a client of the new protocol.
type modern struct {
	w      *world
	id     string
	static string // its group.instance.id
	topics []string
	regex  string
	assign string // the assignor that it wants
	epoch  int32
	has    places
	told   places // what it was last told to have
	slow   bool   // it takes its time to give up partitions
	full   bool   // it says everything anew, since an answer was lost
	sent   places // what it last said it has
}

func (m *modern) owns() places  { return m.has }
func (m *modern) settled() bool { return m.epoch > 0 && m.has.isSame(m.told) && !m.full }

func (m *modern) act(lost bool) {
	if !m.slow {
		m.has = m.told
	}
	r := protocol.NewConsumerGroupHeartbeatRequest()
	if m.epoch == 0 || m.full {
		r.RebalanceTimeoutMs, r.SubscribedTopicNames = 5000, append([]string{}, m.topics...)
		if m.regex != "" {
			r.SubscribedTopicRegex = protocol.String(m.regex)
		}
		if m.assign != "" {
			r.ServerAssignor = protocol.String(m.assign)
		}
	}
	if m.epoch == 0 || m.full || !m.has.isSame(m.sent) {
		r.TopicPartitions = []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{}
		forEachTopic(m.has, func(topic protocol.UUID, partitions places) {
			r.TopicPartitions = append(r.TopicPartitions, protocol.ConsumerGroupHeartbeatRequestTopicPartitions{TopicId: topic, Partitions: partitionIndexes(partitions)})
		})
	}
	sent := m.has
	m.send(r, func(answer *protocol.ConsumerGroupHeartbeatResponse) {
		switch {
		case lost:
			m.full = true
		case answer.ErrorCode == protocol.ErrUnknownMemberId, answer.ErrorCode == protocol.ErrFencedMemberEpoch:
			m.epoch, m.has, m.told, m.sent, m.full = 0, nil, nil, nil, false
		case answer.ErrorCode != protocol.ErrNone:
			m.w.t.Fatalf("%s got %s", m.id, answer.ErrorMessage)
		default:
			m.epoch, m.sent, m.full = answer.MemberEpoch, sent, false
			if answer.Assignment != nil {
				var all []place
				for _, t := range answer.Assignment.TopicPartitions {
					for _, p := range t.Partitions {
						all = append(all, place{topic: t.TopicId, partition: p})
					}
				}
				m.told = newSortedSet(all)
			}
		}
	})
}

// send sends a heartbeat the way core/api does.
func (m *modern) send(r *protocol.ConsumerGroupHeartbeatRequest, then func(*protocol.ConsumerGroupHeartbeatResponse)) {
	w := m.w
	r.GroupId, r.MemberId, r.MemberEpoch = groupID, m.id, m.epoch
	if m.static != "" {
		r.InstanceId = protocol.String(m.static)
	}
	reply := func(answer *protocol.ConsumerGroupHeartbeatResponse, err error) { then(answer) }
	w.in(func() {
		if err := w.groups.CheckConsumerHeartbeat(1, r); err != nil {
			w.t.Fatalf("%v", err)
		}
		if w.groups.KeepAlive(Client{}, r, reply) {
			return
		}
		w.groups.Match(r, func() {
			w.decide(w.groups.HeartbeatBytes(Client{}, r), func() { w.groups.ConsumerHeartbeat(Client{}, r, reply) })
		})
	})
	for len(w.work) > 0 { // the connection waits until expressions are matched
		w.pass(0)
	}
}

func (m *modern) leave() {
	m.epoch, m.has, m.told = epochLeft, nil, nil
	m.send(protocol.NewConsumerGroupHeartbeatRequest(), func(*protocol.ConsumerGroupHeartbeatResponse) {})
}

// pause has a static client leave for a while.
func (m *modern) pause() {
	m.epoch, m.has, m.told = epochLeftStatic, nil, nil
	m.send(protocol.NewConsumerGroupHeartbeatRequest(), func(*protocol.ConsumerGroupHeartbeatResponse) {})
}

// older is a client of the classic protocol. One that cooperates keeps its partitions when it joins again, and gives up what it is told to;
// another one gives up everything first.
type older struct {
	w          *world
	id         string
	static     string
	cooperates bool
	topics     []string
	generation int32
	joined     bool
	waits      bool // for an answer
	has        places
	leads      map[string]int32 // the partitions of each topic when it joined as the group's leader; nil: another one leads
}

func (m *older) owns() places  { return m.has }
func (m *older) settled() bool { return m.joined && !m.waits }

func (m *older) act(bool) {
	switch {
	case m.waits:
	case m.joined && m.leads != nil && !maps.Equal(m.leads, maps.Collect(m.w.topics.All)): // only the leader looks for topics that change
		m.check(protocol.ErrRebalanceInProgress)
		m.join()
	case m.joined:
		r := &protocol.HeartbeatRequest{GroupId: groupID, MemberId: m.id, GenerationId: m.generation}
		m.w.in(func() {
			m.w.decide(0, func() {
				m.w.groups.Heartbeat(r, func(answer *protocol.HeartbeatResponse, _ error) { m.check(answer.ErrorCode) })
			})
		})
	default:
		m.join()
	}
}

// check has the client begin anew when it is told to.
func (m *older) check(code protocol.Error) bool {
	if code == protocol.ErrNone {
		return true
	}
	m.joined = false
	if code != protocol.ErrRebalanceInProgress && code != protocol.ErrMemberIdRequired || !m.cooperates {
		m.has = nil
	}
	if code == protocol.ErrUnknownMemberId || code == protocol.ErrFencedInstanceId {
		m.id = ""
	}
	return false
}

func (m *older) instance() protocol.NullString {
	return protocol.NullString{Value: m.static, Valid: m.static != ""}
}

// subscription is what the client says of itself when it joins.
func (m *older) subscription() *protocol.ConsumerProtocolSubscription {
	v := &protocol.ConsumerProtocolSubscription{Topics: m.topics}
	forEachTopic(m.has, func(topic protocol.UUID, partitions places) {
		v.OwnedPartitions = append(v.OwnedPartitions, protocol.ConsumerProtocolSubscriptionTopicPartition{Topic: string(topic[:1]), Partitions: partitionIndexes(partitions)})
	})
	return v
}

func (m *older) join() {
	metadata := versioned(m.subscription(), 1)
	r := &protocol.JoinGroupRequest{
		GroupId: groupID, MemberId: m.id, GroupInstanceId: m.instance(), SessionTimeoutMs: 10_000, RebalanceTimeoutMs: 5000, ProtocolType: consumerType,
		Protocols: []protocol.JoinGroupRequestProtocol{{Name: "range", Metadata: metadata}},
	}
	m.waits = true
	m.w.in(func() {
		m.w.decide(len(metadata)+m.w.groups.JoinBytes(r), func() {
			m.w.groups.JoinGroup(Client{}, 9, r, func(answer *protocol.JoinGroupResponse, _ error) {
				m.waits = false
				if answer.ErrorCode == protocol.ErrMemberIdRequired {
					m.id = answer.MemberId
				}
				if m.check(answer.ErrorCode) {
					m.id, m.generation, m.leads = answer.MemberId, answer.GenerationId, nil
					if answer.Leader == m.id {
						m.leads = maps.Collect(m.w.topics.All)
					}
					m.w.loop.Later(func() { m.sync(answer) })
				}
			})
		})
	})
}

// sync asks for the client's partitions. If it leads, it assigns them first: the n-th member gets every n-th partition, unless another one
// has yet to give it up.
func (m *older) sync(joined *protocol.JoinGroupResponse) {
	r := &protocol.SyncGroupRequest{GroupId: groupID, MemberId: m.id, GroupInstanceId: m.instance(), GenerationId: m.generation}
	if joined.Leader == m.id && !joined.SkipAssignment {
		owners := make(map[place]int)
		for i, member := range joined.Members {
			subscription, _ := readSubscription(member.Metadata)
			for _, p := range placesNamed(m.w, subscription.OwnedPartitions) {
				owners[p.key()] = i
			}
		}
		for i, member := range joined.Members {
			v := &protocol.ConsumerProtocolAssignment{}
			for topic, partitions := range m.w.topics.All {
				row := protocol.ConsumerProtocolAssignmentTopicPartition{Topic: topic}
				for p := int32(i); p < partitions && slices.Contains(m.topics, topic); p += int32(len(joined.Members)) {
					if owner, taken := owners[place{topic: m.w.ID(topic), partition: p}]; !taken || owner == i {
						row.Partitions = append(row.Partitions, p)
					}
				}
				v.AssignedPartitions = append(v.AssignedPartitions, row)
			}
			r.Assignments = append(r.Assignments, protocol.SyncGroupRequestAssignment{MemberId: member.MemberId, Assignment: versioned(v, 1)})
		}
	}
	m.waits = true
	m.w.decide(1<<16, func() {
		m.w.groups.SyncGroup(r, func(answer *protocol.SyncGroupResponse, _ error) {
			m.waits = false
			if !m.check(answer.ErrorCode) {
				return
			}
			m.joined = true
			var v protocol.ConsumerProtocolAssignment
			if _, err := protocol.DecodeVersioned(&v, answer.Assignment); err != nil {
				m.w.t.Fatalf("%s can't read its assignment: %v", m.id, err)
			}
			var all []place
			for _, t := range v.AssignedPartitions {
				for _, p := range t.Partitions {
					all = append(all, place{topic: m.w.ID(t.Topic), partition: p})
				}
			}
			before := m.has
			m.has = newSortedSet(all)
			if both, _ := before.split(m.has); len(both) < len(before) {
				m.joined = false // others wait for what it has given up
			}
		})
	})
}

func (m *older) leave() {
	r := &protocol.LeaveGroupRequest{GroupId: groupID, Members: []protocol.MemberIdentity{{MemberId: m.id, GroupInstanceId: m.instance()}}}
	m.w.in(func() {
		m.w.decide(0, func() { m.w.groups.LeaveGroup(r, func(*protocol.LeaveGroupResponse, error) {}) })
	})
	m.has = nil
}
