package server

import (
	"runtime"
	"syscall"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/env/envtest"
	"barnabas/core/task"
	"barnabas/disk"
	"barnabas/net/host"
	"barnabas/net/internal/poll"
)

// polledDisk returns a disk whose completions a poller and the workers deliver, as in a broker.
func polledDisk(t testing.TB, useRing bool) *envtest.DiskHarness {
	threads := runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), 8))
	h, dir := host.New(host.Options{}), t.TempDir()
	pollers, err := poll.Start(h, 1)
	if err != nil {
		t.Fatal(err)
	}
	post := func(in task.Input) { h.Post(in, true) }
	d := disk.New(h.Loop(), post, withPollers(disk.Options{Dir: dir, TryRing: useRing}, h, pollers))
	other := disk.New(h.Loop(), post, disk.Options{Dir: dir})
	for _, stop := range []func(){other.Stop, d.Stop, pollers.Stop} {
		h.AtEnd(stop)
	}
	stop, ended := make(chan struct{}), make(chan error)
	go func() { ended <- h.Run(stop) }()
	t.Cleanup(func() {
		close(stop)
		<-ended
		runtime.GOMAXPROCS(threads)
	})
	if useRing && d.Describe().Backend != "io_uring" {
		t.Skip("io_uring is not available here")
	}
	run := func(story func(*task.Task)) {
		done := make(chan struct{})
		post(host.Call(func() {
			h.Loop().Go("story", func(s *task.Task) {
				defer close(done)
				story(s)
			})
		}))
		<-done
	}
	return &envtest.DiskHarness{Disk: d, Dir: dir, Run: run, Other: func() env.Disk { return other }}
}

var backends = map[string]bool{"posix": false, "io_uring": true}

func TestDiskConformanceWithPollers(t *testing.T) {
	for name, useRing := range backends {
		t.Run(name, func(t *testing.T) {
			envtest.Disk(t, func(t *testing.T) *envtest.DiskHarness { return polledDisk(t, useRing) })
		})
	}
}

// BenchmarkDirectRead reports the process's CPU time for one small read at a time.
func BenchmarkDirectRead(b *testing.B) {
	cpuTime := func() time.Duration {
		var usage syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	for name, useRing := range backends {
		b.Run(name, func(b *testing.B) {
			w := polledDisk(b, useRing)
			w.Run(func(s *task.Task) {
				p := w.Disk.Buffer(16 << 10)
				f, err := w.Disk.Open(w.Dir+"/f", env.OpenNew).Wait(s)
				if err == nil {
					defer f.Close()
					_, err = f.WriteSync(p, 0).Wait(s)
				}
				begun := cpuTime()
				for i := 0; i < b.N && err == nil; i++ {
					_, err = f.ReadAt(p, 0).Take(s)
				}
				if err != nil {
					b.Error(err)
				}
				b.ReportMetric(float64(cpuTime()-begun)/float64(b.N), "CPU-ns/op")
			})
		})
	}
}
