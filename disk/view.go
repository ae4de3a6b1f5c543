package disk

import (
	"sync/atomic"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/task"
)

// inode identifies a file independently of its name.
type inode struct{ device, number uint64 }

// fileRange identifies a range of one version of a file. A modified file, or one that reuses the
// inode number of a deleted file, has a different timestamp.
type fileRange struct {
	inode
	mtime, ctime     int64
	fileSize, offset int64
	size             int
}

// identifyRange returns the fileRange of a range of the file.
func (f *file) identifyRange(offset int64, size int) (fileRange, error) {
	status, err := f.stat()
	return fileRange{f.inode, status.mtime, status.ctime, status.size, offset, size}, err
}

// region is a reference-counted file range in memory.
type region struct {
	disk *Disk
	fileRange
	pages     []byte // from Buffer, or a mapping
	bytes     []byte // the requested range within pages
	inspected any
	refs      atomic.Int32

	mapped  bool
	window  []byte // the whole mapping, which contains pages
	loan    loan
	inCache atomic.Bool // the cache holds one of the references
}

// ViewCounts counts View calls by the source of their data.
type ViewCounts struct{ Cached, Mapped, Read int64 }

// viewCounts is the concurrently updated form of ViewCounts.
type viewCounts struct{ cached, mapped, read atomic.Int64 }

// Views returns the counts of View calls so far. It may be called from any goroutine.
func (d *Disk) Views() ViewCounts {
	return ViewCounts{d.viewCounts.cached.Load(), d.viewCounts.mapped.Load(), d.viewCounts.read.Load()}
}

// View returns a file range from the cache if possible. Otherwise it maps the range, so that it can be
// sent without a copy. A range that cannot be mapped is copied from the page cache into a Buffer.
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
	if r := f.mapRange(p, inspect); r != nil {
		d.viewCounts.mapped.Add(1)
		return r, nil
	}
	d.viewCounts.read.Add(1)
	skip := int(offset % env.BlockBytes)
	r := &region{disk: d, fileRange: p, pages: d.Buffer(skip + size)}
	n, err := f.read(r.pages, offset-int64(skip), true)
	if err == nil {
		r.bytes = r.pages[min(skip, n):min(skip+size, n)]
		err = r.inspect(inspect)
	}
	if err != nil {
		d.FreeBuffer(r.pages)
		return nil, err
	}
	r.refs.Store(1)
	return r, nil
}

// inspect runs the inspector on the range.
func (r *region) inspect(inspect env.ViewInspector) (err error) {
	r.inspected, err = inspect(r.bytes)
	return err
}

// Bytes returns the requested range.
func (r *region) Bytes() []byte { return r.bytes }

// Found returns the result of the callback that examined the range.
func (r *region) Found() any { return r.inspected }

// Release drops the caller's reference. If it is the last one, the cache may take it over.
func (r *region) Release() {
	if r.refs.Load() > 1 || !r.disk.viewCache.offer(r) {
		r.unref()
	}
}

// unref drops one reference and frees the memory with the last.
func (r *region) unref() {
	if r.refs.Add(-1) > 0 {
		return
	}
	if r.mapped {
		r.disk.work.submit(unmapJob{r}) // munmap is slow, so keep it off the event loop
		return
	}
	r.disk.FreeBuffer(r.pages)
}

// tryRef adds a reference, unless the last one has been dropped.
func (r *region) tryRef() bool { return incrementUnlessZero(&r.refs) }

func incrementUnlessZero(refs *atomic.Int32) bool {
	for {
		n := refs.Load()
		if n == 0 {
			return false
		}
		if refs.CompareAndSwap(n, n+1) {
			return true
		}
	}
}

// unmapJob is the worker pool job that unmaps a region.
type unmapJob struct{ *region }

func (u unmapJob) run() { u.disk.mappings.unmap(u.region) }
