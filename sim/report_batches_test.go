package sim

import (
	"fmt"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
)

// measuredPlan has a controller, three brokers, and 20 batches a second from 2 s to 8 s.
const measuredPlan = `barnabas plan 1
seed 1
virtual 8s
lean
set default.replication.factor 3
set min.insync.replicas 2
set broker.session.timeout.ms 2000
set broker.heartbeat.interval.ms 200
set journal.segment.bytes 2097152
disk ordered
disk ordered
disk ordered
disk ordered
voters 1 apart
topic orders
%s
client 1 fetch-version 13
 consumer 0 topic orders wait 500ms least 1 most 100000 rereads 0
 producer 0 topic orders %s version 9
  repeat 120 every 50ms send 1 2s 2x100
`

func runMeasured(t *testing.T, lines, acks string, o Options) Result {
	t.Helper()
	p, err := plan.Parse(fmt.Sprintf(measuredPlan, lines, acks))
	if err != nil {
		t.Fatal(err)
	}
	o.Extensions.Variants = []Variant{{Name: "no-failover", ElectsAlways: true, Elect: func(Election) int32 { return NoLeader }}}
	return RunPlan(p, o)
}

func TestBatchesOfAHealthyRun(t *testing.T) {
	r := runMeasured(t, "", "idempotent acks -1", Options{KeepBatches: true})
	if plain := runMeasured(t, "", "idempotent acks -1", Options{}); r.Digest != plain.Digest || len(r.Batches) != 120 {
		t.Fatalf("got digest %x and %d batches, want %x and 120", r.Digest, len(r.Batches), plain.Digest)
	}
	for i, b := range r.Batches {
		if b.Fate != BatchSurvived || b.Offset != int64(2*i) || b.Consumed <= b.Due || b.Wait != b.Acked-b.Due {
			t.Fatalf("batch %d: %+v", i, b)
		}
	}
}

func TestMeasurementsIncludeStalls(t *testing.T) {
	for _, c := range sample.Every(t, 3, []struct {
		lines            string
		minP99           time.Duration
		minLate, maxLate int
	}{
		{"", 0, 0, 0},
		{"fault 1 at 3s pause broker 3 for 1500ms", 1400 * time.Millisecond, 27, 35},
		{"repeat 6 every 1s fault 1 at 2s pause broker 2 for 900ms", 850 * time.Millisecond, 90, 110},
		{"variant no-failover\nrepeat 3 every 1ms fault 1 at 3s crash broker 2|3|4 down 1s", 4800 * time.Millisecond, 99, 100},
	}) {
		m := runMeasured(t, c.lines, "idempotent acks -1", Options{Measure: true, StopAt: 8 * time.Second}).Measurements
		late := int((120*m.Unavailable + m.Observed/2) / m.Observed)
		if m.Planned != 120 || m.CommitP99 < c.minP99 || late != m.Late || late < c.minLate || late > c.maxLate {
			t.Errorf("got %+v, want %+v", m, c)
		}
	}
}

func TestLostRecordsAreCountedWithAndWithoutTheFinalRead(t *testing.T) {
	const isolation = "fault 1 at 3s depose for 3s crash-us 0 down 1s"
	totals := func(acks string, stopAt time.Duration) BatchTotals {
		r := runMeasured(t, isolation, acks, Options{KeepBatches: true, StopAt: stopAt})
		return r.BatchTotals()
	}
	whole, stopped := totals("acks 1", 0), totals("acks 1", 8*time.Second)
	if whole.LostRecords == 0 || whole.UnverifiedRecords != 0 {
		t.Errorf("acks=1: got %+v, want lost records and no unverified ones", whole)
	}
	if stopped.LostRecords != whole.LostRecords || stopped.UnverifiedRecords != stopped.AckedRecords-stopped.LostRecords {
		t.Errorf("without the final read: got %+v, want %d lost records and the others unverified", stopped, whole.LostRecords)
	}
	if safe := totals("idempotent acks -1", 0); safe.LostRecords != 0 || safe.LongestWait < time.Second {
		t.Errorf("acks=all: got %+v, want a wait and no loss", safe)
	}
}
