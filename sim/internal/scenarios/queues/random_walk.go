package queues

// In a walk, share sessions consume share partitions at random. The model tracks the logs, the
// share partitions and each session's partitions.
//
// A client knows a lock's deadline only within a window, so the walk sends nothing near such a
// window. If a slow response overlaps one anyway, the expected result is ambiguous and the walk
// ends.

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/task"
	"barnabas/sim/scenario"
)

type harness struct {
	*scenario.Run
	groups          []*group
	partitions      []*partition
	sharePartitions []*sharePartition
	sessions        []*session
	ackTypes        []int8 // acknowledgement types, repeated according to their weight
	maxBatchRecords int
	restartsLeft    int
	isAmbiguous     bool // a response was too slow for the model
}

const (
	responseTime = 120 * time.Millisecond // exceeds most response times
	timerSlack   = 5 * time.Millisecond   // how late a timer may fire
)

// newHarness creates one or two groups, and topics with these partition counts.
func newHarness(r *scenario.Run, partitions ...int) *harness {
	w := &harness{Run: r, maxBatchRecords: 6, restartsLeft: 2, ackTypes: []int8{accept, accept, release, release, reject, renew, gap}}
	for _, name := range []string{"work:ers", "work"}[:scenario.Pick(r, 1, 1, 2)] {
		w.groups = append(w.groups, newGroup(r, name))
	}
	for i, count := range partitions {
		w.addPartitions(createTopic(r, "jobs"+strconv.Itoa(i), count)...)
	}
	return w
}

// newGroup returns a group with the brokers' default configs.
func newGroup(r *scenario.Run, name string) *group {
	return &group{
		name: name, lockDuration: 30 * time.Second, deliveryLimit: 5, maxRecordLocks: 2000, renewEnabled: true, autoOffsetReset: "latest",
		retryBackoff: durationConfig(r, "share.retry.backoff.ms"), maxRetryBackoff: durationConfig(r, "share.retry.backoff.max.ms"), hasDeadLetterTopic: r.Setting(deadLetterConfig) != "",
	}
}

func (g *group) setConfig(r *scenario.Run, configName, value string) {
	r.Step("group %s: set %s=%s", g.name, configName, value)
	r.Set(scenario.GroupSettings, g.name, configName, value)
}

func (g *group) setLockDuration(r *scenario.Run, lock time.Duration) {
	g.lockDuration = lock
	g.setConfig(r, "share.record.lock.duration.ms", millis(lock))
}

func (g *group) setDeliveryLimit(r *scenario.Run, limit int) {
	g.deliveryLimit = int16(limit)
	g.setConfig(r, "share.delivery.count.limit", strconv.Itoa(limit))
}

func (g *group) setMaxRecordLocks(r *scenario.Run, limit int) {
	g.maxRecordLocks = limit
	g.setConfig(r, "share.partition.max.record.locks", strconv.Itoa(limit))
}

// addPartitions adds partitions to the model.
func (w *harness) addPartitions(partitions ...*partition) {
	w.partitions = append(w.partitions, partitions...)
	for _, p := range partitions {
		for _, g := range w.groups {
			w.sharePartitions = append(w.sharePartitions, &sharePartition{partition: p, group: g})
		}
	}
}

func (w *harness) sharePartitionsOf(g *group) []*sharePartition {
	return slices.DeleteFunc(slices.Clone(w.sharePartitions), func(q *sharePartition) bool { return q.group != g })
}

// randomWalk initializes all groups, takes count steps, and then drains all share partitions.
func (w *harness) randomWalk(count int, more ...action) {
	for _, g := range w.groups {
		w.join(g, w.topics())
	}
	for _, q := range w.sharePartitions {
		w.resolveStart(q)
	}
	steps := append(more, action{6, w.write}, action{12, w.fetchSome}, action{9, w.acknowledgeSome}, action{1, w.endSession}, action{1, w.sendInvalidSessionRequest},
		action{2, func() { w.awaitPersisted(scenario.Pick(w, w.sharePartitions...)) }}, action{2, w.injectFault})
	for range count {
		if w.avoidDeadlines(); !w.isAmbiguous {
			randomAction(w.Run, steps)()
		}
	}
	for _, q := range w.sharePartitions {
		w.drain(q)
	}
}

// avoidDeadlines waits until no lock or backoff is about to expire, and expires the past ones in
// the model.
func (w *harness) avoidDeadlines() {
	for {
		for _, q := range w.sharePartitions {
			q.expire(w.Now().Add(-timerSlack))
		}
		next := nextDeadline(w.sharePartitions)
		if next.from > w.Now().Add(responseTime) {
			return
		}
		w.Sleep(next.to.Sub(w.Now()) + 2*timerSlack)
	}
}

// checkAmbiguous reports whether a lock or backoff of these share partitions may have expired since
// avoidDeadlines, which ends the walk.
func (w *harness) checkAmbiguous(sharePartitions []*sharePartition) bool {
	if !w.isAmbiguous && nextDeadline(sharePartitions).from <= w.Now() {
		w.Step("a lock or backoff may have expired, so the model is ambiguous")
		w.isAmbiguous = true
	}
	return w.isAmbiguous
}

// wait lets time pass: briefly, until shortly before the next deadline, or until just after it.
func (w *harness) wait() {
	span := randomDuration(w.Run, 50, 600)
	if next := nextDeadline(w.sharePartitions); next.from != task.Never && !w.OneIn(3) {
		span = next.from.Sub(w.Now()) - scenario.Pick(w, 0, responseTime+timerSlack)
	}
	w.Step("wait %v", span)
	w.Sleep(max(span, 0))
}

func (w *harness) write() {
	scenario.Pick(w, w.partitions...).write(w.Run, w.Between(1, w.maxBatchRecords), scenario.Pick(w, 0, 2*time.Hour, 4*time.Hour))
}

// drain makes one member accept all remaining records. The start offset must then be the log end
// offset.
func (w *harness) drain(q *sharePartition) {
	if w.resolveStart(q); w.isAmbiguous || q.startState != startResolved {
		return
	}
	q.endTransaction(w.Run, w.OneIn(2))
	w.closeSessionsOf(q)
	s := w.openSession(q.group, "last", q.leader(w.Run), []*sharePartition{q})
	for w.avoidDeadlines(); len(q.unfinished()) > 0 && !w.isAmbiguous; w.avoidDeadlines() {
		a := partitionAcks{partition: q}
		for _, offset := range q.acquiredBy(s) {
			w.addAck(&a, offset, accept)
		}
		if len(a.batches) > 0 {
			w.fetch(s, fetchSpec{acks: []partitionAcks{a}, maxRecords: defaultMaxRecords})
		} else if len(q.acquirable()) > 0 {
			w.fetch(s, fetchSpec{maxRecords: defaultMaxRecords})
		} else {
			w.wait()
		}
	}
	q.resetTo(q.end())
	w.Within(scenario.RecoveryTimeout/2, func() string {
		if w.isAmbiguous {
			return ""
		}
		w.fetch(s, fetchSpec{maxRecords: defaultMaxRecords})
		return w.diffPersisted(q)
	})
}
