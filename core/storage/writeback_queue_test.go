package storage

import (
	"fmt"
	"testing"
	"time"

	"barnabas/core/simhook"
	"barnabas/sim/simdisk"
)

// writebackCounter counts writebacks, and reads of batches that have left the arena.
type writebackCounter struct {
	largeAppendOnlyProbe
	writes, readBacks int
}

func (c *writebackCounter) Hit(p simhook.Probe) {
	switch p {
	case simhook.ProbeLogWrittenBack:
		c.writes++
	case simhook.ProbeColdRead:
		c.readBacks++
	}
}

// Many busy logs are each written once per half an arena at most. If large appends take a part of
// the arena, they are written earlier, so that nothing is read back from the journal.
func TestWritebackOfManyLogsUsesMostOfTheArena(t *testing.T) {
	const logCount, rounds, batchBytes, arenaBytes = 64, 100, 1000, 1 << 20
	for _, largeBytes := range []int{0, logCount * batchBytes, 6 * logCount * batchBytes} {
		r, counter := newHarness(46, simdisk.PosixMin), &writebackCounter{}
		defer r.kernel.End()
		r.options.Journal.SegmentBytes, r.options.Journal.BytesMax = 1<<20, 64<<20
		r.options.Journal.ArenaBytesMax, r.options.Journal.ChunkBytes = arenaBytes, arenaBytes/16
		r.options.CheckpointBytes, r.options.OpenFilesMax = 1<<30, 2*logCount
		r.options.LargeAppendBytes, r.probe = 8*batchBytes, counter
		d := r.mustOpen()
		var logs []*Log
		r.step(func() {
			for i := range logCount + 1 {
				logs = append(logs, d.Create(topic, int32(i), fmt.Sprintf("orders-%d", i)))
			}
		})
		for range rounds {
			r.step(func() {
				for i, l := range logs {
					if bytes := [2]int{batchBytes, largeBytes}[i/logCount]; bytes > 0 {
						if err := appendBytes(l, bytes); err != nil {
							t.Fatal(err)
						}
					}
				}
			})
			r.advance(100 * time.Millisecond)
		}
		if counter.readBacks > 0 {
			t.Errorf("large appends of %d bytes: %d reads from the journal, want 0", largeBytes, counter.readBacks)
		}
		if limit := logCount * d.BytesUsed() / (arenaBytes / 2); largeBytes == 0 && counter.writes > limit {
			t.Errorf("writes: got %d, want at most %d", counter.writes, limit)
		}
	}
}
