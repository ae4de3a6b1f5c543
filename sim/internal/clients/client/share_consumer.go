package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/plan"
)

// streamShareConsumer is the random stream of share consumers.
const streamShareConsumer env.Stream = env.StreamSimulator + 295

// ShareConsumer is a member of the share group that also produces to its topic. As in the Java
// client, one task fetches and acknowledges, and another sends heartbeats.
type ShareConsumer struct {
	client      *Client
	model       *ShareGroupModel
	plan        plan.ShareConsumer
	stopAt      task.Instant
	step        plan.Action // the current step
	randomCount uint64

	membership       shareMembership
	sessions         []*shareSession // one for each leader of its partitions
	nextLeader       int             // round-robin counter over the leaders
	acquired         []*delivery
	longPolling      bool    // blocked in a fetch that may never return records
	polledPartitions []int32 // the assignment when that fetch began
	txnProducer      *TxnProducer
	txnInstance      *txnInstance // may have an open transaction; may be nil
	done             bool
}

// StartShareConsumer starts a member of the share group q.
func (c *Client) StartShareConsumer(q *ShareGroupModel, p plan.ShareConsumer, stopAt task.Instant) *ShareConsumer {
	w := &ShareConsumer{client: c, model: q, plan: p, stopAt: stopAt}
	q.activeWriters, q.activeConsumers = q.activeWriters+1, q.activeConsumers+1
	w.membership.restart(w)
	c.Go(w.name(), w.run)
	c.Go("heartbeats of "+w.name(), w.heartbeatLoop)
	return w
}

// Done reports whether the consumer has left the group permanently.
func (w *ShareConsumer) Done() bool { return w.done }

// Pending describes the consumer's epoch and assignment.
func (w *ShareConsumer) Pending() string {
	return fmt.Sprintf("%s has not left the share group (member epoch %d, assigned partitions %v)",
		w.name(), w.membership.epoch, w.membership.assigned)
}

func (w *ShareConsumer) name() string {
	return fmt.Sprintf("worker-%d-%d", w.client.options.ID, w.plan.ID)
}

func (w *ShareConsumer) random(n uint64) uint64 {
	w.randomCount++
	return w.client.Random(n, streamShareConsumer, w.plan.ID, w.step.ID, w.randomCount)
}

func (w *ShareConsumer) now() task.Instant { return w.client.Now() }

func (w *ShareConsumer) sleep(t *task.Task, d time.Duration) { t.Sleep(w.now().Add(d)) }

func (w *ShareConsumer) run(t *task.Task) {
	for !w.model.ready {
		w.sleep(t, 50*time.Millisecond)
	}
	w.membership.inactive = false
	for _, step := range w.plan.Actions {
		t.Sleep(task.Instant(0).Add(step.At))
		if w.now() >= w.stopAt {
			break
		}
		w.step, w.randomCount = step, 0
		w.runStep(t)
	}
	w.abortOpenTransaction(t)
	w.model.activeWriters--
	for w.step.ID = 1 << 33; !w.model.draining; { // other consumers are still producing
		w.client.BackOff(t)
	}
	for !w.model.finished {
		if w.model.pausing {
			w.pauseUntilReset(t)
		}
		w.step.ID++
		w.randomCount = 0
		w.longPolling, w.polledPartitions = true, slices.Clone(w.membership.assigned)
		w.fetch(t, maxLongPoll)
		w.longPolling = false
		w.acknowledgeAll(t, func(*delivery) int8 { return ackAccept })
	}
	w.leaveGroup(t)
	w.runLastSession(t)
	w.model.activeConsumers--
	w.done = true
}

// runLastSession sends a few fetches under a new member ID, which need not join the group. No
// abandoned request has that ID, so no delay excuses the loss of this session.
func (w *ShareConsumer) runLastSession(t *task.Task) {
	w.membership.restart(w)
	w.membership.assigned = []int32{0}
	for range 3 {
		w.fetch(t, 10*time.Millisecond)
	}
	w.dropSessions()
	w.membership.assigned = nil
}

// maxLongPoll is longer than maxShareStall, so a broker that fails to wake a waiting fetch causes a
// detectable stall.
const maxLongPoll = maxShareStall + 5*time.Second

// pauseUntilReset leaves the group until its offsets have been reset.
func (w *ShareConsumer) pauseUntilReset(t *task.Task) {
	w.leaveGroup(t)
	for w.model.pausedConsumers++; w.model.pausing; {
		w.client.BackOff(t)
	}
	w.model.pausedConsumers--
	w.membership.inactive = false
}

// Kafka's acknowledgment types.
const (
	ackGap int8 = iota
	ackAccept
	ackRelease
	ackReject
	ackRenew
)

// runStep runs the current step of the plan.
func (w *ShareConsumer) runStep(t *task.Task) {
	wait := func() time.Duration { return time.Duration(w.random(uint64(time.Second))) }
	accept := func(*delivery) int8 { return ackAccept }
	switch w.step.Kind {
	case "write":
		w.produce(t)
	case "transact":
		w.produceInTransaction(t)
	case "accept":
		w.fetch(t, wait())
		w.acknowledgeAll(t, accept)
	case "differ": // a random acknowledgment type for each record
		w.fetch(t, wait())
		w.acknowledgeAll(t, func(*delivery) int8 { return int8(1 + w.random(4)) })
	case "hang": // possibly for longer than the acquisition lock
		w.fetch(t, wait())
		w.sleep(t, time.Duration(w.random(uint64(2*w.model.LockDuration))))
		w.acknowledgeAll(t, accept)
	case "stall": // stop heartbeats too, possibly until the session expires
		w.fetch(t, wait())
		w.membership.stalled = true
		w.sleep(t, time.Duration(w.random(uint64(2*w.model.SessionTimeout))))
		w.membership.stalled = false
		w.acknowledgeAll(t, accept)
	case "die":
		w.fetch(t, wait())
		w.dropSessions()
		w.membership.restart(w)
		w.membership.inactive = false
	case "leave":
		w.fetch(t, wait())
		w.closeSessions(t)
		w.leaveGroup(t)
		w.sleep(t, wait())
		w.membership.restart(w)
		w.membership.inactive = false
	}
}

// dropSessions closes all connections, which ends their share sessions.
func (w *ShareConsumer) dropSessions() {
	for _, s := range slices.Clone(w.sessions) {
		w.dropSession(s)
	}
}

// dropSession closes a session's connection. The broker may then deliver the records acquired in it
// to any member.
func (w *ShareConsumer) dropSession(s *shareSession) {
	s.closed = true
	s.conn.Close()
	w.abandonRecords(s)
	w.sessions = slices.DeleteFunc(w.sessions, func(one *shareSession) bool { return one == s })
}
