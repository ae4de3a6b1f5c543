package disk

import (
	"barnabas/core/assert"
	"barnabas/core/task"
)

// reading is a ReadAt on its way. It is used again, as a deed is.
type reading struct {
	outcome task.Pending[int]
	file    *file // stays open for it
	p       []byte
	offset  int64
	near    bool // also from the page cache
	read    int
	err     error
}

// ReadAt reads at offset: whole blocks into memory from Buffer straight from the device, everything else through the page
// cache. Filling the page cache costs several times what the device does, and what is read so is seldom read twice.
func (f *file) ReadAt(p []byte, offset int64) *task.Pending[int] { return f.reading(p, offset, false) }

// ReadCached does the same, unless the page cache has all of it.
func (f *file) ReadCached(p []byte, offset int64) *task.Pending[int] {
	return f.reading(p, offset, true)
}

func (f *file) reading(p []byte, offset int64, near bool) *task.Pending[int] {
	assert.That(!f.closed, "a closed file is not used")
	f.uses.Add(1)
	d := f.disk
	r := d.readings.take()
	r.file, r.p, r.offset, r.near = f, p, offset, near
	r.outcome.Begin(d.loop, r)
	d.work.do(r)
	return &r.outcome
}

func (r *reading) run() {
	read, err := r.file.read(r.p, r.offset, r.near)
	r.read, r.err = read, wrap("read", r.file.path, err)
	r.file.release()
	r.file.disk.post(r)
}

// Happen completes the reading on the loop.
func (r *reading) Happen() { r.outcome.Complete(r.read, r.err) }

// TakeBack keeps the reading for the next one. On the loop.
func (r *reading) TakeBack() {
	d := r.file.disk
	r.file, r.p, r.err = nil, nil, nil
	d.readings.keep(r)
}
