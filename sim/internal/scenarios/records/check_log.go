package records

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

// checkAll compares all partitions with the model.
func (w *harness) checkAll() {
	for _, p := range w.partitions() {
		w.checkEnds(p)
		w.checkFrom(p, p.start)
	}
}

func (w *harness) checkEnds(p *partition) {
	readCommitted := w.OneIn(2)
	got := []int64{w.Offset(p.name, p.index, scenario.Earliest, readCommitted), w.Offset(p.name, p.index, scenario.End, readCommitted)}
	scenario.Same(w.Run, "start and end offset of "+p.String(), got, []int64{p.start, p.readLimit(readCommitted)})
}

// checkFrom reads a partition from an offset, at a random isolation level, and compares the batches
// with the model.
func (w *harness) checkFrom(p *partition, from int64) {
	readCommitted := w.OneIn(2)
	want := slices.DeleteFunc(p.batchesBetween(from, p.readLimit(readCommitted)), func(b scenario.Batch) bool { return readCommitted && p.isAborted(&b) })
	w.failIf(p, diffBatches(w.ReadBatches(p.name, p.index, from, readCommitted), want))
}

// failIf fails the scenario with the partition's name and configs, unless bad is empty.
func (w *harness) failIf(p *partition, bad string) {
	if bad != "" {
		w.Wrong("%v with %v: %s", p, p.configs, bad)
	}
}

// awaitEnd waits until a partition's high watermark equals end.
func (w *harness) awaitEnd(p *partition, end int64) {
	w.Within(scenario.RecoveryTimeout, func() string {
		if got := w.Offset(p.name, p.index, scenario.End, false); got != end {
			return fmt.Sprintf("%v ends at %d, want %d", p, got, end)
		}
		return ""
	})
}

// logSize returns the partition's size as reported by DescribeLogDirs on the leader.
func (w *harness) logSize(p *partition) int64 {
	request := protocol.NewDescribeLogDirsRequest()
	request.Topics = []protocol.DescribableLogDirTopic{{Topic: p.name, Partitions: []int32{p.index}}}
	response := scenario.Call[*protocol.DescribeLogDirsResponse](w.To(w.leader(p)), request, scenario.Latest)
	w.Expect(response)
	return response.Results[0].Topics[0].Partitions[0].PartitionSize
}

// diffBatches describes the first difference between got and want, or returns "" if there is none.
func diffBatches(got, want []scenario.Batch) string {
	for i := range min(len(got), len(want)) {
		g, m := got[i], want[i]
		if g.Records, m.Records = nil, nil; m.Size == 0 {
			g.Size = 0
		}
		if !reflect.DeepEqual(g, m) {
			return "batch: " + violation.Mismatch(g, m)
		}
		if !slices.EqualFunc(got[i].Records, want[i].Records, sameRecord) {
			return fmt.Sprintf("records of the batch at offset %d: got %.400s, want %.400s",
				g.First, formatRecords(got[i].Records), formatRecords(want[i].Records))
		}
	}
	if len(got) != len(want) {
		return fmt.Sprintf("batches: got %d, want %d", len(got), len(want))
	}
	return ""
}

func sameRecord(a, b scenario.Record) bool {
	return a.Offset == b.Offset && a.Time == b.Time && sameField(a.Key, b.Key) && sameField(a.Value, b.Value) &&
		slices.EqualFunc(a.Headers, b.Headers, func(a, b kmsg.Header) bool { return a.Key == b.Key && sameField(a.Value, b.Value) })
}

// sameField compares two keys or values, distinguishing null from empty.
func sameField(a, b []byte) bool { return bytes.Equal(a, b) && (a == nil) == (b == nil) }

func formatRecords(records []scenario.Record) (all string) {
	field := func(p []byte) string {
		if p == nil {
			return "null"
		}
		return fmt.Sprintf("%.4x/%d", p, len(p))
	}
	for _, one := range records {
		all += fmt.Sprintf("[%d at %d: %s=%s, %d headers]", one.Offset, one.Time, field(one.Key), field(one.Value), len(one.Headers))
	}
	return all
}
