package simdisk

import (
	"bytes"
	"errors"
	"fmt"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/task"
)

// operation is one in-flight disk request. It is also the kernel input that delivers the completion
// to the process.
type operation struct {
	disk        *Disk
	kind        Kind
	number      uint64 // sequence number within the machine
	key         uint64 // random key of its file or path
	seq         uint64 // sequence number within key
	submitClock uint64 // Machine.clock at submission; bounds what a sync covers
	due         task.Instant
	fault       *Injection // the rule that selected it, or nil

	file   *inode
	path   string
	to     string
	isLink bool // an OpRename that keeps the old name
	mode   env.OpenMode
	access access
	offset int64
	buf    []byte   // the caller's memory, owned by the operation until completion
	parts  [][]byte // the caller's memory for WriteParts; buf is then a copy
	copied []byte   // buffered writes: the data at submission
	blocks []*page  // direct writes: the data at submission

	done       *task.Pending[task.Done]
	sizeResult *task.Pending[int64]
	readResult *task.Pending[int]
	listResult *task.Pending[[]string]
	openResult *task.Pending[env.File]

	err     error
	result  int64
	listing []string
	handle  *File
}

// bytes returns the operation's size.
func (o *operation) bytes() int { return len(o.buf) }

// digestPayload returns the operation's contribution to the run's digest.
func (o *operation) digestPayload() uint64 {
	return o.key ^ o.seq*0x9e3779b97f4a7c15 ^ uint64(o.kind)<<56 ^ uint64(o.offset)<<20 ^ uint64(len(o.buf))
}

// What describes the completed operation.
func (o *operation) What() string {
	text := o.kind.String() + " " + o.name()
	if len(o.buf) > 0 {
		text += fmt.Sprintf(" %d bytes at %d", len(o.buf), o.offset)
	}
	if o.fault != nil {
		text += ", with a fault that " + o.fault.Effect.String()
	}
	return text
}

// Happen delivers the completion to the process.
func (o *operation) Happen() {
	d := o.disk
	m := d.machine
	if !d.alive() {
		return
	}
	m.applyCompleted()
	m.kernel.Note(uint64(o.result)<<8 | errorClass(o.err))
	m.reportProgress(o, Done)
	if o.err != nil {
		o.err = fmt.Errorf("%s %s: %w", o.kind, o.name(), o.err)
	}
	switch o.kind {
	case OpOpen:
		o.completeOpen()
	case OpList:
		o.listResult.Complete(o.listing, o.err)
	case OpSize:
		o.sizeResult.Complete(o.result, o.err)
	case OpReadAt:
		o.readResult.Complete(int(o.result), o.err)
	default:
		o.done.Complete(task.Done{}, o.err)
	}
	m.recycle(o)
}

func (o *operation) completeOpen() {
	if o.err != nil {
		o.openResult.Complete(nil, o.err)
		return
	}
	o.openResult.Complete(o.handle, nil)
}

// name returns the file name used in the operation's errors.
func (o *operation) name() string {
	if o.handle != nil {
		return o.handle.path
	}
	if o.path == "" {
		return "." // as the real disk reports it
	}
	return o.path
}

var errorClasses = []error{
	env.ErrNotExist, env.ErrExist, env.ErrLocked, env.ErrNoSpace, env.ErrIO, env.ErrReadOnly, env.ErrTooManyFiles, env.ErrPermission,
}

// errorClass maps an error to a number for the digest.
func errorClass(err error) uint64 {
	if err == nil {
		return 0
	}
	for i, class := range errorClasses {
		if errors.Is(err, class) {
			return uint64(i) + 1
		}
	}
	return 99
}

// apply applies a completed operation, including any injected fault.
func (m *Machine) apply(o *operation) {
	m.clock++
	if o.kind == OpWriteAt || o.kind == OpWriteSync {
		o.checkOwnership()
	}
	if o.fault != nil {
		m.applyFault(o)
		o.recordFailedSync()
	} else {
		m.perform(o)
		if len(m.misdirectedWrites) > 0 && o.kind == OpWriteSync && o.err == nil {
			m.confirmMisdirectedWrites(o)
		}
	}
	o.disk.buffers.unpin(o)
}

// perform applies the operation's normal effect.
func (m *Machine) perform(o *operation) {
	if o.failsAfterLostWrites() {
		o.err = env.ErrIO
		return
	}
	switch o.kind {
	case OpSize:
		o.result = o.file.size
	case OpReadAt:
		o.result, o.err = m.read(o.file, o.buf, o.offset)
		m.BytesRead += uint64(o.result)
	case OpWriteAt:
		o.err = m.write(o.file, o.copied, o.offset, o.seq)
	case OpWriteSync:
		if o.err = m.writeSync(o); o.err == nil {
			m.recordWrite(o)
		}
	case OpTruncate:
		o.err = m.truncate(o.file, o.offset, o.seq)
	case OpSync:
		m.Syncs++
		m.sync(o.file, o.submitClock)
	case OpSyncAll:
		m.Syncs++
		m.syncAll(o.submitClock)
	default:
		m.applyToTree(o)
	}
}

// checkOwnership fails an assertion if the caller modified the buffer of an in-flight write, since
// a device may read it at any time.
func (o *operation) checkOwnership() {
	if o.disk.dead || o.disk.machine.IsMeasured {
		return
	}
	at := 0
	for _, p := range o.parts {
		assert.That(bytes.Equal(o.copied[at:at+len(p)], p), "a write owns its bytes until it completes")
		at += len(p)
	}
	if o.kind == OpWriteAt {
		assert.That(bytes.Equal(o.copied, o.buf), "a write owns its bytes until it completes")
		return
	}
	for i, p := range o.blocks {
		block := o.buf[i*env.BlockBytes:][:env.BlockBytes]
		assert.That(p.equal(block), "a write owns its bytes until it completes")
	}
}

// newOperation returns an operation for d, reusing one from the free list if possible.
func (m *Machine) newOperation(d *Disk, kind Kind) *operation {
	var o *operation
	if last := len(m.freeOps) - 1; last >= 0 {
		o = m.freeOps[last]
		m.freeOps = m.freeOps[:last]
	} else {
		o = &operation{}
	}
	o.disk, o.kind = d, kind
	return o
}

// recycle puts an operation on the free list. It must have been delivered.
func (m *Machine) recycle(o *operation) {
	copied, list := o.copied[:0], o.blocks[:0]
	if cap(copied) > 1<<20 || m.IsMeasured { // a measured disk uses the caller's memory
		copied = nil
	}
	*o = operation{copied: copied, blocks: list}
	m.freeOps = append(m.freeOps, o)
}
