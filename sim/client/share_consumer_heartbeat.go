package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// shareMembership is a worker's place in the share group, as its heartbeats have it.
type shareMembership struct {
	incarnation         int // of the worker: each has an id of its own
	id                  string
	epoch               int32 // 0: it has to join
	assigned            []int32
	coordinator         string // its address; "": not known
	needsFullAssignment bool   // the coordinator has to say once more which partitions it has
	inactive            bool   // the worker is not in the group, and does not want to be
	stalled             bool   // the process stands still
	heartbeatInFlight   bool   // a heartbeat is on its way
}

// restart has the worker be another process, which is not in the group yet.
func (p *shareMembership) restart(w *ShareConsumer) {
	*p = shareMembership{incarnation: p.incarnation + 1, inactive: true, heartbeatInFlight: p.heartbeatInFlight}
	p.id = fmt.Sprintf("%s-%d", w.name(), p.incarnation)
}

// shareHeartbeatInterval is how often a worker sends a heartbeat.
const shareHeartbeatInterval = 400 * time.Millisecond

// heartbeatLoop sends heartbeats for as long as the worker is there.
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

// interruptLongPoll has the worker wait no longer for records if it is to leave, or to read somewhere else.
func (w *ShareConsumer) interruptLongPoll() {
	if w.longPolling && (w.model.pausing || w.model.finished || !slices.Equal(w.polledPartitions, w.membership.assigned)) {
		w.longPolling = false
		w.dropSessions()
	}
}

// heartbeat has the worker join the group, or stay in it, and takes over which partitions it has.
func (w *ShareConsumer) heartbeat(t *task.Task) {
	c, id := w.client, w.membership.id
	if w.membership.coordinator == "" {
		if at := c.findCoordinator(t, GroupCoordinator, shareGroupID); at == "" || w.membership.id != id {
			return
		} else {
			w.membership.coordinator = at
		}
	}
	request := protocol.NewShareGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = shareGroupID, id, w.membership.epoch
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
			w.model.groupStarted = w.model.groupStarted || len(w.membership.assigned) > 0
		}
	case protocol.ErrUnknownMemberId, protocol.ErrFencedMemberEpoch:
		w.membership.epoch, w.membership.assigned = 0, nil
	case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress:
		w.membership.coordinator = ""
	default: // Kafka's clients give up
		if !c.Hooks().FaultInjected(address, sentAt) {
			c.Hooks().Violate("UnexpectedError", fmt.Sprintf("heartbeat of %s in a share group: %v", id, response.ErrorCode))
		}
	}
}

// leaveGroup has the worker say goodbye, until that was heard.
func (w *ShareConsumer) leaveGroup(t *task.Task) {
	w.dropSessions()
	for w.membership.inactive = true; w.membership.heartbeatInFlight; {
		w.sleep(t, 10*time.Millisecond)
	}
	if w.membership.epoch == 0 && w.membership.coordinator == "" {
		return // it was never in it, or was given up
	}
	request := protocol.NewShareGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = shareGroupID, w.membership.id, leaveEpoch
	w.client.retryOnShareGroupCoordinator(t, request, 1, func(m protocol.Message) protocol.Error {
		return m.(*protocol.ShareGroupHeartbeatResponse).ErrorCode
	}, protocol.ErrUnknownMemberId)
	w.membership.epoch, w.membership.assigned = 0, nil
}
