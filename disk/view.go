package disk

import (
	"sync/atomic"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/task"
)

// inode tells files apart, whatever their names.
type inode struct{ device, number uint64 }

// fileRange names a part of a file as it is now: a file that is changed, or takes the number of one that is gone, has another time.
type fileRange struct {
	inode
	mtime, ctime     int64
	fileSize, offset int64
	size             int
}

// identifyRange returns the name of a part.
func (f *file) identifyRange(offset int64, size int) (fileRange, error) {
	status, err := f.stat()
	return fileRange{f.inode, status.Mtim.Nano(), status.Ctim.Nano(), status.Size, offset, size}, err
}

// region is a part of a file in memory, for as long as somebody holds it.
type region struct {
	disk *Disk
	fileRange
	pages     []byte // from Buffer, or a mapping
	bytes     []byte // those that were asked for
	inspected any
	refs      atomic.Int32

	mapped  bool
	inCache atomic.Bool // one of the holds is the cache's
}

// ViewCounts are how often parts of files were asked for, by where they came from.
type ViewCounts struct{ Cached, Mapped, Read int64 }

// viewCounts counts them.
type viewCounts struct{ cached, mapped, read atomic.Int64 }

// Views counts what was shown so far. It may be called from any goroutine.
func (d *Disk) Views() ViewCounts {
	return ViewCounts{d.viewCounts.cached.Load(), d.viewCounts.mapped.Load(), d.viewCounts.read.Load()}
}

// View looks for the part in the cache. Else it reads what is asked for the first time as ReadCached does, into memory from Buffer.
// What is asked for again is mapped: the page cache keeps it then, and whoever sends it copies nothing.
func (f *file) View(offset int64, size int, inspect env.ViewInspector) *task.Pending[env.View] {
	assert.That(!f.closed, "a closed file is not used")
	f.refs.Add(1)
	return start(f.disk, &f.disk.work, func() (env.View, error) {
		defer f.release()
		r, err := f.view(offset, size, inspect)
		if err != nil {
			return nil, wrapError("view", f.path, err)
		}
		return r, nil
	})
}

func (f *file) view(offset int64, size int, inspect env.ViewInspector) (*region, error) {
	d := f.disk
	p, err := f.identifyRange(offset, size)
	if err != nil {
		return nil, err
	}
	if r := d.viewCache.get(p); r != nil {
		d.viewCounts.cached.Add(1)
		return r, nil
	}
	if r := f.mapIfRepeated(p, inspect); r != nil {
		d.viewCounts.mapped.Add(1)
		return r, nil
	}
	d.viewCounts.read.Add(1)
	skip := int(offset % env.BlockBytes)
	r := &region{disk: d, fileRange: p, pages: d.Buffer(skip + size)}
	n, err := f.read(r.pages, offset-int64(skip), true)
	if err == nil {
		r.bytes = r.pages[min(skip, n):min(skip+size, n)]
		r.inspected, err = inspect(r.bytes)
	}
	if err != nil {
		d.FreeBuffer(r.pages)
		return nil, err
	}
	r.refs.Store(1)
	return r, nil
}

// Bytes returns what was asked for.
func (r *region) Bytes() []byte { return r.bytes }

// Found returns what was found in it.
func (r *region) Found() any { return r.inspected }

// Release gives up the hold of who asked. If nobody else has one, the cache may take it over.
func (r *region) Release() {
	if r.refs.Load() > 1 || !r.disk.viewCache.offer(r) {
		r.unref()
	}
}

// unref gives up one hold, and with the last one the memory.
func (r *region) unref() {
	if r.refs.Add(-1) > 0 {
		return
	}
	if r.mapped {
		r.disk.work.submit(unmapJob{r}) // it takes the system a while
		return
	}
	r.disk.FreeBuffer(r.pages)
}

// tryRef takes one more, unless the last one was given up.
func (r *region) tryRef() bool {
	for {
		n := r.refs.Load()
		if n == 0 {
			return false
		}
		if r.refs.CompareAndSwap(n, n+1) {
			return true
		}
	}
}

// unmapJob is the job that gives a mapping back.
type unmapJob struct{ *region }

func (u unmapJob) run() { u.disk.mappings.unmap(u.region) }
