package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// openWithSmallLogs opens a directory in which each log has one batch, and no checkpoint is due.
func openWithSmallLogs(logs, batchBytes int) *harness {
	r := newHarness(1, simdisk.Ordered)
	r.useDefaultSizes()
	r.options.CheckpointBytes = 64 << 20
	d := r.mustOpen()
	for i := range int32(logs) {
		r.step(func() {
			l := d.Create(topic, i, fmt.Sprint("orders-", i))
			mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", batchBytes)), 0)
		})
	}
	r.advance(100 * time.Millisecond)
	return r
}

// readCounts describes the reads of the disk.
type readCounts struct{ reads, bytes, running, peakRunning int }

func (r *harness) countReads() *readCounts {
	c := &readCounts{}
	r.machine.OnProgress = func(p simdisk.Progress) {
		switch {
		case p.Kind != simdisk.OpReadAt:
		case p.Stage == simdisk.Submitted:
			c.reads, c.bytes, c.running = c.reads+1, c.bytes+len(p.Memory), c.running+1
			c.peakRunning = max(c.peakRunning, c.running)
		default:
			c.running--
		}
	}
	return c
}

// loadFirstBatches requests the first batch of each log, and returns the loads that were admitted.
func (r *harness) loadFirstBatches(priority LoadPriority) (loads []*task.Pending[task.Done]) {
	for _, l := range r.directory.logs.All {
		if done := l.LoadToSend(0, 1<<20, priority); done != nil {
			loads = append(loads, done)
		}
	}
	return loads
}

// Each fetch visits all of its partitions, so it must be able to prefetch more than can run at once.
func TestPrefetchesOfSmallLogsAreQueued(t *testing.T) {
	for _, logs := range []int{40, 400} {
		r := openWithSmallLogs(logs, 1)
		defer r.kernel.End()
		r.checkpoint()
		r.crash(simdisk.ProcessDeath)
		r.mustOpen()
		counts := r.countReads()
		for range 2 { // the second round finds the ranges in the cache
			r.step(func() {
				if got := len(r.loadFirstBatches(LoadPrefetch)); got != logs {
					t.Errorf("prefetches admitted: got %d, want %d", got, logs)
				}
			})
			r.advance(time.Second)
		}
		if counts.reads != logs || counts.peakRunning > 160 {
			t.Errorf("reads: got %d and %d at once, want %d and at most 160", counts.reads, counts.peakRunning, logs)
		}
	}
}

func TestAQueuedPrefetchYieldsToReadersAndDeletion(t *testing.T) {
	const logs = 200
	r := openWithSmallLogs(logs, 1)
	defer r.kernel.End()
	r.checkpoint()
	r.crash(simdisk.ProcessDeath)
	d := r.mustOpen()
	r.runTask(func(tk *task.Task) {
		loads := r.loadFirstBatches(LoadPrefetch)
		if len(loads) != logs {
			t.Errorf("prefetches admitted: got %d, want %d", len(loads), logs)
			return
		}
		d.Find(topic, logs-2).AdvanceStart(1)
		awaited := d.Find(topic, logs-1)
		if done := awaited.LoadToSend(0, 1<<20, LoadAwaited); done != loads[logs-1] || awaited.reads.inflight[0].isQueued {
			t.Error("the load that a reader waits for did not start")
		}
		for i, done := range loads {
			if _, err := done.Wait(tk); err != nil {
				t.Errorf("load %d: %v", i, err)
			}
		}
	})
}

// After a crash, recent batches are only in the journal file, where each read has a read-ahead.
func TestNeighborsInTheJournalShareARead(t *testing.T) {
	const batchBytes = 3000
	for _, logs := range []int{40, 400} {
		r := openWithSmallLogs(logs, batchBytes)
		defer r.kernel.End()
		r.crash(simdisk.ProcessDeath)
		r.mustOpen()
		counts := r.countReads()
		r.step(func() {
			if got := len(r.loadFirstBatches(LoadAwaited)); got != logs {
				t.Errorf("loads admitted: got %d, want %d", got, logs)
			}
		})
		r.advance(100 * time.Millisecond)
		if limit := 4 * logs * batchBytes; counts.bytes < logs*batchBytes || counts.bytes > limit {
			t.Errorf("bytes read for %d logs: got %d, want %d to %d", logs, counts.bytes, logs*batchBytes, limit)
		}
	}
}

// In reverse order no load covers the next, so only the cache's capacity limits their memory.
func TestJournalLoadsNeedRoom(t *testing.T) {
	const logs = 200
	r := openWithSmallLogs(logs, 1)
	defer r.kernel.End()
	r.crash(simdisk.ProcessDeath)
	d := r.mustOpen()
	r.step(func() {
		admitted := 0
		for i := range int32(logs) {
			if d.Find(topic, logs-1-i).LoadToSend(0, 1<<20, LoadAwaited) != nil {
				admitted++
			}
		}
		if want := 112; admitted != want { // 7/8 of 32 MiB, at 256 KiB each
			t.Errorf("loads admitted: got %d, want %d", admitted, want)
		}
	})
}

// bufferCounter measures the buffers that are in use.
type bufferCounter struct {
	env.Disk
	bytes, peak int
}

func (c *bufferCounter) Buffer(size int) []byte {
	p := c.Disk.Buffer(size)
	c.bytes += len(p)
	c.peak = max(c.peak, c.bytes)
	return p
}

func (c *bufferCounter) FreeBuffer(p []byte) {
	c.bytes -= len(p)
	c.Disk.FreeBuffer(p)
}

func TestRequiredLoadsWaitForMemory(t *testing.T) {
	const cacheBytes = 256 << 10
	r := openWithSmallLogs(100, 50_000)
	defer r.kernel.End()
	r.checkpoint()
	r.crash(simdisk.ProcessDeath)
	d := r.mustOpen()
	r.advance(time.Second)
	buffers := &bufferCounter{Disk: d.env.Disk}
	d.env.Disk, d.env.Knobs = buffers, simhook.Knobs{}.With(simhook.KnobColdCache, cacheBytes)
	d.readCache = newReadCache(d.env)
	r.runTask(func(tk *task.Task) {
		for _, done := range r.loadFirstBatches(LoadRequired) {
			mustWait(tk, done)
		}
	})
	if buffers.peak < cacheBytes || buffers.peak > 3*cacheBytes {
		t.Errorf("peak bytes in buffers: got %d, want %d to %d", buffers.peak, cacheBytes, 3*cacheBytes)
	}
}
