package traffic

import (
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"barnabas/core/record"
	"barnabas/sim/internal/checks/diskformat"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/page"
	"barnabas/sim/simdisk"
)

// diskOperation is an operation in flight.
type diskOperation struct {
	simdisk.Progress // only the length of its Memory may be used

	broker      *brokerState
	submittedAt time.Duration
	commit      uint64             // the sequence of the journal commit that it writes, or 0
	appends     []diskformat.Entry // of that commit
	records     []page.Records     // those appends, once the step has ended
}

// recordDiskOperation records the progress of a disk operation.
func (t *Timeline) recordDiskOperation(b *brokerState, p simdisk.Progress) {
	b.synced.OnProgress(p)
	o := b.inFlight[p.Number]
	if o == nil || p.Stage == simdisk.Submitted {
		o = &diskOperation{Progress: p, broker: b, submittedAt: time.Duration(t.kernel.Now())}
	}
	if p.Stage == simdisk.Submitted {
		b.inFlight[p.Number] = o
		o.parseCommit()
		if o.commit > 0 {
			t.pendingCommits = append(t.pendingCommits, o)
		}
		if p.Kind == simdisk.OpRemove || p.Kind == simdisk.OpTruncate {
			t.recordRemoval(b, p)
		}
		return
	}
	delete(b.inFlight, p.Number)
	e := page.Event{Who: b.diskName, Of: o.records}
	verbs := [...]string{"completes", "is interrupted by the end of the process", "fails"}
	if o.commit > 0 {
		verbs = [...]string{"completes a write", "is interrupted in a write by the end of the process", "fails a write"}
	}
	switch what := o.describe(); {
	case p.Stage == simdisk.Interrupted:
		e.Text, e.Mark = fmt.Sprintf("%s: %s", verbs[1], what), page.Lost
	case p.Err != nil:
		e.Text, e.Mark = fmt.Sprintf("%s: %s: %v", verbs[2], what, p.Err), page.Lost
	default:
		e.Text = fmt.Sprintf("%s: %s", verbs[0], what)
	}
	t.add(e)
}

// recordPendingOperations records the operations that are in flight at the time of a violation.
func (t *Timeline) recordPendingOperations() {
	for _, node := range slices.Sorted(maps.Keys(t.brokers)) {
		b := t.brokers[node]
		for _, number := range slices.Sorted(maps.Keys(b.inFlight)) {
			o := b.inFlight[number]
			waited := (time.Duration(t.kernel.Now()) - o.submittedAt).Round(time.Microsecond)
			t.add(page.Event{Who: b.diskName, Mark: page.Waiting, Text: fmt.Sprintf("has not completed after %v: %s", waited, o.describe())})
		}
	}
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
		text := fmt.Sprintf("starts to %v %s", o.Kind, (&diskOperation{Progress: o, records: of}).describe())
		t.add(page.Event{Who: b.name, Whom: b.diskName, Mark: page.Lost, Of: of, Text: text})
	}
}

// partitionDirectory matches the path of a segment file. Its group is the partition, without the suffix
// of a directory that is about to be deleted.
var partitionDirectory = regexp.MustCompile(`([^/]+-\d+)(?:\.[^/]*)?/\d+\.log[^/]*$`)

// parseCommit sets commit and appends, if the operation writes a journal commit.
func (o *diskOperation) parseCommit() {
	isWrite := o.Kind == simdisk.OpWriteSync || o.Kind == simdisk.OpWriteAt
	if !isWrite || !simdisk.Match("journal-*.segment", o.Path) {
		return
	}
	h, isCommit := diskformat.ParseCommitHeader(o.Memory)
	if !isCommit {
		return
	}
	table, _ := h.Table(o.Memory)
	entries, _ := diskformat.ParseTable(table, h.Sequence) // the checkers report a malformed one
	o.commit, o.appends = h.Sequence, slices.DeleteFunc(entries, func(e diskformat.Entry) bool {
		return e.Kind != diskformat.Append && e.Kind != diskformat.Filed && e.Kind != diskformat.Written
	})
}

// recordPendingCommits records the step's journal commits. It runs after the step's log changes are
// recorded, so that a write follows its appends, and new logs have names.
func (t *Timeline) recordPendingCommits() {
	for _, o := range t.pendingCommits {
		b := o.broker
		for _, e := range o.appends {
			name, last := b.logNames[e.Log], len(o.records)-1
			switch {
			case name == "": // the metadata log
			case last >= 0 && o.records[last].Partition == name && o.records[last].End == e.Base:
				o.records[last].End = e.End
			default:
				o.records = append(o.records, page.Records{Partition: name, First: e.Base, End: e.End})
			}
		}
		t.add(page.Event{
			Who: b.name, Whom: b.diskName, Mark: page.Written, Of: o.records,
			Text: fmt.Sprintf("starts a write on %s: %s", b.diskName, o.describe()),
		})
	}
	t.pendingCommits = t.pendingCommits[:0]
}

// maxNamedPartitions limits the partitions listed for one operation.
const maxNamedPartitions = 3

// describe describes the operation or, if it writes records, those records.
func (o *diskOperation) describe() string {
	file, of := strings.TrimPrefix(o.Path, "data/"), o.records
	if o.commit > 0 {
		file = fmt.Sprintf("journal commit %d in %s", o.commit, file)
	}
	if len(o.Memory) > 0 {
		file += fmt.Sprintf(", %d bytes at %d", len(o.Memory), o.Offset)
	}
	if o.commit > 0 && o.Kind == simdisk.OpWriteAt {
		file += ", only to the page cache"
	}
	switch {
	case len(of) == 0 && o.commit > 0:
		return file
	case len(of) == 0:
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
