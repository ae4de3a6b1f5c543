package iosched

import (
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/task"
)

func TestSlowDeviceMapsNoLargeUncachedRange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.SampledFrom([]int{largeViewBytes / 2, largeViewBytes}).Draw(t, "size")
		bandwidth := rapid.SampledFrom([]int64{mappingBandwidth - 1, mappingBandwidth}).Draw(t, "bandwidth")
		runSplitting(t, drawMachine(t), func(tk *task.Task, s *Scheduler, f *file) {
			_, _ = f.WriteSync(s.Buffer(size), 0).Take(tk)
			s.windowSize, s.device.bandwidth, s.drainedAt = 8<<20, bandwidth, tk.Loop().Now()
			v, err := f.View(0, size, func([]byte) (any, error) { return nil, nil }).Wait(tk)
			_, isBuffered := v.(*bufferedView)
			if want := size == largeViewBytes && bandwidth < mappingBandwidth; err != nil || isBuffered != want {
				t.Errorf("the view is buffered: got %t and %v, want %t", isBuffered, err, want)
			}
		})
	})
}
