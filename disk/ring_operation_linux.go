package disk

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"barnabas/core/task"
)

// ringOperation is a direct read or a durable direct write in the ring. It holds its file's
// descriptor, and a write is inside the file's gate.
type ringOperation struct {
	entry submission
	write *request
	read  *readRequest
}

// maxInlineRingBytes is the size above which a kernel thread issues an operation. Pinning the pages
// of more would delay the poller's connections.
const maxInlineRingBytes = 128 << 10

func newSubmission(operation uint8, descriptor int, p []byte, offset int64) submission {
	s := submission{
		operation: operation, descriptor: int32(descriptor), offset: uint64(offset),
		address: uint64(uintptr(unsafe.Pointer(&p[0]))), length: uint32(len(p)),
	}
	if len(p) > maxInlineRingBytes {
		s.flags = flagAsync
	}
	return s
}

// tryWrite queues a write, unless it would have to wait for its file, or needs a separate sync.
func (r *ring) tryWrite(o *request) bool {
	f, p := o.file, o.parts[0]
	if len(p) == 0 || !f.hasSyncFlag() || f.disk.mappings.isMappedFrom(f.inode, o.offset) {
		return false
	}
	descriptor, ok := f.descriptors.tryAcquireDirect()
	if !ok {
		return false
	}
	if !f.gate.tryEnterDirect() {
		f.descriptors.release(direct, true)
		return false
	}
	entry := newSubmission(opWrite, descriptor, p, o.offset)
	entry.rwFlags = unix.RWF_DSYNC
	r.add(ringOperation{entry: entry, write: o})
	return true
}

// tryRead queues a read, if it is a direct one from a file that is open for that.
func (r *ring) tryRead(o *readRequest) bool {
	f := o.file
	if o.preferCache || !isBlockAligned(o.buffer, o.offset) || f.gate.isDirty() || r.reads.Load() >= maxRingReads {
		return false
	}
	descriptor, ok := f.descriptors.tryAcquireDirect()
	if ok {
		r.reads.Add(1)
		r.add(ringOperation{entry: newSubmission(opRead, descriptor, o.buffer, o.offset), read: o})
	}
	return ok
}

// complete handles the kernel's result, and returns the input for the loop. It returns nil if a
// worker pool continues the operation, which also finds the cause of a failure.
func (o ringOperation) complete(result int) task.Input {
	if o.read != nil {
		return o.completeRead(result)
	}
	w, f := o.write, o.write.file
	f.gate.leave(direct)
	f.descriptors.release(direct, f.gate.isDirty())
	switch err := unix.Errno(-result); {
	case result == len(w.parts[0]):
	case result >= 0, err == unix.EINTR, err == unix.EAGAIN, err == unix.ECANCELED, err == unix.EINVAL, err == unix.EOPNOTSUPP:
		f.disk.commits.submit(w)
		return nil
	default: // a failed sync is not repeated (rule S15)
		w.err = wrapError(w.op, w.subject(), err)
	}
	f.release()
	return w
}

func (o ringOperation) completeRead(result int) task.Input {
	r, f := o.read, o.read.file
	f.descriptors.release(direct, f.gate.isDirty())
	r.bytesRead = max(result, 0)
	f.deviceReads.Add(int64(r.bytesRead))
	if r.bytesRead < len(r.buffer) {
		f.disk.work.submit(r)
		return nil
	}
	f.release()
	return r
}
