package disk

import (
	"errors"
	"os"
	"syscall"

	"barnabas/core/assert"
	"barnabas/core/task"
)

// request is an operation in progress whose only result is an error. It is first a job of a worker
// pool and then an input of the event loop. Requests are pooled once their result is released, so
// the journal's per-commit and per-segment operations do not allocate.
type request struct {
	result task.Pending[task.Done]
	disk   *Disk
	op     string
	call   func(*request) error
	err    error

	threads  blockingThreads // nil if the pool's worker makes the call
	returned chan error

	file       *file // kept open for the request; nil for operations on paths
	path       string
	newPath    string
	parts      [][]byte
	singlePart [1][]byte // backing array of parts for a single part
	offset     int64     // or the size, for a truncation
}

// newRequest returns a request for the caller to fill in and start. It must be called on the event
// loop.
func (d *Disk) newRequest(op string, call func(*request) error) *request {
	o := d.freeRequests.get()
	o.disk, o.op, o.call, o.threads = d, op, call, nil
	o.result.Begin(d.loop, o)
	return o
}

// newRequest returns a request on the file, which stays open until the request completes.
func (f *file) newRequest(op string, call func(*request) error) *request {
	assert.That(!f.closed, "a closed file is not used")
	f.refs.Add(1)
	o := f.disk.newRequest(op, call)
	o.file = f
	return o
}

// start submits the request to a worker pool.
func (o *request) start(p *workerPool) *task.Pending[task.Done] {
	if p != &o.disk.commits { // a commit must not pay for the handoff
		o.threads = o.disk.blocking
	}
	p.submit(o)
	return &o.result
}

func (o *request) run() {
	if err := o.threads.call(o); err != nil {
		o.err = wrapError(o.op, o.subject(), err)
		if errors.As(err, new(syncError)) {
			o.disk.fileSystems.fail(o.err)
		}
	}
	if o.file != nil {
		o.file.release()
	}
	o.disk.post(o)
}

// subject returns the path or paths to name in an error.
func (o *request) subject() string {
	switch {
	case o.file != nil:
		return o.file.path
	case o.newPath != "":
		return o.path + " to " + o.newPath
	}
	return o.path
}

// Happen completes the request on the event loop.
func (o *request) Happen() { o.result.Complete(task.Done{}, o.err) }

// TakeBack returns the request to the pool. It must be called on the event loop.
func (o *request) TakeBack() {
	d := o.disk
	o.call, o.err, o.file, o.path, o.newPath, o.parts, o.singlePart[0] = nil, nil, nil, "", "", nil, nil
	d.freeRequests.put(o)
}

func (o *request) mkdir() error {
	err := os.MkdirAll(nativePath(o.path), o.disk.permissions.dirMode(o.path))
	if errors.Is(err, syscall.ENOTDIR) {
		err = syscall.EEXIST // a file exists in place of the directory or one of its ancestors
	}
	return err
}

func (o *request) rename() error { return rename(o.path, o.newPath) }

func (o *request) link() error { return link(o.path, o.newPath) }

func (o *request) remove() error { return remove(o.path) }

func (o *request) syncDir() error {
	if o.disk.noSync {
		_, err := os.Stat(nativePath(o.path))
		return err
	}
	return syncDir(o.path)
}

func (o *request) lock() error {
	d := o.disk
	descriptor, err := lock(o.path, d.permissions.fileMode(), d.stopping)
	if err == nil && d.ring != nil {
		if err = d.ring.holdLockFile(descriptor); err != nil {
			unlock(descriptor)
		}
	}
	if err == nil {
		if err = d.fileSystems.addLocked(descriptor); err != nil {
			unlock(descriptor)
		}
	}
	if err != nil {
		return err
	}
	d.location.CompareAndSwap(nil, locationOf(lockedDir(o.path)))
	if hasUpperCaseAlias(o.path) {
		d.isCaseInsensitive.Store(true)
	}
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.locks = append(d.locks, descriptor)
	return nil
}

func (o *request) writeAuto() error { return o.file.writeAuto(o.parts, o.offset) }

func (o *request) writeCached() error { return o.file.writeCached(o.parts, o.offset) }

func (o *request) writeDurably() error { return o.file.writeDurably(o.parts, o.offset) }

func (o *request) truncate() error { return o.file.truncate(o.offset) }

func (o *request) sync() error { return o.file.sync() }
