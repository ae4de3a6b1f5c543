package clustertest

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/report/traffic"
	"barnabas/sim/page"
)

// groupMember is a member of a group. heartbeat is the API key that identifies the protocol.
type groupMember struct {
	heartbeat int16
	group, id string
}

// noteMember records the group member that a request or response of the host names.
func (h *clientHost) noteMember(call *traffic.Call) {
	member := groupMember{heartbeat: call.Header.RequestApiKey}
	switch m := call.Message.(type) {
	case *protocol.JoinGroupRequest:
		member.heartbeat, member.id = protocol.KeyHeartbeat, m.MemberId
	case *protocol.JoinGroupResponse:
		member.heartbeat, member.id = protocol.KeyHeartbeat, m.MemberId
	case *protocol.HeartbeatRequest:
		member.id = m.MemberId
	case *protocol.ConsumerGroupHeartbeatRequest:
		member.id = m.MemberId
	case *protocol.ShareGroupHeartbeatRequest:
		member.id = m.MemberId
	case *protocol.StreamsGroupHeartbeatRequest:
		member.id = m.MemberId
	}
	if member.id == "" || len(call.Subject.Groups) == 0 {
		return
	}
	member.group, member.id = call.Subject.Groups[0], strings.Clone(member.id)
	if !slices.Contains(h.members, member) {
		h.members = append(h.members, member)
	}
}

// expiryDelay lets the last requests of a process arrive, which can name further members.
const expiryDelay = 50 * time.Millisecond

// expireSessions evicts the members of a process that has ended or was replaced, as its session
// timeout would. In real time, each such fault would otherwise stall the group for 45 seconds.
func (c *Cluster) expireSessions(h *clientHost) {
	if c.isRealTime() && !c.hasEnded {
		c.after(expiryDelay, func() { c.evictMembers(h) })
	}
}

func (i *Instance) evict() { i.cluster.evictMembers(i.current.host) }

// evictionWatch is how long the members of a killed process are evicted again. A classic group
// stores a removal only with its next generation, so a new coordinator can bring a member back.
const evictionWatch = 8 * time.Second

// evictMembers removes the host's members from their groups, in the background.
func (c *Cluster) evictMembers(h *clientHost) {
	end := time.Now()
	if h.isKilled() {
		end = end.Add(evictionWatch)
	}
	for _, m := range h.members {
		go c.evictUntil(end, m, h, h.name())
	}
	h.members = nil
}

// evictUntil evicts a member at least once, and again until the given time.
func (c *Cluster) evictUntil(end time.Time, m groupMember, h *clientHost, lane string) {
	for {
		err := c.leaveGroup(m)
		if err == nil {
			c.driver.do(func() {
				h.history.evictedAt = c.elapsed()
				c.log(lane, page.Rebalanced, "is evicted from group "+traffic.Quote(m.group))
			})
		}
		delay := retryBackoff
		if err == nil || errors.Is(err, protocol.ErrUnknownMemberId) || errors.Is(err, protocol.ErrGroupIdNotFound) {
			if delay = time.Second; !time.Now().Before(end) {
				return
			}
		}
		select {
		case <-time.After(delay):
		case <-c.driver.done:
			return
		}
	}
}

// leaveEpoch is the member epoch of a heartbeat that leaves a group.
const leaveEpoch = -1

// leaveGroup sends the request by which the member would leave its group.
func (c *Cluster) leaveGroup(m groupMember) error {
	var request protocol.Message
	version := int16(1)
	switch m.heartbeat {
	case protocol.KeyConsumerGroupHeartbeat:
		r := protocol.NewConsumerGroupHeartbeatRequest()
		request, r.GroupId, r.MemberId, r.MemberEpoch = r, m.group, m.id, leaveEpoch
	case protocol.KeyShareGroupHeartbeat:
		r := protocol.NewShareGroupHeartbeatRequest()
		request, r.GroupId, r.MemberId, r.MemberEpoch = r, m.group, m.id, leaveEpoch
	case protocol.KeyStreamsGroupHeartbeat:
		r := protocol.NewStreamsGroupHeartbeatRequest()
		request, version, r.GroupId, r.MemberId, r.MemberEpoch = r, 0, m.group, m.id, leaveEpoch
	default:
		request = &protocol.LeaveGroupRequest{GroupId: m.group, MemberId: m.id}
	}
	response, err := askCoordinator[protocol.Message](c, m.group, request, version)
	var code protocol.Error
	switch r := response.(type) {
	case *protocol.ConsumerGroupHeartbeatResponse:
		code = r.ErrorCode
	case *protocol.ShareGroupHeartbeatResponse:
		code = r.ErrorCode
	case *protocol.StreamsGroupHeartbeatResponse:
		code = r.ErrorCode
	case *protocol.LeaveGroupResponse:
		code = r.ErrorCode
	}
	return cmp.Or(err, code.Err())
}
