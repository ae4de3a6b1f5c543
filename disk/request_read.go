package disk

import (
	"barnabas/core/assert"
	"barnabas/core/task"
)

// readRequest is a read in progress. It is pooled, like request.
type readRequest struct {
	result      task.Pending[int]
	file        *file // kept open for the request
	buffer      []byte
	offset      int64
	preferCache bool
	bytesRead   int
	err         error
}

// ReadAt reads at offset. Whole blocks into memory from Buffer come directly from the device, and
// everything else through the page cache.
func (f *file) ReadAt(p []byte, offset int64) *task.Pending[int] {
	return f.startRead(p, offset, false)
}

// ReadCached reads at offset through the page cache.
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
	if d.ring == nil || !d.ring.tryRead(r) {
		d.work.submit(r)
	}
	return &r.result
}

func (r *readRequest) run() {
	p, offset := r.buffer[r.bytesRead:], r.offset+int64(r.bytesRead) // the ring may have read a part
	read, err := r.file.read(p, offset, r.preferCache)
	r.bytesRead, r.err = r.bytesRead+read, wrapError("read", r.file.path, err)
	r.file.release()
	r.file.disk.post(r)
}

// Happen completes the read on the event loop.
func (r *readRequest) Happen() { r.result.Complete(r.bytesRead, r.err) }

// TakeBack returns the request to the pool. It must be called on the event loop.
func (r *readRequest) TakeBack() {
	d := r.file.disk
	r.file, r.buffer, r.bytesRead, r.err = nil, nil, 0, nil
	d.freeReads.put(r)
}
