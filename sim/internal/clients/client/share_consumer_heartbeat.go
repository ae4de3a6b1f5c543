package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
)

// shareMembership is a consumer's membership state in the share group, maintained by its
// heartbeats.
type shareMembership struct {
	incarnation         int // each incarnation has its own member ID
	id                  string
	epoch               int32 // 0 if it must join
	assigned            []int32
	coordinator         string // address; "" if unknown
	needsFullAssignment bool   // a response may have been lost, so request the assignment again
	inactive            bool   // the consumer is not in the group and is not trying to join
	stalled             bool   // the process is paused
	heartbeatInFlight   bool
	// abandonedAt has, by address, the last broker process that did not respond to a session request
	// with this member ID.
	abandonedAt map[string]uint64
}

// restart starts a new incarnation of the consumer, which is not yet in the group.
func (p *shareMembership) restart(w *ShareConsumer) {
	*p = shareMembership{incarnation: p.incarnation + 1, inactive: true, heartbeatInFlight: p.heartbeatInFlight}
	p.abandonedAt = make(map[string]uint64)
	p.id = fmt.Sprintf("%s-%d", w.name(), p.incarnation)
}

// shareHeartbeatInterval is how often a share consumer sends a heartbeat.
const shareHeartbeatInterval = 400 * time.Millisecond

// heartbeatLoop sends heartbeats until the consumer is done.
func (w *ShareConsumer) heartbeatLoop(t *task.Task) {
	for !w.done {
		if p := &w.membership; !p.inactive && !p.stalled {
			p.heartbeatInFlight = true
			w.heartbeat(t)
			p.heartbeatInFlight = false
		}
		w.interruptLongPoll()
		w.sleep(t, shareHeartbeatInterval)
	}
}

// interruptLongPoll aborts a waiting fetch if the consumer must leave or its assignment has
// changed.
func (w *ShareConsumer) interruptLongPoll() {
	if w.longPolling && (w.model.pausing || w.model.finished || !slices.Equal(w.polledPartitions, w.membership.assigned)) {
		w.longPolling = false
		w.dropSessions()
	}
}

// heartbeat sends one heartbeat, which joins the group if necessary, and applies the assignment in
// the response.
func (w *ShareConsumer) heartbeat(t *task.Task) {
	c, id := w.client, w.membership.id
	if w.membership.coordinator == "" {
		if at := c.findCoordinator(t, GroupCoordinator, shareGroupID); at == "" || w.membership.id != id {
			return
		} else {
			w.membership.coordinator = at
		}
	}
	request := protocoltest.ShareGroupHeartbeat(shareGroupID, id, w.membership.epoch)
	if w.membership.epoch == 0 || w.membership.needsFullAssignment {
		request.SubscribedTopicNames = []string{ShareTopic}
	}
	address, sentAt := w.membership.coordinator, w.now()
	coordinator := c.coordinatorRef(GroupCoordinator, shareGroupID, address)
	reply, err := c.SharedConn(address, true).Send(request, 1, RequestTimeout).Wait(t)
	c.Hooks().CountOperation()
	if err != nil {
		if w.membership.id == id {
			w.membership.coordinator, w.membership.needsFullAssignment = "", true
		}
		return
	}
	defer reply.Release()
	if w.membership.id != id {
		return
	}
	response := reply.Message.(*protocol.ShareGroupHeartbeatResponse)
	c.Hooks().CountResponse("share-heartbeat", response.ErrorCode)
	c.checkCoordinatorError("ShareGroupHeartbeat", coordinator, response.ErrorCode, sentAt)
	switch response.ErrorCode {
	case protocol.ErrNone:
		w.membership.epoch, w.membership.needsFullAssignment = response.MemberEpoch, false
		if response.Assignment != nil {
			w.membership.assigned = []int32{}
			for _, topic := range response.Assignment.TopicPartitions {
				w.membership.assigned = append(w.membership.assigned, topic.Partitions...)
			}
			slices.Sort(w.membership.assigned)
			if slices.Contains(w.membership.assigned, int32(len(w.model.partitions))) {
				w.model.confirmAddedPartition(w.now())
			}
			w.model.groupStarted = w.model.groupStarted || len(w.membership.assigned) > 0
		}
	case protocol.ErrUnknownMemberId, protocol.ErrFencedMemberEpoch:
		w.membership.epoch, w.membership.assigned = 0, nil
	case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress:
		w.membership.coordinator = ""
	default: // fatal for Kafka's clients
		if !c.Hooks().FaultInjected(address, sentAt) {
			c.Hooks().Violate("UnexpectedError", fmt.Sprintf("share group heartbeat of %s: %v", id, response.ErrorCode))
		}
	}
}

// leaveGroup leaves the group, retrying until the coordinator confirms it.
func (w *ShareConsumer) leaveGroup(t *task.Task) {
	w.dropSessions()
	for w.membership.inactive = true; w.membership.heartbeatInFlight; {
		w.sleep(t, 10*time.Millisecond)
	}
	if w.membership.epoch == 0 && w.membership.coordinator == "" {
		return // the consumer never joined, or was already removed
	}
	request := protocoltest.ShareGroupHeartbeat(shareGroupID, w.membership.id, leaveEpoch)
	w.client.retryOnShareGroupCoordinator(t, request, 1, func(m protocol.Message) protocol.Error {
		return m.(*protocol.ShareGroupHeartbeatResponse).ErrorCode
	}, protocol.ErrUnknownMemberId)
	w.membership.epoch, w.membership.assigned = 0, nil
}
