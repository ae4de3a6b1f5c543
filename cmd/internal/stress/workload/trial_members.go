package workload

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// classicProtocol implements groupProtocol with JoinGroup and SyncGroup.
type classicProtocol struct{}

func (c classicProtocol) join(d *round, instanceID *string) rawMember {
	m, _ := c.rebalance(d, rawMember{instanceID: instanceID}, nil)
	return m
}

// advance changes the member's metadata, which starts a rebalance.
func (c classicProtocol) advance(d *round, m rawMember) rawMember {
	m, _ = c.rebalance(d, m, []byte("changed"))
	return m
}

// replace has a dynamic member evicted, because that member does not rejoin within the rebalance
// timeout. A static member's successor takes its place in the same generation.
func (c classicProtocol) replace(d *round, old rawMember) rawMember {
	successor, joined := c.rebalance(d, rawMember{instanceID: old.instanceID}, nil)
	isAlone := len(joined.Members) == 1 && joined.Members[0].MemberID == successor.memberID
	d.require(isAlone || old.instanceID != nil, "the member was not evicted")
	return successor
}

func (classicProtocol) heartbeat(d *round, m rawMember) kmsg.Request {
	return &kmsg.HeartbeatRequest{Group: d.id, MemberID: m.memberID, Generation: m.generation, InstanceID: m.instanceID}
}

func (c classicProtocol) generationRequests(d *round, m rawMember) []kmsg.Request {
	return []kmsg.Request{c.heartbeat(d, m), c.syncRequest(d, m)}
}

// The protocol of the classic members.
const (
	classicProtocolType = "consumer"
	classicAssignor     = "range"
)

// syncRequest returns a request without assignments.
func (classicProtocol) syncRequest(d *round, m rawMember) *kmsg.SyncGroupRequest {
	return &kmsg.SyncGroupRequest{
		Group: d.id, MemberID: m.memberID, Generation: m.generation, InstanceID: m.instanceID,
		ProtocolType: new(classicProtocolType), Protocol: new(classicAssignor),
	}
}

func (c classicProtocol) rebalance(d *round, m rawMember, userData []byte) (rawMember, *kmsg.JoinGroupResponse) {
	const rebalanceTimeout = time.Second
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{d.partition.topic}, UserData: userData}
	join := &kmsg.JoinGroupRequest{
		Group: d.id, MemberID: m.memberID, InstanceID: m.instanceID, ProtocolType: classicProtocolType,
		SessionTimeoutMillis: int32(sessionTimeout / time.Millisecond), RebalanceTimeoutMillis: int32(rebalanceTimeout / time.Millisecond),
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: classicAssignor, Metadata: subscription.AppendTo(nil)}},
	}
	response, err := d.send(join)
	if d.failure == nil && errors.Is(err, kerr.MemberIDRequired) {
		join.MemberID = response.(*kmsg.JoinGroupResponse).MemberID
		response, err = d.send(join)
	}
	d.must(err)
	joined := response.(*kmsg.JoinGroupResponse)
	if err == nil && joined.MemberID != m.memberID {
		d.cleanups = append(d.cleanups, &kmsg.LeaveGroupRequest{
			Group: d.id, MemberID: joined.MemberID,
			Members: []kmsg.LeaveGroupRequestMember{{MemberID: joined.MemberID, InstanceID: m.instanceID}},
		})
	}
	m.memberID, m.generation = joined.MemberID, joined.Generation

	assignment := kmsg.ConsumerMemberAssignment{
		Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: d.partition.topic, Partitions: []int32{d.partition.index}}},
	}
	sync := c.syncRequest(d, m)
	sync.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberID: m.memberID, MemberAssignment: assignment.AppendTo(nil)}}
	d.must(d.try(sync))
	return m, joined
}

// consumerProtocol implements groupProtocol with KIP-848. A generation is a member epoch.
type consumerProtocol struct{}

// The member epochs with which a member leaves.
const (
	leaveEpoch       = -1
	staticLeaveEpoch = -2 // keeps the assignment for the instance's next member
)

func (c consumerProtocol) join(d *round, instanceID *string) rawMember {
	const uuidLength = 22
	m := rawMember{membership: membership{memberID: rand.Text()[:uuidLength]}, instanceID: instanceID}
	if d.failure == nil {
		d.cleanups = append(d.cleanups, c.request(d, m, leaveEpoch))
	}
	return c.heartbeatUntil(d, m, d.partition.topic, func(m rawMember) bool { return c.ownsPartition(d, m) })
}

// advance subscribes to another topic. An old epoch may still commit the partitions that its member
// has kept (KIP-1251).
func (c consumerProtocol) advance(d *round, old rawMember) rawMember {
	return c.heartbeatUntil(d, old, d.name(Producers), func(m rawMember) bool {
		return m.generation > old.generation && !c.ownsPartition(d, m)
	})
}

// replace lets the member leave, because only the cluster can shorten its session timeout.
func (c consumerProtocol) replace(d *round, old rawMember) rawMember {
	epoch := int32(leaveEpoch)
	if old.instanceID != nil {
		epoch = staticLeaveEpoch
	}
	d.must(d.try(c.request(d, old, epoch)))
	return c.join(d, old.instanceID)
}

func (c consumerProtocol) heartbeat(d *round, m rawMember) kmsg.Request {
	return c.request(d, m, m.generation)
}

// generationRequests returns none, because a coordinator may take a heartbeat with the previous
// epoch for a retry.
func (consumerProtocol) generationRequests(*round, rawMember) []kmsg.Request { return nil }

func (consumerProtocol) ownsPartition(d *round, m rawMember) bool {
	return slices.ContainsFunc(m.owned, func(t kmsg.ConsumerGroupHeartbeatRequestTopic) bool {
		return t.TopicID == d.stateOf(d.partition).topicID && slices.Contains(t.Partitions, d.partition.index)
	})
}

func (consumerProtocol) request(d *round, m rawMember, epoch int32) *kmsg.ConsumerGroupHeartbeatRequest {
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.Group, request.MemberID, request.MemberEpoch, request.InstanceID = d.id, m.memberID, epoch, m.instanceID
	return request
}

// heartbeatUntil subscribes to the topic, and accepts each assignment until the member is ready.
func (c consumerProtocol) heartbeatUntil(d *round, m rawMember, topic string, isReady func(rawMember) bool) rawMember {
	ctx, cancel := context.WithTimeout(d.ctx, stepTimeout)
	defer cancel()
	for d.failure == nil {
		request := c.request(d, m, m.generation)
		request.RebalanceTimeoutMillis, request.SubscribedTopicNames = int32(stepTimeout/time.Millisecond), []string{topic}
		request.Topics = append([]kmsg.ConsumerGroupHeartbeatRequestTopic{}, m.owned...) // nil would mean unchanged
		response, err := d.send(request)
		d.must(err)
		state := response.(*kmsg.ConsumerGroupHeartbeatResponse)
		m.generation = state.MemberEpoch
		if state.Assignment != nil {
			m.owned = nil
			for _, t := range state.Assignment.Topics {
				m.owned = append(m.owned, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: t.TopicID, Partitions: t.Partitions})
			}
		}
		if err != nil || isReady(m) {
			break
		}
		d.require(Sleep(ctx, retryBackoff), "the member has not received its assignment")
	}
	return m
}
