package disk

import (
	"barnabas/core/assert"
	"barnabas/core/task"
)

// readRequest is a ReadAt on its way. It is used again, as a deed is.
type readRequest struct {
	result      task.Pending[int]
	file        *file // stays open for it
	buffer      []byte
	offset      int64
	preferCache bool // also from the page cache
	bytesRead   int
	err         error
}

// ReadAt reads at offset: whole blocks into memory from Buffer straight from the device, everything else through the page
// cache. Filling the page cache costs several times what the device does, and what is read so is seldom read twice.
func (f *file) ReadAt(p []byte, offset int64) *task.Pending[int] {
	return f.startRead(p, offset, false)
}

// ReadCached does the same, unless the page cache has all of it.
func (f *file) ReadCached(p []byte, offset int64) *task.Pending[int] {
	return f.startRead(p, offset, true)
}

func (f *file) startRead(p []byte, offset int64, preferCache bool) *task.Pending[int] {
	assert.That(!f.closed, "a closed file is not used")
	f.refs.Add(1)
	d := f.disk
	r := d.freeReads.get()
	r.file, r.buffer, r.offset, r.preferCache = f, p, offset, preferCache
	r.result.Begin(d.loop, r)
	d.work.submit(r)
	return &r.result
}

func (r *readRequest) run() {
	read, err := r.file.read(r.buffer, r.offset, r.preferCache)
	r.bytesRead, r.err = read, wrapError("read", r.file.path, err)
	r.file.release()
	r.file.disk.post(r)
}

// Happen completes the reading on the loop.
func (r *readRequest) Happen() { r.result.Complete(r.bytesRead, r.err) }

// TakeBack keeps the reading for the next one. On the loop.
func (r *readRequest) TakeBack() {
	d := r.file.disk
	r.file, r.buffer, r.err = nil, nil, nil
	d.freeReads.put(r)
}
