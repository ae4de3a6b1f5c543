package storage

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// countChanges counts the later writes and syncs of the files that match the pattern. It never fires.
func (r *harness) countChanges(files string) *simdisk.Injection {
	kinds := simdisk.Of(simdisk.OpWriteAt, simdisk.OpWriteSync, simdisk.OpSync, simdisk.OpSyncAll)
	return r.machine.Inject(simdisk.Rule{Kinds: kinds, Files: files, First: 1 << 62})
}

func TestQuietLogsAreWrittenBackWithinAMinute(t *testing.T) {
	for name, c := range sample.EveryKey(t, 4, map[string]struct {
		idle, slow     int
		releasesBlocks bool
		maxCheckpoints uint64
	}{
		"few logs":        {idle: 2, slow: 2, maxCheckpoints: 3},
		"many idle logs":  {idle: 2000, slow: 1, maxCheckpoints: 0},
		"many slow logs":  {idle: 1, slow: 2000, maxCheckpoints: 3},
		"released blocks": {idle: 2, slow: 2, releasesBlocks: true, maxCheckpoints: 3},
	}) {
		t.Run(name, func(t *testing.T) {
			r := newHarness(1, simdisk.PosixMin)
			defer r.kernel.End()
			r.useDefaultSizes()
			r.options.CheckpointBytes, r.options.OpenFilesMax = 64<<20, 4096
			r.deferSyncsFrom(512)
			if c.releasesBlocks {
				r.releaseAllIdleBlocks()
			}
			d := r.mustOpen()
			var logs []*Log
			r.step(func() {
				for i := range c.slow + c.idle {
					logs = append(logs, d.Create(topic, int32(i), fmt.Sprint("t-", i)))
					mustAppendAsLeader(logs[i], newBatch(0, 1, 0, strings.Repeat("v", 500)), 0)
				}
			})
			r.advance(5 * time.Minute)
			idle, all := r.countChanges(fmt.Sprintf("data/t-%d/*", c.slow)), r.countChanges("")
			if r.advance(10 * time.Minute); all.Met > 0 {
				t.Errorf("writes and syncs of an idle broker: got %d, want 0", all.Met)
			}

			const rounds, interval, maxAge = 9, 21 * time.Second, 3 // the age is in rounds
			checkpoints := d.checkpointer.completed
			batchOf := func(round int) []byte { return newBatch(record.Offset(1+round), 1, 0, "slow") }
			for round := range rounds {
				r.step(func() {
					for _, l := range logs[:c.slow] {
						mustAppendAsLeader(l, batchOf(round), 0)
					}
				})
				r.advance(interval)
				file, _ := r.machine.DurableBytes(fmt.Sprintf("data/t-%d/%020d.log", c.slow-1, 0))
				if due := round + 1 - maxAge; due >= 0 && !bytes.Contains(file, batchOf(due)) {
					t.Errorf("the batch of round %d is not in its segment after %v", due, maxAge*interval)
				}
			}
			checkpoints = d.checkpointer.completed - checkpoints
			t.Logf("in %v: %d writes and syncs, %d checkpoints", rounds*interval, all.Met, checkpoints)
			if most := uint64(3*c.slow + 100); idle.Met > 0 || all.Met > most || checkpoints > c.maxCheckpoints {
				t.Errorf("got %d writes and syncs, %d of an idle log, and %d checkpoints, want at most %d, 0 and %d",
					all.Met, idle.Met, checkpoints, most, c.maxCheckpoints)
			}
			want := readLogBytes(r, logs[0])
			r.crash(simdisk.PowerLoss)
			if got := readLogBytes(r, r.mustOpen().Find(topic, 0)); !bytes.Equal(got, want) {
				t.Errorf("bytes after a power loss: got %d, want %d", len(got), len(want))
			}
		})
	}
}
