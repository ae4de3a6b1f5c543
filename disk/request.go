package disk

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"

	"barnabas/core/assert"
	"barnabas/core/task"
)

// deed is an operation on its way that only succeeds or fails: a job of a pool, then an input of the loop. It is used again when its
// outcome was released, so what the journal does for each commit and segment costs the heap nothing.
type deed struct {
	outcome task.Pending[task.Done]
	disk    *Disk
	verb    string
	call    func(*deed) error
	err     error

	file   *file // stays open for it; nil when names are dealt with:
	name   string
	to     string
	parts  [][]byte
	part   [1][]byte // parts, if it is one
	offset int64     // or a size

	descriptor int   // that the ring writes to
	next       *deed // that ended with this one
}

// deed returns a deed to be told more, and then started. On the loop.
func (d *Disk) deed(verb string, call func(*deed) error) *deed {
	o := d.deeds.take()
	o.disk, o.verb, o.call = d, verb, call
	o.outcome.Begin(d.loop, o)
	return o
}

// deed is one on the file, which stays open for it.
func (f *file) deed(verb string, call func(*deed) error) *deed {
	assert.That(!f.closed, "a closed file is not used")
	f.uses.Add(1)
	o := f.disk.deed(verb, call)
	o.file = f
	return o
}

// start has a pool do it.
func (o *deed) start(p *pool) *task.Pending[task.Done] {
	p.do(o)
	return &o.outcome
}

func (o *deed) run() {
	if err := o.call(o); err != nil {
		o.err = wrap(o.verb, o.subject(), err)
	}
	if o.file != nil {
		o.file.release()
	}
	o.disk.post(o)
}

// subject is what an error speaks of.
func (o *deed) subject() string {
	switch {
	case o.file != nil:
		return o.file.path
	case o.to != "":
		return o.name + " to " + o.to
	}
	return o.name
}

// Happen completes the deed on the loop, and those that ended with it.
func (o *deed) Happen() {
	for o != nil {
		next := o.next
		o.next = nil // whoever waited may have the deed used again
		o.outcome.Complete(task.Done{}, o.err)
		o = next
	}
}

// TakeBack keeps the deed for the next one. On the loop.
func (o *deed) TakeBack() {
	d := o.disk
	o.call, o.err, o.file, o.name, o.to, o.parts, o.part[0] = nil, nil, nil, "", "", nil, nil
	d.deeds.keep(o)
}

func (o *deed) makeFolder() error {
	err := os.MkdirAll(o.name, o.disk.rights.ofFolder(o.name))
	if errors.Is(err, unix.ENOTDIR) {
		err = unix.EEXIST // a file has the name of the folder or of one above it
	}
	return err
}

func (o *deed) rename() error { return rename(o.name, o.to) }

func (o *deed) remove() error { return os.Remove(o.name) }

func (o *deed) syncFolder() error { return syncFolder(o.name) }

func (o *deed) lock() error {
	d := o.disk
	descriptor, err := lock(o.name, d.rights.ofFile(), d.stopping)
	if err == nil && d.ring != nil {
		if err = d.ring.keep(descriptor); err != nil {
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

func (o *deed) writeAnyhow() error { return o.file.writeAnyhow(o.parts, o.offset) }

func (o *deed) writeCached() error { return o.file.writeCached(o.parts, o.offset) }

func (o *deed) writeDurably() error { return o.file.writeDurably(o.parts, o.offset) }

func (o *deed) truncate() error { return o.file.truncate(o.offset) }

func (o *deed) sync() error { return o.file.sync() }
