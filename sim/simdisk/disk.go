package simdisk

import (
	"strconv"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// Disk is one process's view of a Machine. After the process has died, its operations are not
// submitted and never complete.
type Disk struct {
	machine     *Machine
	incarnation int
	loop        *task.Loop
	dead        bool
	buffers     bufferPool
	openFiles   []*File

	syncFailed, syncAllFailed bool // see failsAfterLostWrites
}

func (d *Disk) alive() bool {
	return !d.dead && d.machine.node.Alive() && d.incarnation == d.machine.node.Incarnation()
}

// newPathOp returns a new operation on a path.
func (d *Disk) newPathOp(kind Kind, path string) *operation {
	o := d.machine.newOperation(d, kind)
	o.path = path
	o.key = kernel.HashBytes([]byte(path))
	d.machine.unshareMaps()
	d.machine.pathSeqs[path]++
	o.seq = d.machine.pathSeqs[path]
	return o
}

// start submits an operation that returns only an error.
func (d *Disk) start(o *operation) *task.Pending[task.Done] {
	o.done = task.NewPending[task.Done](d.loop)
	outcome := o.done
	d.submit(o)
	return outcome
}

// submit passes the operation to the machine unless the process is dead.
func (d *Disk) submit(o *operation) {
	if d.alive() {
		d.machine.applyCompleted()
		d.machine.submit(o)
	}
}

// Open opens the file at path.
func (d *Disk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	o := d.newPathOp(OpOpen, path)
	o.mode = mode
	outcome := task.NewPending[env.File](d.loop)
	o.openResult = outcome
	d.submit(o)
	return outcome
}

// List returns the names in a directory.
func (d *Disk) List(dir string) *task.Pending[[]string] {
	o := d.newPathOp(OpList, dir)
	outcome := task.NewPending[[]string](d.loop)
	o.listResult = outcome
	d.submit(o)
	return outcome
}

// MkdirAll creates a directory and any missing parents.
func (d *Disk) MkdirAll(dir string) *task.Pending[task.Done] {
	return d.start(d.newPathOp(OpMakeDir, dir))
}

// Rename renames a file or directory.
func (d *Disk) Rename(from, to string) *task.Pending[task.Done] {
	o := d.newPathOp(OpRename, from)
	o.to = to
	return d.start(o)
}

// Link gives a file a second name. Fault rules treat it as an OpRename.
func (d *Disk) Link(from, to string) *task.Pending[task.Done] {
	o := d.newPathOp(OpRename, from)
	o.to, o.isLink = to, true
	return d.start(o)
}

// Remove removes a file or an empty directory.
func (d *Disk) Remove(path string) *task.Pending[task.Done] {
	return d.start(d.newPathOp(OpRemove, path))
}

// SyncDir makes the entries of a directory durable.
func (d *Disk) SyncDir(dir string) *task.Pending[task.Done] {
	return d.start(d.newPathOp(OpSyncDir, dir))
}

// Lock locks the file at path or, if path is a directory, its lock file.
func (d *Disk) Lock(path string) *task.Pending[task.Done] { return d.start(d.newPathOp(OpLock, path)) }

// Buffer returns block-aligned memory with undefined contents. It is poisoned to expose callers
// that expect zeros.
func (d *Disk) Buffer(size int) []byte { return d.buffers.get(size, d.alive()) }

// FreeBuffer frees memory returned by Buffer.
func (d *Disk) FreeBuffer(p []byte) {
	if d.alive() {
		d.buffers.put(p)
	}
}

// Checksum implements env.Disk.
func (*Disk) Checksum(p []byte) uint32 { return record.Checksum(p) }

// Describe identifies the disk as simulated.
func (d *Disk) Describe() env.DiskDescription {
	return env.DiskDescription{
		FileSystem: "simulated", Backend: "simulated", Write: "simulated", Durable: true, CanSyncAll: true,
		Boot: strconv.Itoa(d.machine.boots), Location: d.machine.location,
	}
}

// File is an open file of a process.
type File struct {
	disk   *Disk
	inode  *inode
	path   string
	closed bool
}

// newOp returns a new operation on the file.
func (f *File) newOp(kind Kind, memory []byte, offset int64) *operation {
	assert.That(!f.closed || !f.disk.alive(), "a closed file is not used")
	assert.That(offset >= 0, "offsets are not negative")
	o := f.disk.machine.newOperation(f.disk, kind)
	o.file, o.handle, o.key, o.seq = f.inode, f, f.inode.key, f.inode.nextSeq()
	o.buf, o.offset = memory, offset
	f.disk.buffers.pin(o)
	return o
}

// Size returns the current file size.
func (f *File) Size() *task.Pending[int64] {
	o := f.newOp(OpSize, nil, 0)
	outcome := task.NewPending[int64](f.disk.loop)
	o.sizeResult = outcome
	f.disk.submit(o)
	return outcome
}

// Modified returns the time of the last write, or 0 if Machine.Wall is not set.
func (f *File) Modified() *task.Pending[env.Timestamp] {
	outcome := task.NewPending[env.Timestamp](f.disk.loop)
	f.Size().Then(func(_ int64, err error) { outcome.Complete(f.inode.modified, err) }) // both are one stat call
	return outcome
}

// ReadAt reads into p at offset. p holds poison until the read completes.
func (f *File) ReadAt(p []byte, offset int64) *task.Pending[int] {
	return f.read(p, offset, directIfAligned)
}

func (f *File) read(p []byte, offset int64, a access) *task.Pending[int] {
	o := f.newOp(OpReadAt, p, offset)
	o.access = a
	outcome := task.NewPending[int](f.disk.loop)
	o.readResult = outcome
	if f.disk.alive() && !f.disk.machine.IsMeasured {
		fillPoison(p)
	}
	f.disk.submit(o)
	return outcome
}

// ReadCached reads at offset. It differs from ReadAt only in what it costs a device with Limits.
func (f *File) ReadCached(p []byte, offset int64) *task.Pending[int] {
	return f.read(p, offset, buffered)
}

// View reads a range into newly allocated memory.
func (f *File) View(offset int64, size int, inspect env.ViewInspector) *task.Pending[env.View] {
	return env.CopyView(f.disk.loop, f.disk, viewedFile{f}, offset, size, inspect)
}

// viewedFile is a file whose reads serve a View.
type viewedFile struct{ *File }

func (f viewedFile) ReadAt(p []byte, offset int64) *task.Pending[int] {
	return f.ReadCached(p, offset)
}

// WriteAt writes data that is not durable until a sync.
func (f *File) WriteAt(p []byte, offset int64) *task.Pending[task.Done] {
	return f.write(p, offset, directIfAligned)
}

func (f *File) write(p []byte, offset int64, a access) *task.Pending[task.Done] {
	o := f.newOp(OpWriteAt, p, offset)
	o.access = a
	if f.disk.machine.IsMeasured {
		o.copied = p
	} else {
		o.copied = append(o.copied[:0], p...)
	}
	return f.disk.start(o)
}

// WriteParts is WriteAt for the concatenated parts.
func (f *File) WriteParts(parts [][]byte, offset int64) *task.Pending[task.Done] {
	assert.That(offset%env.BlockBytes == 0, "parts are whole blocks")
	o := f.newOp(OpWriteAt, nil, offset)
	o.parts, o.copied = parts, o.copied[:0]
	for _, p := range parts {
		if f.disk.alive() {
			assert.That(len(p)%env.BlockBytes == 0 && f.disk.buffers.containsAligned(p), "parts come from Buffer")
		}
		f.disk.buffers.addOwners(p, 1)
		o.copied = append(o.copied, p...)
	}
	o.buf = o.copied
	return f.disk.start(o)
}

// WriteCached writes to the page cache. It differs from WriteAt only in what it costs a device with
// Limits.
func (f *File) WriteCached(p []byte, offset int64) *task.Pending[task.Done] {
	return f.write(p, offset, buffered)
}

// WriteSync is a direct write: the data is durable when it completes.
func (f *File) WriteSync(p []byte, offset int64) *task.Pending[task.Done] {
	assert.That(len(p)%env.BlockBytes == 0 && offset%env.BlockBytes == 0, "direct writes are whole blocks")
	o := f.newOp(OpWriteSync, p, offset)
	if f.disk.alive() {
		assert.That(f.disk.buffers.containsAligned(p), "direct writes come from Buffer")
		for at := 0; at < len(p); at += env.BlockBytes {
			o.blocks = append(o.blocks, f.disk.machine.newPage(p[at:at+env.BlockBytes]))
		}
	}
	return f.disk.start(o)
}

// Truncate sets the file size.
func (f *File) Truncate(size int64) *task.Pending[task.Done] {
	return f.disk.start(f.newOp(OpTruncate, nil, size))
}

// Sync makes completed writes and the file size durable.
func (f *File) Sync() *task.Pending[task.Done] { return f.disk.start(f.newOp(OpSync, nil, 0)) }

// Close closes the file. In-flight operations still complete.
func (f *File) Close() {
	if f.closed || !f.disk.alive() {
		return
	}
	f.closed = true
	f.inode.opens--
	f.disk.removeOpenFile(f)
	f.disk.machine.releaseIfUnused(f.inode)
}

// InPageCache implements env.File. Like a host that cannot tell, it reports false.
func (*File) InPageCache(int64, int) bool { return false }

// TakeDeviceReads implements env.File. Like a host that does not count them, it knows none.
func (*File) TakeDeviceReads() (bytes int64, isKnown bool) { return 0, false }
