package traffic

import (
	"fmt"
	"maps"
	"math"
	"strings"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/sim/internal/report/synced"
	"barnabas/sim/page"
	"barnabas/sim/simdisk"
)

// brokerState is the last observed state of a broker.
type brokerState struct {
	name, diskName string
	disk           *simdisk.Machine
	replicas       func() *replica.Manager
	manager        *replica.Manager          // the replica manager of the current process
	replicaStates  map[string]replicaState   // by partition name
	beforeRestart  map[string]replicaState   // the last states in earlier processes
	logNames       map[uint64]string         // of the current process's replicas, by log number
	synced         synced.Tracker            // of the current process
	inFlight       map[uint64]*diskOperation // by operation number
}

// replicaState is the leader and the offsets of a replica.
type replicaState struct {
	leader                                           int32
	epoch                                            record.LeaderEpoch
	start, syncedEnd, durableEnd, end, highWatermark record.Offset
}

// afterStep records the changes that a step of the node has made to a broker's logs.
func (t *Timeline) afterStep(node int) {
	if t.violated {
		return
	}
	if b := t.brokers[node]; b != nil && b.replicas() != nil {
		if manager := b.replicas(); manager != b.manager {
			b.manager, b.logNames, b.synced = manager, make(map[uint64]string), synced.Tracker{}
			maps.Copy(b.beforeRestart, b.replicaStates)
			clear(b.replicaStates)
		}
		b.synced.Update(b.disk)
		for p := range b.manager.All {
			t.recordReplica(b, p)
		}
	}
	t.recordPendingCommits()
}

func (t *Timeline) recordReplica(b *brokerState, p *replica.Partition) {
	name := p.Log.Name
	now := replicaState{start: p.Log.Start(), durableEnd: p.Log.DurableEnd(), end: p.Log.End(), highWatermark: p.HighWatermark()}
	now.leader, now.epoch = p.Leader()
	was, known := b.replicaStates[name]
	now.syncedEnd, b.logNames[uint64(p.Log.Number)] = b.synced.End(p.Log, was.syncedEnd), name
	if was == now {
		return
	}
	b.replicaStates[name] = now
	tell := func(mark page.Mark, first, end record.Offset, format string, arguments ...any) {
		t.add(page.Event{Who: b.name, Mark: mark, Text: fmt.Sprintf(format, arguments...), Of: []page.Records{{Partition: name, First: int64(first), End: int64(end)}}})
	}
	if before := b.beforeRestart[name]; !known && before.end > now.end {
		tell(page.Lost, now.end, before.end, "restarts without %s of %s", describeOffsets(now.end, before.end), name)
	}
	if !known {
		was = now
		was.leader, was.epoch = -1, -1
		if now.end > now.start {
			tell(page.Written, now.start, now.end, "opens %s and recovers %s", name, describeOffsets(now.start, now.end))
		} else {
			tell(page.Other, now.start, now.end, "opens %s, which is empty and starts at offset %d", name, now.start)
		}
	}
	switch {
	case now.leader == was.leader && now.epoch == was.epoch:
	case p.IsLeader():
		tell(page.Other, 0, 0, "leads %s in epoch %d", name, now.epoch)
	case now.leader >= 0:
		tell(page.Other, 0, 0, "follows broker %d for %s in epoch %d", now.leader, name, now.epoch)
	default:
		tell(page.Other, 0, 0, "has no leader for %s in epoch %d", name, now.epoch)
	}
	if now.start > was.start {
		tell(page.Lost, was.start, now.start, "deletes %s of %s by advancing the log start", describeOffsets(was.start, now.start), name)
	}
	if now.end < was.end {
		tell(page.Lost, now.end, was.end, "truncates %s from %s", describeOffsets(now.end, was.end), name)
	}
	if now.end > was.end {
		tell(page.Written, was.end, now.end, "appends %s to %s in epoch %d", describeOffsets(was.end, now.end), name, now.epoch)
	}
	if first := max(was.syncedEnd, p.Log.LocalStart()); now.syncedEnd > first {
		t.add(page.Event{
			Who: b.diskName, Mark: page.Synced, Text: fmt.Sprintf("has synced %s of %s", describeOffsets(first, now.syncedEnd), name),
			Of: []page.Records{{Partition: name, First: int64(first), End: int64(now.syncedEnd)}},
		})
	}
	if first := synced.FirstNewlyAssumed(was.syncedEnd, was.durableEnd, now.syncedEnd); now.durableEnd > first {
		tell(page.Unsynced, first, now.durableEnd, "considers %s of %s durable without a sync", describeOffsets(first, now.durableEnd), name)
	}
	if now.highWatermark > was.highWatermark && p.IsLeader() {
		tell(page.Other, was.highWatermark, now.highWatermark, "advances the high watermark over %s of %s", describeOffsets(was.highWatermark, now.highWatermark), name)
	}
}

// RecordLeader records a partition's leader and ISR if they have changed.
func (t *Timeline) RecordLeader(p *metadata.Partition) {
	if t == nil {
		return
	}
	name := fmt.Sprintf("%s-%d", p.Topic, p.ID)
	inSync := strings.ReplaceAll(strings.Trim(fmt.Sprint(p.ISR), "[]"), " ", ", ")
	now := leaderState{p.Leader, p.LeaderEpoch, inSync}
	was, known := t.leaderStates[name]
	if now == was {
		return
	}
	t.leaderStates[name] = now
	e := page.Event{Who: fmt.Sprintf("broker %d", p.Leader), Mark: page.Led, Of: []page.Records{{Partition: name, End: math.MaxInt64}}}
	switch {
	case p.Leader < 0:
		e.Who, e.Text = "", fmt.Sprintf("%s has no leader in epoch %d", name, p.LeaderEpoch)
	case known && was.leader == now.leader && was.epoch == now.epoch:
		e.Text = fmt.Sprintf("still leads %s in epoch %d", name, p.LeaderEpoch)
	default:
		e.Text = fmt.Sprintf("is elected leader of %s in epoch %d", name, p.LeaderEpoch)
	}
	e.Text += "; ISR: brokers " + inSync
	t.add(e)
}

// leaderState is the last committed leader, epoch and ISR of a partition.
type leaderState struct {
	leader, epoch int32
	isr           string
}

// describeOffsets formats the range [first, end).
func describeOffsets(first, end record.Offset) string {
	if end == first+1 {
		return fmt.Sprintf("offset %d", first)
	}
	return fmt.Sprintf("offsets %d to %d", first, end-1)
}
