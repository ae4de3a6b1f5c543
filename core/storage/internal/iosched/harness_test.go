package iosched

import (
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/task"
)

// hardware describes a device with one FIFO queue. Unlike the simulator's disk it stores no data, so
// that a test can transfer gigabytes.
type hardware struct {
	bandwidth, iops int64
	latency, burst  time.Duration
}

var (
	gp3      = hardware{125 << 20, 3000, 800 * time.Microsecond, 100 * time.Millisecond}
	localSSD = hardware{2000 << 20, 200_000, 100 * time.Microsecond, 0}
)

// hungOffset is where a read never completes.
const hungOffset = 1 << 40

type queueFile struct {
	env.File
	hardware
	loop                        *task.Loop
	bytesDoneAt, requestsDoneAt task.Instant
	requests                    int
}

func complete[T any](f *queueFile, bytes int, value T) *task.Pending[T] {
	now, p := f.loop.Now(), task.NewPending[T](f.loop)
	f.requests++
	f.bytesDoneAt = max(f.bytesDoneAt, now.Add(-f.burst)) + task.Instant(int64(bytes)*1e9/f.bandwidth)
	f.requestsDoneAt = max(f.requestsDoneAt, now.Add(-f.burst)) + task.Instant(int64(1+(bytes-1)/(256<<10))*1e9/f.iops)
	f.loop.At(max(now, f.bytesDoneAt, f.requestsDoneAt).Add(f.latency), func() { p.Complete(value, nil) })
	return p
}

func (f *queueFile) ReadAt(p []byte, offset int64) *task.Pending[int] {
	if offset >= hungOffset {
		return task.NewPending[int](f.loop)
	}
	return complete(f, len(p), len(p))
}

func (*queueFile) InPageCache(int64, int) bool { return false }

func (*queueFile) TakeDeviceReads() (bytes int64, isKnown bool) { return 0, false }

func (f *queueFile) WriteAt(p []byte, _ int64) *task.Pending[task.Done] {
	return complete(f, len(p), task.Done{})
}

func (f *queueFile) WriteSync(p []byte, offset int64) *task.Pending[task.Done] {
	return f.WriteAt(p, offset)
}

var memory = make([]byte, 1<<20)

// loadTest runs endless loads on one file.
type loadTest struct {
	loop      *task.Loop
	scheduler *Scheduler
	device    *queueFile
	file      *file
	commits   []time.Duration
}

func newLoadTest(h hardware) *loadTest {
	r := &loadTest{loop: task.NewLoop(0, nil)}
	r.scheduler, r.device = New(env.Env{Loop: r.loop, Probe: env.NoProbe{}}), &queueFile{hardware: h, loop: r.loop}
	r.file = &file{File: r.device, scheduler: r.scheduler}
	return r
}

// commit starts a task that commits the given size at most once per interval.
func (r *loadTest) commit(bytes int, interval time.Duration) {
	r.loop.Go("commit", func(t *task.Task) {
		for {
			began := r.loop.Now()
			_, _ = r.file.WriteSync(memory[:bytes], 0).Take(t)
			r.commits = append(r.commits, r.loop.Now().Sub(began))
			t.Sleep(began.Add(interval))
		}
	})
}

// saturate starts tasks that read without a pause, or write if that is what their class does.
func (r *loadTest) saturate(c ioclass.Class, tasks, bytes int) {
	for range tasks {
		ioclass.Go(r.loop, c, c.String(), func(t *task.Task) {
			for c == ioclass.Writeback {
				_, _ = r.file.WriteAt(memory[:bytes], 0).Take(t)
			}
			for {
				_, _ = r.file.ReadAt(memory[:bytes], 0).Take(t)
			}
		})
	}
}

// result describes one period of a loadTest.
type result struct {
	p50, p99 time.Duration             // of the commits
	rates    [ioclass.NumClasses]int64 // bytes per second
}

func (r *loadTest) run(seconds int64) (m result) {
	before := r.scheduler.Counts()
	r.commits = nil
	for end := r.loop.Now() + task.Instant(seconds*1e9); r.loop.Now() < end; {
		r.loop.Step(min(end, max(r.loop.NextDeadline(), r.loop.Now())), nil, nil)
	}
	for c, counts := range r.scheduler.Counts().ByClass {
		m.rates[c] = (counts.Bytes - before.ByClass[c].Bytes) / seconds
	}
	slices.Sort(r.commits)
	if n := len(r.commits); n > 0 {
		m.p50, m.p99 = r.commits[n/2], r.commits[n*99/100]
	}
	return m
}
