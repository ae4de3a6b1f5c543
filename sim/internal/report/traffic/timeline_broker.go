package traffic

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"regexp"
	"strings"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/sim/internal/checks/ledger"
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
	unjournaled    []page.Records            // appended, but not yet part of a journal write
	journalWrites  map[uint64][]page.Records // the records of each journal write, by operation number
}

// replicaState is the leader and the offsets of a replica.
type replicaState struct {
	leader                                int32
	epoch                                 record.LeaderEpoch
	start, durableEnd, end, highWatermark record.Offset
}

// afterStep records the changes that a step of the node has made to a broker's logs.
func (t *Timeline) afterStep(node int) {
	if t.violated {
		return
	}
	if b := t.brokers[node]; b != nil && b.replicas() != nil {
		if manager := b.replicas(); manager != b.manager {
			b.manager, b.unjournaled = manager, nil
			maps.Copy(b.beforeRestart, b.replicaStates)
			clear(b.replicaStates)
			clear(b.journalWrites)
		}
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
		was = replicaState{leader: -1, epoch: -1, start: now.start, durableEnd: now.durableEnd, end: now.end, highWatermark: now.highWatermark}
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
		b.unjournaled = append(b.unjournaled, page.Records{Partition: name, First: int64(was.end), End: int64(now.end)})
		tell(page.Written, was.end, now.end, "appends %s to %s in epoch %d", describeOffsets(was.end, now.end), name, now.epoch)
	}
	if now.durableEnd > was.durableEnd {
		tell(page.Synced, was.durableEnd, now.durableEnd, "marks %s of %s as durable", describeOffsets(was.durableEnd, now.durableEnd), name)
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

// recordDiskOperation records the progress of a disk operation.
func (t *Timeline) recordDiskOperation(b *brokerState, o simdisk.Progress) {
	if o.Stage == simdisk.Submitted {
		if isCommit(o) {
			t.pendingCommits = append(t.pendingCommits, pendingCommit{b, o})
		}
		if o.Kind == simdisk.OpRemove || o.Kind == simdisk.OpTruncate {
			t.recordRemoval(b, o)
		}
		return
	}
	e := page.Event{Who: b.diskName, Of: b.journalWrites[o.Number]}
	verbs := [...]string{"completes", "is interrupted by the end of the process", "fails"}
	if e.Of != nil {
		verbs = [...]string{"completes a write", "is interrupted in a write by the end of the process", "fails a write"}
	}
	what := describeOperation(o, e.Of)
	switch {
	case o.Stage == simdisk.Interrupted:
		e.Text, e.Mark = fmt.Sprintf("%s: %s", verbs[1], what), page.Lost
	case o.Err != nil:
		e.Text, e.Mark = fmt.Sprintf("%s: %s: %v", verbs[2], what, o.Err), page.Lost
	default:
		e.Text = fmt.Sprintf("%s: %s", verbs[0], what)
		if o.Kind == simdisk.OpWriteSync && e.Of != nil {
			e.Mark = page.Synced
		}
	}
	delete(b.journalWrites, o.Number)
	t.add(e)
}

// recordRemoval records the batches that the removal or truncation of a segment file takes.
func (t *Timeline) recordRemoval(b *brokerState, o simdisk.Progress) {
	partition := partitionDirectory.FindStringSubmatch(o.Path)
	if partition == nil {
		return
	}
	content, _ := b.disk.Peek(o.Path, func(size int) []byte { return make([]byte, size) })
	removed := page.Records{Partition: partition[1], First: math.MaxInt64}
	for batch := range ledger.IntactBatches(content) {
		if int64(batch.Position+batch.Size) > o.Offset {
			removed.First, removed.End = min(removed.First, batch.Base), batch.End
		}
	}
	if of := []page.Records{removed}; removed.First < removed.End {
		t.add(page.Event{Who: b.name, Whom: b.diskName, Mark: page.Lost, Of: of, Text: fmt.Sprintf("starts to %v %s", o.Kind, describeOperation(o, of))})
	}
}

// partitionDirectory matches the path of a segment file. Its group is the partition, without the suffix
// of a directory that is about to be deleted.
var partitionDirectory = regexp.MustCompile(`([^/]+-\d+)(?:\.[^/]*)?/\d+\.log[^/]*$`)

// pendingCommit is a journal commit whose write began in the current step.
type pendingCommit struct {
	broker *brokerState
	simdisk.Progress
}

// isCommit reports whether the operation writes a journal commit, rather than a segment header or
// preallocation zeros.
func isCommit(o simdisk.Progress) bool {
	isWrite := o.Kind == simdisk.OpWriteSync || o.Kind == simdisk.OpWriteAt
	return isWrite && o.Offset > 0 && simdisk.Match("journal-*.segment", o.Path) && !bytes.HasPrefix(o.Memory, make([]byte, 16))
}

// recordPendingCommits records the step's journal commits. It runs after the step's log changes are
// recorded, because a commit contains everything appended since the previous one.
func (t *Timeline) recordPendingCommits() {
	for _, o := range t.pendingCommits {
		b := o.broker
		b.journalWrites[o.Number], b.unjournaled = b.unjournaled, nil
		t.add(page.Event{
			Who: b.name, Whom: b.diskName, Mark: page.Written, Of: b.journalWrites[o.Number],
			Text: fmt.Sprintf("starts a write on %s: %s", b.diskName, describeOperation(o.Progress, b.journalWrites[o.Number])),
		})
	}
	t.pendingCommits = t.pendingCommits[:0]
}

// maxNamedPartitions limits the partitions listed for one operation.
const maxNamedPartitions = 3

// describeOperation describes a disk operation or, if it writes records, those records.
func describeOperation(o simdisk.Progress, of []page.Records) string {
	file := strings.TrimPrefix(o.Path, "data/")
	if len(o.Memory) > 0 {
		file += fmt.Sprintf(", %d bytes at %d", len(o.Memory), o.Offset)
	}
	if len(of) == 0 {
		return o.Kind.String() + " " + file
	}
	var names []string
	for _, r := range of[:min(len(of), maxNamedPartitions)] {
		names = append(names, fmt.Sprintf("%s of %s", describeOffsets(record.Offset(r.First), record.Offset(r.End)), r.Partition))
	}
	if len(of) > maxNamedPartitions {
		names = append(names, "and others")
	}
	return fmt.Sprintf("%s (%s)", strings.Join(names, ", "), file)
}
