package disk

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"

	"barnabas/core/assert"
	"barnabas/core/task"
)

// request is an operation on its way that only succeeds or fails: a job of a pool, then an input of the loop. It is used again when its
// outcome was released, so what the journal does for each commit and segment costs the heap nothing.
type request struct {
	result task.Pending[task.Done]
	disk   *Disk
	op     string
	call   func(*request) error
	err    error

	file       *file // stays open for it; nil when names are dealt with:
	path       string
	newPath    string
	parts      [][]byte
	singlePart [1][]byte // parts, if it is one
	offset     int64     // or a size

	descriptor int      // that the ring writes to
	next       *request // that ended with this one
}

// newRequest returns a deed to be told more, and then started. On the loop.
func (d *Disk) newRequest(op string, call func(*request) error) *request {
	o := d.freeRequests.get()
	o.disk, o.op, o.call = d, op, call
	o.result.Begin(d.loop, o)
	return o
}

// newRequest is one on the file, which stays open for it.
func (f *file) newRequest(op string, call func(*request) error) *request {
	assert.That(!f.closed, "a closed file is not used")
	f.refs.Add(1)
	o := f.disk.newRequest(op, call)
	o.file = f
	return o
}

// start has a pool do it.
func (o *request) start(p *workerPool) *task.Pending[task.Done] {
	p.submit(o)
	return &o.result
}

func (o *request) run() {
	if err := o.call(o); err != nil {
		o.err = wrapError(o.op, o.subject(), err)
	}
	if o.file != nil {
		o.file.release()
	}
	o.disk.post(o)
}

// subject is what an error speaks of.
func (o *request) subject() string {
	switch {
	case o.file != nil:
		return o.file.path
	case o.newPath != "":
		return o.path + " to " + o.newPath
	}
	return o.path
}

// Happen completes the deed on the loop, and those that ended with it.
func (o *request) Happen() {
	for o != nil {
		next := o.next
		o.next = nil // whoever waited may have the deed used again
		o.result.Complete(task.Done{}, o.err)
		o = next
	}
}

// TakeBack keeps the deed for the next one. On the loop.
func (o *request) TakeBack() {
	d := o.disk
	o.call, o.err, o.file, o.path, o.newPath, o.parts, o.singlePart[0] = nil, nil, nil, "", "", nil, nil
	d.freeRequests.put(o)
}

func (o *request) mkdir() error {
	err := os.MkdirAll(o.path, o.disk.permissions.dirMode(o.path))
	if errors.Is(err, unix.ENOTDIR) {
		err = unix.EEXIST // a file has the name of the folder or of one above it
	}
	return err
}

func (o *request) rename() error { return rename(o.path, o.newPath) }

func (o *request) remove() error { return os.Remove(o.path) }

func (o *request) syncDir() error { return syncDir(o.path) }

func (o *request) lock() error {
	d := o.disk
	descriptor, err := lock(o.path, d.permissions.fileMode(), d.stopping)
	if err == nil && d.ring != nil {
		if err = d.ring.holdLockFile(descriptor); err != nil {
			unlock(descriptor)
		}
	}
	if err != nil {
		return err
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
