package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// windowedLoad spreads equal batches evenly over logs, and limits how many are not yet durable.
type windowedLoad struct {
	*harness
	d        *Directory
	logs     []*Log
	value    string
	appended int
}

func newWindowedLoad(logs, batchBytes int) *windowedLoad {
	w := &windowedLoad{harness: newVolumeHarness(Fsync, cloudVolume), value: strings.Repeat("v", batchBytes)}
	w.d = w.mustOpen()
	w.step(func() {
		for i := range logs {
			w.logs = append(w.logs, w.d.Create(topic, int32(i), fmt.Sprint("orders-", i)))
		}
	})
	w.advance(time.Second)
	return w
}

// run appends that many batches, and returns the percentage of their bytes that the journal took.
func (w *windowedLoad) run(batches, window int) int64 {
	before, end := w.d.JournalCounts().Bytes, w.appended+batches
	for inFlight := 1; w.appended < end || inFlight > 0; w.advance(time.Millisecond) {
		w.step(func() {
			inFlight = 0
			for _, l := range w.logs {
				l.AdvanceHighWatermark(l.DurableEnd())
				inFlight += int(l.End() - l.DurableEnd())
			}
			for ; inFlight < window && w.appended < end; inFlight, w.appended = inFlight+1, w.appended+1 {
				l := w.logs[w.appended%len(w.logs)]
				if l.CheckCapacity(2*len(w.value)) != nil {
					return
				}
				mustAppendAsLeader(l, newBatch(0, 1, 0, w.value), 0)
			}
		})
	}
	return 100 * (w.d.JournalCounts().Bytes - before) / int64(batches*len(w.value))
}

func TestABusySlowDeviceIsWrittenOnce(t *testing.T) {
	for _, c := range sample.Every(t, 2, []struct {
		name                     string
		logs, window, batchBytes int
		bypasses                 bool
	}{
		{"five batches per log", 40, 200, 16 << 10, true},
		{"one batch per log", 200, 200, 16 << 10, false},
		{"one batch above the threshold per log", 80, 80, 56 << 10, true},
		{"idle device", 4, 20, 16 << 10, false},
	}) {
		t.Run(c.name, func(t *testing.T) {
			w := newWindowedLoad(c.logs, c.batchBytes)
			defer w.kernel.End()
			w.run(48<<20/c.batchBytes, c.window)
			journaled := w.run(24<<20/c.batchBytes, c.window)
			if c.bypasses && journaled > 30 || !c.bypasses && journaled < 100 {
				t.Errorf("journaled %d%% of the bytes; want a bypass: %v", journaled, c.bypasses)
			}
			want := readLogBytes(w.harness, w.logs[0])
			w.crash(simdisk.PowerLoss)
			if got := readLogBytes(w.harness, w.mustOpen().Find(topic, 0)); !slices.Equal(got, want) {
				t.Errorf("recovered bytes: got %d, want %d equal ones", len(got), len(want))
			}
		})
	}
}

func TestLogsReturnToTheJournalAfterABurst(t *testing.T) {
	const logs, batchBytes = 20, 40 << 10
	w := newWindowedLoad(logs, batchBytes)
	defer w.kernel.End()
	w.run(50*logs, 5*logs)
	if !w.logs[0].large.heat.isHot() {
		t.Fatal("the burst did not make the log hot")
	}
	w.run(20*logs, 2)
	if journaled := w.run(2*logs, 2); journaled < 100 {
		t.Errorf("journaled %d%% of the bytes, want all", journaled)
	}
}
