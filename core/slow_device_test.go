package core_test

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// slowDevice delays the writes and syncs of a node by exact times. The zero value delays nothing.
type slowDevice struct {
	latency time.Duration // of each operation
	// Operations queue for these times, which model limits on IOPS and bandwidth.
	perOperation, perByte time.Duration
	busyUntil             task.Instant
}

type slowDisk struct {
	env.Disk
	device *slowDevice
	loop   *task.Loop
}

func (d slowDisk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	opened := task.NewPending[env.File](d.loop)
	d.Disk.Open(path, mode).Then(func(f env.File, err error) {
		if err == nil {
			f = slowFile{f, d}
		}
		opened.Complete(f, err)
	})
	return opened
}

func (d slowDisk) delay(bytes int, operation *task.Pending[task.Done]) *task.Pending[task.Done] {
	v := d.device
	v.busyUntil = max(v.busyUntil, d.loop.Now()).Add(v.perOperation + time.Duration(bytes)*v.perByte)
	end, late := v.busyUntil.Add(v.latency), task.NewPending[task.Done](d.loop)
	operation.Then(func(done task.Done, err error) { d.loop.At(end, func() { late.Complete(done, err) }) })
	return late
}

type slowFile struct {
	env.File
	disk slowDisk
}

func (f slowFile) WriteAt(p []byte, offset int64) *task.Pending[task.Done] {
	return f.disk.delay(len(p), f.File.WriteAt(p, offset))
}

func (f slowFile) WriteSync(p []byte, offset int64) *task.Pending[task.Done] {
	return f.disk.delay(len(p), f.File.WriteSync(p, offset))
}

func (f slowFile) Sync() *task.Pending[task.Done] { return f.disk.delay(0, f.File.Sync()) }

// slowDown sets the latency of nodes that were started with devices.
func slowDown(latency time.Duration, nodes ...*node) {
	for _, n := range nodes {
		n.device.latency = latency
	}
}
