package disk

import (
	"runtime"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
)

// TestTheCacheKeepsWhatIsAskedForAgain views ranges of a file, some repeatedly, with a cache that
// fits a quarter of them.
func TestTheCacheKeepsWhatIsAskedForAgain(t *testing.T) {
	if !hasCurrentFileTimes {
		t.Skip("this platform has no view cache")
	}
	// ristretto drops access counts while the goroutine that records them is not running. With a
	// single thread, yielding runs that goroutine however busy the machine is.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const size, parts, hot = 64 << 10, 64, 8
	w := openTestDisk(t, tempDir(t), Options{CacheBytes: parts / 4 * size})
	d := w.Disk.(*Disk)
	w.Run(func(s *task.Task) {
		f := must(t, s, d.Open(w.Dir+"/f", env.OpenNew))
		defer f.Close()
		content := d.Buffer(parts * size)
		for i := range content {
			content[i] = byte(i / size)
		}
		must(t, s, f.WriteSync(content, 0))
		d.FreeBuffer(content)
		show := func(number int) {
			v := must(t, s, f.View(int64(number)*size, size, func(p []byte) (any, error) { return p[0], nil }))
			if v.Found() != byte(number) || len(v.Bytes()) != size {
				t.Fatalf("part %d: %v", number, v.Found())
			}
			v.Release()
			runtime.Gosched()
			d.viewCache.entries.Wait() // ristretto admits entries asynchronously
		}
		for range 20 {
			for number := range hot {
				show(number)
			}
		}
		for number := range parts { // one sequential scan
			show(number)
		}
		before := d.Views().Cached
		for number := range hot {
			show(number)
		}
		if kept := d.Views().Cached - before; before < 10*hot || kept < hot/4 { // FIFO eviction would keep none
			t.Errorf("of %d frequently requested ranges, %d are still cached after a full scan; %d hits before it", hot, kept, before)
		}
		other := d.Buffer(size)
		other[0] = 'x'
		must(t, s, f.WriteSync(other, 0))
		v := must(t, s, f.View(0, size, func(p []byte) (any, error) { return p[0], nil }))
		if v.Found() != byte('x') {
			t.Error("a view of a modified file has stale contents")
		}
		v.Release()
		d.FreeBuffer(other)
	})
	d.viewCache.close()
	d.work.wait()
	d.buffers.mutex.Lock()
	defer d.buffers.mutex.Unlock()
	if len(d.buffers.used) > 0 {
		t.Errorf("%d buffers are left", len(d.buffers.used))
	}
}
