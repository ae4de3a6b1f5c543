package storage

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// compactionScenario compacts a log with few keys and shuts it down, crashing at every step.
type compactionScenario struct {
	*modelHarness
	written     []keyedRecord
	passes      int
	crashStates int // number of crash states checked
}

// keyedConfig has segments of a few batches, and tombstones that the second pass removes.
func keyedConfig() LogConfig {
	c := compactedConfig()
	c.SegmentBytes = 900
	return c
}

func (w *compactionScenario) log() *Log { return w.directory.Find(topic, 0) }

// write appends a batch with one record per key. One in four is a tombstone.
func (w *compactionScenario) write(t *task.Task, keys ...int) error {
	var records []keyValue
	for _, key := range keys {
		x := keyValue{fmt.Sprint("k", key), fmt.Sprint(len(w.written), strings.Repeat("v", 150))}
		if (len(w.written)+len(records))%4 == 3 {
			x.value = ""
		}
		records = append(records, x)
	}
	l := w.log()
	at := mustAppendAsLeader(l, keyedBatch(int64(w.directory.env.Clock.Wall()), records...), 0)
	for i, x := range records {
		w.written = append(w.written, keyedRecord{keyValue: x, offset: at + record.Offset(i)})
	}
	if err := w.awaitDurable(t); err != nil {
		return err
	}
	l.AdvanceHighWatermark(l.DurableEnd())
	return nil
}

// compact runs one compaction pass, once the on-disk format allows it.
func (w *compactionScenario) compact(t *task.Task) error {
	d := w.directory
	for try := 0; !d.enableCompactionFormat(t); try++ {
		if try > 100 || d.Failure() != nil {
			return fmt.Errorf("no checkpoint allows compaction: %w", d.Failure())
		}
	}
	if err := d.compactLog(t, w.log()); err != nil {
		return fmt.Errorf("the pass was abandoned: %q", w.logLines)
	}
	w.passes++
	return nil
}

// checkCrashState recovers from a crash state and returns any violation.
func (w *compactionScenario) checkCrashState(left *simdisk.Machine, kind simdisk.Crash) error {
	w.crashStates++
	p := &compactionScenario{modelHarness: newModelHarnessOn(left, uint64(w.crashStates), w.options), written: w.written}
	defer p.kernel.End()
	if err := p.checkRecovery(); err != nil {
		return fmt.Errorf("%v after a %v, state %d: %w", left.Profile().Strictness, kind, w.crashStates, err)
	}
	if w.crashStates%3 != 0 {
		return nil
	}
	// The log must accept appends, compact again, shut down, and reopen intact.
	err := p.run(func(t *task.Task) error {
		p.log().Configure(keyedConfig())
		p.log().AdvanceHighWatermark(p.log().DurableEnd())
		p.written = append([]keyedRecord(nil), p.written[:p.log().End()]...)
		if err := errors.Join(p.write(t, 1, 2), p.checkpoint(t), p.compact(t), p.check(t)); err != nil {
			return err
		}
		return p.directory.Close(t)
	})
	if err != nil {
		return fmt.Errorf("%v after a %v, state %d, continuing: %w", left.Profile().Strictness, kind, w.crashStates, err)
	}
	p.crash(simdisk.PowerLoss)
	if err := p.checkRecovery(); err != nil {
		return fmt.Errorf("%v after a %v, state %d, stopped: %w", left.Profile().Strictness, kind, w.crashStates, err)
	}
	return nil
}

func (w *compactionScenario) checkRecovery() error {
	err := w.startAndRun(w.check)
	if alarms := unexpectedWarnings(w.logLines); err == nil && len(alarms) > 0 {
		err = fmt.Errorf("a false alarm: %q", alarms)
	}
	return err
}

// check compares the recovered log with what was written.
func (w *compactionScenario) check(t *task.Task) error {
	l := w.log()
	all, err := readKeyed(t, l)
	if err != nil || len(l.CorruptRanges()) > 0 {
		return fmt.Errorf("in doubt: %v, %w", l.CorruptRanges(), err)
	}
	state, want := map[string]record.Offset{}, map[string]keyedRecord{}
	for _, x := range all {
		if int(x.offset) >= len(w.written) || w.written[x.offset].keyValue != x.keyValue {
			return fmt.Errorf("%+v was never written", x)
		}
		state[x.key] = x.offset
	}
	for _, x := range w.written[:l.End()] {
		want[x.key] = x
	}
	for key, x := range want {
		if at, ok := state[key]; at != x.offset && (ok || x.value != "") {
			return fmt.Errorf("the last of %s is at %d (%t), want %d", key, at, ok, x.offset)
		}
	}
	return nil
}

// exploreCompaction runs the scenario and crashes it at every point. Appends of at least largeBytes
// bypass the journal; 0 disables that.
func exploreCompaction(s simdisk.Strictness, durability Durability, largeBytes, limit int) (*compactionScenario, error) {
	w := &compactionScenario{modelHarness: &modelHarness{harness: newHarness(3, s), probesHit: map[simhook.Probe]bool{}}}
	w.options.Durability, w.options.LargeAppendBytes, w.options.Compaction.Backoff = durability, largeBytes, 2*time.Millisecond
	defer w.kernel.End()
	err := w.startAndRun(func(t *task.Task) error {
		w.directory.Create(topic, 0, "orders-0").Configure(keyedConfig())
		for i := range 6 {
			if err := w.write(t, i%3, (i+1)%3, 4+i%2); err != nil {
				return err
			}
		}
		return errors.Join(w.checkpoint(t), w.checkpoint(t))
	})
	if err != nil {
		return w, err
	}
	w.crash(simdisk.ProcessDeath)
	var told error
	done := w.machine.Explore(simdisk.Exploration{CombinationsMax: limit, Guaranteed: func() uint64 { return uint64(w.passes) }, Check: w.checkCrashState}, func() {
		told = w.startAndRun(func(t *task.Task) error {
			w.log().Configure(keyedConfig())
			w.log().AdvanceHighWatermark(w.log().DurableEnd())
			if err := errors.Join(w.compact(t), w.check(t), w.write(t, 0, 1), w.checkpoint(t), w.compact(t), w.checkpoint(t), w.sleep(t, 5*time.Millisecond)); err != nil {
				return err
			}
			return w.directory.Close(t)
		})
	})
	return w, errors.Join(append(done.Wrong, told)...)
}

// TestEveryCrashOfACompactionRecovers tries every crash at every point of the format upgrade, the
// writing of the new segment, the journal entry, the deletion of the old files, and the renames at
// clean shutdown.
func TestEveryCrashOfACompactionRecovers(t *testing.T) {
	for _, strictness := range sample.Every(t, 3, []simdisk.Strictness{simdisk.Ordered, simdisk.PosixMin, simdisk.Adversarial}) {
		for i, durability := range []Durability{Fsync, Replicated, Replicated} {
			if (i+int(strictness))%samplingInterval(3) != 0 {
				continue
			}
			largeBytes := i / 2
			t.Run(fmt.Sprint(strictness, " ", durability, " ", largeBytes), func(t *testing.T) {
				t.Parallel()
				w, err := exploreCompaction(strictness, durability, largeBytes, 12)
				if err != nil {
					t.Errorf("%.3000v", err)
				}
				if t.Logf("%d crash states, %d passes", w.crashStates, w.passes); w.crashStates < 250 || w.passes < 2 || w.probesHit[simhook.ProbeLargeAppendsWritten] != (largeBytes > 0) {
					t.Error("too few crash states or compaction passes")
				}
			})
		}
	}
}
