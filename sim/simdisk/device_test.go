package simdisk

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/env/envtest"
	"barnabas/core/task"
)

// deviceTest has an open file of 1,000 uncached blocks, on a disk whose profile takes almost no time.
type deviceTest struct {
	*testMachine
	t    *testing.T
	task *task.Task
	file env.File
}

// blockPerMillisecond makes durations count blocks, once the burst allowance is used up.
var blockPerMillisecond = Limits{BytesPerSecond: 1000 * env.BlockBytes}

func runDeviceTest(t *testing.T, l Limits, body func(d deviceTest)) {
	r := newTestMachine(1, Profile{Call: 1, Read: 1, Sync: 1, BytesPerMicrosecond: 1 << 30, SlowOneIn: 1 << 30})
	r.run(func(s *task.Task) {
		d := deviceTest{r, t, s, mustWait(t, s, r.disk.Open("f", env.OpenNew))}
		mustWait(t, s, d.file.Truncate(1000*env.BlockBytes))
		r.machine.SetLimits(l)
		body(d)
	})
}

func (d deviceTest) blocks(count int) []byte { return filledBlocks(d.disk, count, 'a') }

func takes[T any](d deviceTest, what string, milliseconds time.Duration, p *task.Pending[T]) {
	d.t.Helper()
	began := d.kernel.Now()
	mustWait(d.t, d.task, p)
	if got, want := d.kernel.Now().Sub(began).Round(time.Millisecond), milliseconds*time.Millisecond; got != want {
		d.t.Errorf("%s: took %v, want %v", what, got, want)
	}
}

func TestACommitWaitsBehindQueuedReads(t *testing.T) {
	runDeviceTest(t, blockPerMillisecond, func(d deviceTest) {
		d.file.ReadAt(d.blocks(200), 0)
		takes(d, "size", 0, d.file.Size())
		takes(d, "commit", 201, d.file.WriteSync(d.blocks(1), 500*env.BlockBytes))
	})
}

func TestIOPSCountRequests(t *testing.T) {
	runDeviceTest(t, Limits{IOPS: 100}, func(d deviceTest) {
		takes(d, "one block", 10, d.file.ReadAt(d.blocks(1), 0))
		takes(d, "256 KiB", 10, d.file.ReadAt(d.blocks(64), 0))
		takes(d, "one block more", 20, d.file.WriteParts([][]byte{d.blocks(64), d.blocks(1)}, 0))
		for _, block := range []int64{1, 2, 7} {
			takes(d, "buffered write", 0, d.file.WriteAt([]byte("x"), block*env.BlockBytes))
		}
		takes(d, "two extents and the metadata", 30, d.file.Sync())
	})
}

func TestLatenciesOverlap(t *testing.T) {
	runDeviceTest(t, Limits{Latency: 50 * time.Millisecond}, func(d deviceTest) {
		d.file.ReadAt(d.blocks(1), 0)
		takes(d, "second operation", 50, d.disk.SyncDir(""))
	})
}

func TestAnIdleDeviceAllowsAShortBurst(t *testing.T) {
	runDeviceTest(t, blockPerMillisecond, func(d deviceTest) {
		d.task.Sleep(d.kernel.Now().Add(300 * time.Millisecond))
		takes(d, "within the allowance", 0, d.file.ReadAt(d.blocks(90), 0))
		takes(d, "beyond it", 80, d.file.ReadAt(d.blocks(90), 0))
	})
}

func TestOnlyCacheMissesAndFlushesReachTheDevice(t *testing.T) {
	runDeviceTest(t, blockPerMillisecond, func(d deviceTest) {
		view := func(blocks int) *task.Pending[env.View] {
			return d.file.View(0, blocks*env.BlockBytes, func([]byte) (any, error) { return nil, nil })
		}
		takes(d, "buffered write", 0, d.file.WriteCached(d.blocks(10), 0))
		takes(d, "overwrite", 0, d.file.WriteCached(d.blocks(10), 0))
		takes(d, "sync", 11, d.disk.SyncAll())
		takes(d, "clean sync", 1, d.file.Sync())
		takes(d, "direct read", 10, d.file.ReadAt(d.blocks(10), 0))
		takes(d, "cached view", 0, view(10))
		takes(d, "longer view", 20, view(30))
		takes(d, "read after the view", 0, d.file.ReadCached(d.blocks(30), 0))
		takes(d, "direct write", 20, d.file.WriteAt(d.blocks(20), 0))
		takes(d, "buffered read", 20, d.file.ReadCached(d.blocks(30), 0))
		takes(d, "repeated read", 0, d.file.ReadCached(d.blocks(30), 0))
		takes(d, "buffered write", 0, d.file.WriteCached(d.blocks(10), 0))
		takes(d, "truncation", 0, d.file.Truncate(6*env.BlockBytes))
		takes(d, "direct write to a dirty file", 8, d.file.WriteAt(d.blocks(2), 0))
		takes(d, "view of the direct write", 2, view(30))
	})
}

func TestLimitsChange(t *testing.T) {
	runDeviceTest(t, blockPerMillisecond, func(d deviceTest) {
		d.file.ReadAt(d.blocks(20), 0)
		d.machine.SetLimits(Limits{BytesPerSecond: 100 * env.BlockBytes})
		takes(d, "at a tenth", 20+50, d.file.ReadAt(d.blocks(5), 0))
		d.machine.SetLimits(Limits{})
		takes(d, "without limits", 0, d.file.ReadAt(d.blocks(500), 0))
	})
}

func TestConformanceWithLimits(t *testing.T) {
	envtest.Disk(t, func(*testing.T) *envtest.DiskHarness {
		r := newTestMachine(1, Plain(PosixMin))
		r.machine.SetLimits(Limits{BytesPerSecond: 125 << 20, IOPS: 3000, Latency: 800 * time.Microsecond})
		return r.diskWorld()
	})
}

func TestBufferedWritesOfAMeasuredDiskWaitForTheJournal(t *testing.T) {
	for isMeasured, want := range map[bool]time.Duration{false: 0, true: 200} {
		runDeviceTest(t, blockPerMillisecond, func(d deviceTest) {
			d.machine.IsMeasured = isMeasured
			sync := d.file.Sync()
			d.file.ReadAt(d.blocks(200), 0)
			takes(d, "before the commit", 0, d.file.WriteCached([]byte("x"), 0))
			takes(d, "sync", 1, sync)
			takes(d, "while the commit is behind the read", want, d.file.WriteCached([]byte("y"), 0))
		})
	}
}
