package iosched

import (
	"testing"
	"time"

	"barnabas/core/internal/ioclass"
	"barnabas/core/task"
)

func TestPace(t *testing.T) {
	const minRate, mib = 16 << 20, 1 << 20
	for name, c := range map[string]struct {
		commitBytes     int // every millisecond
		isBehind        bool
		atLeast, atMost int64
	}{
		"light load":  {commitBytes: 1024, atLeast: 15 * mib, atMost: 17 * mib},
		"heavy load":  {commitBytes: 64 << 10, atLeast: 235 * mib, atMost: 255 * mib},
		"behind":      {commitBytes: 1024, isBehind: true, atLeast: 1500 * mib, atMost: 2000 * mib},
		"idle device": {atLeast: 1500 * mib, atMost: 2001 * mib},
	} {
		r := newLoadTest(localSSD)
		if c.commitBytes > 0 {
			r.commit(c.commitBytes, time.Millisecond)
		}
		var pacer Pacer
		steps := make([]int, 8)
		for i := range steps {
			ioclass.Go(r.loop, ioclass.Writeback, "write", func(t *task.Task) {
				t.Sleep(task.Instant(time.Second)) // the idle time must not permit a burst
				for {
					pacer.Wait(t, r.scheduler, Step{Bytes: 256 << 10, MinRate: minRate, IsBehind: func() bool { return c.isBehind }})
					_, _ = r.file.WriteAt(memory[:256<<10], 0).Take(t)
					steps[i]++
				}
			})
		}
		r.run(1)
		if got := r.run(1).rates[ioclass.Writeback]; got < c.atLeast || got > c.atMost {
			t.Errorf("%s: got %d MiB/s, want %d to %d", name, got/mib, c.atLeast/mib, c.atMost/mib)
		}
		if first, last := steps[0], steps[len(steps)-1]; 2*last < first {
			t.Errorf("%s: steps of the tasks: got %v, want about equal numbers", name, steps)
		}
		r.loop.Kill()
	}
}

// meteredFile is a host's file that reports a fixed number of device bytes for each read.
type meteredFile struct {
	*queueFile
	deviceBytes int64
}

func (f *meteredFile) TakeDeviceReads() (int64, bool) { return f.deviceBytes, true }

func TestReadsCountWhatTheDeviceHasRead(t *testing.T) {
	const size = 64 << 10
	for _, deviceBytes := range []int64{0, size / 2, 4 * size} {
		r := newLoadTest(localSSD)
		r.file.File = &meteredFile{r.device, deviceBytes}
		r.scheduler.device.bandwidth = lowestBandwidth
		r.saturate(ioclass.Consumer, 8, size)
		r.run(1)
		counts := r.scheduler.Counts()
		completed := int64(r.device.requests - len(r.scheduler.issued))
		if got := counts.ByClass[ioclass.Consumer].Bytes; got != completed*deviceBytes {
			t.Errorf("%d bytes from the device in each of %d reads: got a count of %d", deviceBytes, completed, got)
		}
		if hasRisen := counts.BytesPerSecond > lowestBandwidth; hasRisen != (deviceBytes > 0) {
			t.Errorf("%d bytes from the device in each read: got a bandwidth of %d", deviceBytes, counts.BytesPerSecond)
		}
		r.loop.Kill()
	}
}
