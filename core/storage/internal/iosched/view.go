package iosched

import (
	"barnabas/core/env"
	"barnabas/core/task"
)

// The host makes a view in one operation. A view that must be split is instead read into a buffer, in
// whole blocks, so its operation covers the blocks around the requested range.

// viewRequest is the range that the caller of View has requested, within the operation's blocks.
type viewRequest struct {
	skip, size int
	inspect    env.ViewInspector
	hostView   env.View
	result     task.Pending[env.View]
}

// View implements env.File.
func (f *file) View(offset int64, size int, inspect env.ViewInspector) *task.Pending[env.View] {
	v := &viewRequest{skip: int(offset % env.BlockBytes), size: size, inspect: inspect}
	o := f.scheduler.newOperation(view, f, offset-int64(v.skip), (v.skip+size+env.BlockBytes-1)&^(env.BlockBytes-1))
	o.view, o.isCached = v, f.InPageCache(offset, size)
	v.result.Begin(f.scheduler.host.Loop, nil)
	f.scheduler.submit(o)
	return &v.result
}

// To map a large range that is not cached, the host reads up to 4 MiB of huge pages around it, which no
// window accounts for. That is tolerable only from mappingBandwidth on, in bytes per second.
const (
	largeViewBytes   = 256 << 10
	mappingBandwidth = 256 << 20
)

func (p *piece) issueView() {
	o, v := p.operation, p.operation.view
	overloadsDevice := !o.isCached && o.size >= largeViewBytes && o.scheduler.device.bandwidth < mappingBandwidth
	if p.size < o.size || overloadsDevice {
		if o.buffer == nil {
			o.buffer = o.scheduler.Buffer(o.size)
		}
		p.awaitRead(o.file.File.ReadCached(p.bytes(), o.offset+int64(p.from)))
		return
	}
	result := o.file.File.View(o.offset+int64(v.skip), v.size, v.inspect)
	p.result = result
	result.Then(func(hostView env.View, err error) {
		v.hostView = hostView
		p.complete(p.size, err)
	})
}

func (o *operation) completeView() {
	v, err := o.view, o.err
	if o.buffer == nil {
		v.result.Complete(v.hostView, err)
		return
	}
	b := &bufferedView{disk: o.scheduler.Disk, memory: o.buffer}
	b.bytes = o.buffer[min(v.skip, o.validBytes):min(v.skip+v.size, o.validBytes)]
	o.scheduler.host.Work.Do(func(int) {
		if err == nil {
			b.found, err = v.inspect(b.bytes)
		}
	}).Then(func(task.Done, error) {
		if err != nil {
			b.Release()
			v.result.Complete(nil, err)
			return
		}
		v.result.Complete(b, nil)
	})
}

// bufferedView is a view that was read into a buffer.
type bufferedView struct {
	disk          env.Disk
	memory, bytes []byte
	found         any
}

func (b *bufferedView) Bytes() []byte { return b.bytes }

func (b *bufferedView) Found() any { return b.found }

func (b *bufferedView) Release() { b.disk.FreeBuffer(b.memory) }
