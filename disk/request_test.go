package disk

import (
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
)

// TestReleasedRequestsTakeNoMemory writes, syncs and reads, mostly sequentially and sometimes
// concurrently.
func TestReleasedRequestsTakeNoMemory(t *testing.T) {
	w := openTestDisk(t, tempDir(t), Options{})
	d := w.Disk.(*Disk)
	w.Run(func(s *task.Task) {
		f, err := d.Open(w.Dir+"/f", env.OpenNew).Wait(s)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		p := d.Buffer(env.BlockBytes)
		for name, do := range map[string]func() *task.Pending[task.Done]{
			"WriteSync":   func() *task.Pending[task.Done] { return f.WriteSync(p, 0) },
			"WriteAt":     func() *task.Pending[task.Done] { return f.WriteAt(p, 0) },
			"WriteCached": func() *task.Pending[task.Done] { return f.WriteCached(p, 0) },
			"Sync":        f.Sync,
		} {
			allocations := testing.AllocsPerRun(200, func() {
				outcome := do()
				if _, err := outcome.Wait(s); err != nil {
					t.Error(err)
				}
				outcome.Release()
			})
			if allocations > 0 {
				t.Errorf("%s makes %v allocations", name, allocations)
			}
			var crowd []*task.Pending[task.Done]
			for range 3 * maxFreeListLen {
				crowd = append(crowd, do())
			}
			for _, outcome := range crowd {
				if _, err := outcome.Wait(s); err != nil {
					t.Error(err)
				}
				outcome.Release()
			}
			if len(d.freeRequests.items) != maxFreeListLen {
				t.Errorf("%d deeds are kept, want %d", len(d.freeRequests.items), maxFreeListLen)
			}
		}
		if allocations := testing.AllocsPerRun(200, func() {
			if _, err := f.ReadAt(p, 0).Take(s); err != nil {
				t.Error(err)
			}
		}); allocations > 0 {
			t.Errorf("ReadAt makes %v allocations", allocations)
		}
	})
}
