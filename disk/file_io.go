package disk

import (
	"syscall"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/task"
)

// isBlockAligned reports whether a transfer can use direct I/O.
func isBlockAligned(p []byte, offset int64) bool {
	return len(p) > 0 && len(p)%env.BlockBytes == 0 && offset%env.BlockBytes == 0 && isAligned(p)
}

// read reads directly if it can, unless useCache is set.
func (f *file) read(p []byte, offset int64, useCache bool) (read int, err error) {
	if isBlockAligned(p, offset) && !f.gate.isDirty() && !useCache {
		if read = f.readDirect(p, offset); read == len(p) || f.endsAt(offset+int64(read)) {
			return read, nil
		}
	}
	err = f.withDescriptor(cached, func(descriptor int) (err error) {
		var n int
		f.deviceReads.Add(measureDeviceReads(len(p)-read, func() { n, err = readFull(descriptor, p[read:], offset+int64(read)) }))
		read += n
		return err
	})
	return read, err
}

// readDirect issues one direct read, which may stop short at the end of the file or at a device
// error.
func (f *file) readDirect(p []byte, offset int64) (read int) {
	_ = f.withDescriptor(direct, func(descriptor int) error {
		return retryOnEINTR(func() error {
			n, err := pread(descriptor, p, offset)
			read = max(n, 0)
			return err
		})
	})
	f.deviceReads.Add(int64(read))
	return read
}

// TakeDeviceReads returns the bytes that the file's reads have requested from the device since the last
// call, for the broker's I/O scheduler. isKnown is false if the system cannot tell them from cache hits.
func (f *file) TakeDeviceReads() (bytes int64, isKnown bool) {
	return f.deviceReads.Swap(0), hasIOAccounting()
}

// InPageCache reports whether the page cache has the whole range. The broker's I/O scheduler calls it
// on the event loop, so it reports false instead of waiting while another goroutine opens or closes
// a descriptor of the file.
func (f *file) InPageCache(offset int64, size int) bool {
	d := f.descriptors
	if !d.mutex.TryLock() {
		return false
	}
	defer d.mutex.Unlock()
	return isCached(d.fds[d.lastUsed], offset, size)
}

// endsAt reports whether the file ends at or before offset.
func (f *file) endsAt(offset int64) bool {
	size, err := f.size()
	return err == nil && offset >= size
}

// newWriteRequest returns a request that writes one part.
func (f *file) newWriteRequest(perform func(*request) error, p []byte, offset int64) *request {
	o := f.newRequest("write", perform)
	o.singlePart[0] = p
	o.parts, o.offset = o.singlePart[:], offset
	return o
}

// WriteAt writes at offset. Whole blocks in memory from Buffer go directly to the device, which may
// still hold them in its cache. Everything else goes to the page cache.
func (f *file) WriteAt(p []byte, offset int64) *task.Pending[task.Done] {
	return f.newWriteRequest((*request).writeAuto, p, offset).start(&f.disk.work)
}

// WriteParts writes several parts of whole blocks at offset, in one vectored write.
func (f *file) WriteParts(parts [][]byte, offset int64) *task.Pending[task.Done] {
	for _, p := range parts {
		assert.That(isBlockAligned(p, offset), "parts are whole blocks from Buffer")
	}
	o := f.newRequest("write", (*request).writeAuto)
	o.parts, o.offset = parts, offset
	return o.start(&f.disk.work)
}

func (f *file) writeAuto(parts [][]byte, offset int64) error {
	if isBlockAligned(parts[0], offset) { // then all parts are aligned
		if err := f.writeDirect(parts, offset, false); err != errNotDirect {
			return err
		}
	}
	return f.writeCached(parts, offset)
}

// WriteCached writes at offset into the page cache. It uses the commit pool, so slow reads cannot
// delay it. io_uring saves nothing here: on ext4 it hands such writes to a thread too.
func (f *file) WriteCached(p []byte, offset int64) *task.Pending[task.Done] {
	return f.newWriteRequest((*request).writeCached, p, offset).start(&f.disk.commits)
}

// WriteSync writes durably at offset, through the device's cache.
func (f *file) WriteSync(p []byte, offset int64) *task.Pending[task.Done] {
	assert.That(len(p)%env.BlockBytes == 0 && offset%env.BlockBytes == 0, "direct writes are whole blocks")
	assert.That(len(p) == 0 || isAligned(p), "direct writes come from Buffer")
	o := f.newWriteRequest((*request).writeDurably, p, offset)
	if r := f.disk.ring; r != nil && r.tryWrite(o) {
		return &o.result
	}
	return o.start(&f.disk.commits)
}

// hasSyncFlag reports whether a direct write with O_DSYNC is known to be durable in this file.
func (f *file) hasSyncFlag() bool {
	return f.disk.direct.hasSyncFlag && f.inode.device == f.disk.direct.device
}

func (f *file) writeDurably(parts [][]byte, offset int64) error {
	isSynced := f.hasSyncFlag()
	err := f.writeDirect(parts, offset, isSynced)
	if err == errNotDirect {
		isSynced, err = false, f.writeCached(parts, offset)
	}
	if err != nil || isSynced {
		return err
	}
	return f.sync()
}

// writeDirect writes with direct I/O. If that is unavailable it returns errNotDirect, and the
// caller falls back to writeCached.
func (f *file) writeDirect(parts [][]byte, offset int64, durable bool) error {
	err := f.withDescriptor(direct, func(descriptor int) error {
		f.gate.enter(direct)
		defer f.gate.leave(direct)
		if err := f.disk.mappings.detachFrom(f.inode, offset); err != nil {
			return err
		}
		// Flush dirty pages first, or their writeback would later overwrite this write.
		if f.gate.isDirty() {
			if err := f.sync(); err != nil {
				return err
			}
		}
		return writeBlocks(descriptor, parts, offset, durable)
	})
	switch {
	case err == syscall.EINVAL: // the file system accepted O_DIRECT at open but rejects the write
		f.descriptors.disableDirect()
		return errNotDirect
	case err == syscall.EMFILE || err == syscall.ENFILE:
		return errNotDirect // fall back for this write only
	}
	return err
}

// writeCached writes into the page cache, unless that would modify pages that a socket may hold.
func (f *file) writeCached(parts [][]byte, offset int64) error {
	if isWritten, err := f.writeOverLent(parts, offset); isWritten || err != nil {
		return err
	}
	return f.withDescriptor(cached, func(descriptor int) error {
		f.gate.enter(cached)
		defer f.gate.leave(cached)
		if err := f.disk.mappings.detachFrom(f.inode, offset); err != nil {
			return err
		}
		f.gate.markDirty()
		for _, p := range parts {
			if err := writeFull(descriptor, p, offset); err != nil {
				return err
			}
			offset += int64(len(p))
		}
		return nil
	})
}
