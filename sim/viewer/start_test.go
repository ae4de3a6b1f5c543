package viewer

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/sim"
	"barnabas/sim/internal/report/inspect"
)

func TestAFailureOpensOnItsPartitionAndNotOnTheBusiest(t *testing.T) {
	late := " producer 1 topic orders partition 1 acks all version 9 max-latency 1ns\n  send 1 2s 1x10\n"
	r := mustOpen(t, new(Viewer), oneBroker+"set num.partitions 2\n"+producer+late)
	if r.Violation == nil || r.Start.Show != "orders-1" {
		t.Errorf("got %+v for %+v, want orders-1", r.Start, r.Violation)
	}
}

func TestAFailureWithoutASubjectOpensOnTheResponseThatWasChecked(t *testing.T) {
	r := mustOpen(t, new(Viewer), oneBroker+"lean\n"+producer+member)
	isCommitted := func(e inspect.Event) bool {
		return strings.HasPrefix(e.Text, "client 2 receives the response to OffsetCommit")
	}
	r.Violation = &violation{At: r.timeline.Events[slices.IndexFunc(r.timeline.Events, isCommitted)].At}
	if got, want := r.subject(), (sim.Subject{Partition: "orders-0", Group: "billing", Node: 1}); got != want {
		t.Errorf("at the response: got %+v, want %+v", got, want)
	}
	r.Violation.At++
	if got := r.subject(); got != (sim.Subject{}) {
		t.Errorf("after the response: got %+v, want no subject", got)
	}
}

func TestALossWithoutAViolationOpensOnALostRecord(t *testing.T) {
	r := mustOpen(t, new(Viewer), `barnabas plan 1
seed 1
virtual 4s
set durability replicated
set journal.segment.bytes 2097152
set default.replication.factor 2
disk ordered
disk ordered
voters 1
topic orders
load from 3s batches 20 of 1x100 acks all producers 1 groups 0 timeout 5s
fault 1 at 3900ms power broker 1 down 10ms
fault 2 at 3900ms power broker 2 down 10ms
`)
	if r.Violation != nil || r.Totals.LostRecords == 0 || r.Start.Record == nil || r.Loss == nil {
		t.Fatalf("got violation %+v, totals %+v and start %+v, want only a loss", r.Violation, r.Totals, r.Start)
	}
	i := slices.IndexFunc(r.timeline.Batches, func(b *inspect.Batch) bool { return b.ID == r.Start.Record.Batch })
	life := r.timeline.Batches[i].Life(r.Start.Record.Offset)
	if !slices.ContainsFunc(life, func(s inspect.Stage) bool { return s.Name == "lost" && s.At == r.Start.At }) {
		t.Errorf("the page opens at %v on a record with the stages %+v, want its loss", r.Start.At, life)
	}
}

func TestADestroyedRecordIsLostWithItsLastReplica(t *testing.T) {
	r := mustOpen(t, new(Viewer), `barnabas plan 1
seed 1
virtual 4s
set journal.segment.bytes 2097152
set default.replication.factor 2
disk ordered
disk ordered
voters 1
topic orders
load from 3s batches 20 of 1x100 acks all producers 1 groups 0 timeout 1s
load-fault at 3800ms destroy 2
load-fault at 3900ms destroy 1
`)
	if r.Loss == nil || r.Loss.At != 3900*time.Millisecond {
		t.Fatalf("got the loss %+v, want it at 3.9s", r.Loss)
	}
	i := slices.IndexFunc(r.timeline.Batches, func(b *inspect.Batch) bool { return b.ID == r.Loss.Record.Batch })
	var names []string
	for _, stage := range r.timeline.Batches[i].Life(r.Loss.Record.Offset) {
		names = append(names, stage.Name)
	}
	if got, want := strings.Join(names, " "), "destroyed destroyed lost"; !strings.HasSuffix(got, want) {
		t.Errorf("got the stages %q, want them to end with %q", got, want)
	}
}

func TestDiskOperationsCanBeSearched(t *testing.T) {
	r := mustOpen(t, new(Viewer), oneBroker+"lean\nfault 1 at 1s stop broker 1 down 1s\n"+producer)
	for _, search := range []string{"", "orders-0/00000000000000000000.log", "journal", "write", "sync directory"} {
		events := r.newIndex(filter{Show: "orders-0", Search: search}).events
		got := count(events, func(e *inspect.Event) bool { return e.Kind == inspect.KindDisk && strings.Contains(e.Text, search) })
		if (got > 0) != (search != "") {
			t.Errorf("search %q: got %d disk operations", search, got)
		}
	}
}
