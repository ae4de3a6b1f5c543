package blackbox

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// slowDevice delays the writes and syncs of a node by exact times. The zero value delays nothing.
type slowDevice struct {
	latency   time.Duration // of each operation
	perByte   time.Duration // operations queue for this time
	busyUntil task.Instant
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
	v.busyUntil = max(v.busyUntil, d.loop.Now()).Add(time.Duration(bytes) * v.perByte)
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

func (f slowFile) WriteCached(p []byte, offset int64) *task.Pending[task.Done] {
	return f.disk.delay(len(p), f.File.WriteCached(p, offset))
}

func (f slowFile) WriteParts(parts [][]byte, offset int64) *task.Pending[task.Done] {
	bytes := 0
	for _, p := range parts {
		bytes += len(p)
	}
	return f.disk.delay(bytes, f.File.WriteParts(parts, offset))
}

func (f slowFile) Sync() *task.Pending[task.Done] { return f.disk.delay(0, f.File.Sync()) }

// slowDown sets the latency of nodes that were started with devices.
func slowDown(latency time.Duration, nodes ...*node) {
	for _, n := range nodes {
		n.device.latency = latency
	}
}
