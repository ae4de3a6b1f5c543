package env

import (
	"errors"

	"barnabas/core/task"
)

// BlockBytes is the alignment of direct I/O: the buffers, offsets and lengths of WriteSync are
// multiples of it.
const BlockBytes = 4096

// Disk is the file system of one machine. Paths use forward slashes and are relative to a root that
// the host chooses.
//
// Concurrent operations may take effect in any order. Bytes are durable once a WriteSync or a Sync
// that covers them has completed. The creation, removal or renaming of a file is durable once
// SyncDir of its directory has completed. After a power loss, any combination of other changes may
// be missing. After a process crash, all completed operations remain in effect.
type Disk interface {
	// Open opens the file at path for reading and writing.
	// Errors: ErrNotExist without OpenCreate, ErrExist with OpenNew or OpenUnshared.
	Open(path string, mode OpenMode) *task.Pending[File]
	// List returns the sorted names in a directory. Errors: ErrNotExist.
	List(folder string) *task.Pending[[]string]
	// MkdirAll creates a directory and its parents. An existing directory is not an error.
	MkdirAll(folder string) *task.Pending[task.Done]
	// Rename renames a file or directory, replacing an existing file.
	Rename(from, to string) *task.Pending[task.Done]
	// Link gives a file a second name. A file system without hard links renames it instead.
	// Errors: ErrNotExist, ErrExist.
	Link(from, to string) *task.Pending[task.Done]
	// Remove removes a file or an empty directory. Errors: ErrNotExist.
	Remove(path string) *task.Pending[task.Done]
	// SyncDir makes creations, renames and removals in the directory durable.
	SyncDir(folder string) *task.Pending[task.Done]
	// SyncAll makes every completed change below the locked directories durable: the bytes and sizes
	// of open and closed files, and all names. It also fails if an earlier sync of this process
	// failed, or if a write was lost after its file was closed. It may have to wait for the writes
	// of other programs. Requires: Lock has completed, and DiskDescription.CanSyncAll.
	SyncAll() *task.Pending[task.Done]
	// Lock locks the directory until this process exits. It may take a while, because it completes
	// only when no write of a dead previous owner can still land. Errors: ErrLocked if another
	// process holds the lock.
	Lock(path string) *task.Pending[task.Done]
	// Buffer returns uninitialized memory outside the Go heap, aligned to BlockBytes and rounded up
	// to a multiple of it. FreeBuffer releases it; any later use is a bug.
	Buffer(size int) []byte
	FreeBuffer(p []byte)
	// Checksum returns the CRC-32C of bytes from a file, which are probably not in the processor's cache.
	// It may be called off the loop.
	Checksum(p []byte) uint32
	// Describe describes the storage for the operator, since it determines what a sync guarantees.
	Describe() DiskDescription
}

// OpenMode determines how Open treats a missing or existing file.
type OpenMode uint8

// The open modes.
const (
	OpenExisting OpenMode = iota // the file must exist
	OpenCreate                   // create the file if it is missing
	OpenNew                      // the file must not exist
	// OpenUnshared is OpenExisting for a regular file that has no other name, so that a change to it
	// affects no other path. A hard link, a symbolic link or a special file gives ErrExist.
	OpenUnshared
)

// File is an open file. Reads and writes of disjoint ranges may be concurrent.
type File interface {
	// Size returns the file's current length in bytes.
	Size() *task.Pending[int64]
	// Modified returns the file's modification time.
	Modified() *task.Pending[Timestamp]
	// ReadAt reads len(p) bytes at offset. A short read occurs only at the end of the file and is
	// not an error.
	ReadAt(p []byte, offset int64) *task.Pending[int]
	// ReadCached reads len(p) bytes at offset, possibly from the page cache. Unlike ReadAt, it does
	// not show what is on the device.
	ReadCached(p []byte, offset int64) *task.Pending[int]
	// View makes size bytes at offset available in memory for sending, fewer only at the end of the
	// file. inspect runs on them first, off the loop; it must be pure and must not retain them. The
	// range must not be written before View completes. Errors: disk errors and that of inspect.
	View(offset int64, size int, inspect ViewInspector) *task.Pending[View]
	// InPageCache reports, without waiting, whether a read of the range is known not to need the device.
	InPageCache(offset int64, size int) bool
	// TakeDeviceReads returns the bytes that the file's reads have requested from the device since the
	// last call, if the host can count them.
	TakeDeviceReads() (bytes int64, isKnown bool)
	// WriteAt writes p at offset, growing the file as needed. Once completed, it survives a process
	// crash but not a power loss. Whole blocks from Buffer may bypass the page cache, so it suits
	// bulk data that is rarely read soon.
	WriteAt(p []byte, offset int64) *task.Pending[task.Done]
	// WriteParts is a vectored WriteAt. The operation owns the parts and the slice until it
	// completes. Requires: each part is whole blocks from Buffer, and the offset is a multiple of
	// BlockBytes.
	WriteParts(parts [][]byte, offset int64) *task.Pending[task.Done]
	// WriteCached writes through the page cache and completes once the bytes are copied there.
	// Until a Sync, they reach the device at any time and in any order. It suits small
	// latency-sensitive writes that a power loss may discard (durability=replicated).
	WriteCached(p []byte, offset int64) *task.Pending[task.Done]
	// WriteSync writes p at offset and completes when the bytes and the file size are durable.
	// Requires: memory from Buffer, and an offset and length that are multiples of BlockBytes.
	WriteSync(p []byte, offset int64) *task.Pending[task.Done]
	// Truncate sets the file's length. An extension reads as zeros.
	Truncate(size int64) *task.Pending[task.Done]
	// Sync makes completed writes and the size durable. After an error the state of unsynced bytes
	// is unknown, and a later successful Sync proves nothing about them.
	Sync() *task.Pending[task.Done]
	// Close closes the file. Operations in progress still complete.
	Close()
}

// DiskDescription describes a disk's file system and write path.
type DiskDescription struct {
	FileSystem string // ext4, xfs, tmpfs, simulated, …
	Backend    string // posix, io_uring, simulated
	// Write names the implementation of WriteSync: "O_DIRECT|O_DSYNC", "pwrite+fdatasync", …
	Write string
	// Durable is false if even a completed WriteSync is lost on power loss (tmpfs, ramfs).
	Durable bool
	// CanSyncAll reports whether the system implements SyncAll, including its error reporting.
	CanSyncAll bool
	// IsCaseInsensitive reports whether names that differ only in case denote one file, as they do by
	// default on macOS. It is known once Lock has completed.
	IsCaseInsensitive bool
	// Boot identifies the current boot of the machine, or is "" if unknown. Unsynced writes remain
	// visible as long as it is unchanged.
	Boot string
	// Location identifies the locked directory, its LocationFile and its device apart from their
	// contents, or is "" if unknown. Its parts are separated by slashes, have no spaces, and are empty
	// if unknown. A copy changes a part, whereas a rename and a rollback of the device change none.
	Location string
}

// LocationFile is the file in a locked directory whose identity is part of DiskDescription.Location.
const LocationFile = "last-location"

// Disk errors, to be tested with errors.Is. Treat any other error as ErrIO.
//
// One rule overrides the descriptions below: if Sync, SyncDir or SyncAll fails with any error, the
// state of everything it should have covered is unknown, and a later success proves nothing. Only
// bytes that are rewritten and then synced are durable.
var (
	// ErrNotExist, ErrExist and ErrLocked concern a path. Nothing has changed, and the disk is
	// healthy.
	ErrNotExist = errors.New("no such file or directory")
	ErrExist    = errors.New("file exists")
	ErrLocked   = errors.New("locked by another process")
	// ErrNoSpace means that the device or a quota is full (ENOSPC, EDQUOT). A directory operation
	// had no effect. A write may be partial and may have grown the file; repeating it is safe, and
	// succeeds once there is space. Existing data can be read, overwritten in place and removed.
	ErrNoSpace = errors.New("no space left on device")
	// ErrReadOnly means that the file system is read-only (EROFS), often after an earlier failure
	// that may have lost unsynced data. The operation had no effect, and retrying helps only after
	// a repair and remount. Open fails too, because files are opened for writing; open files remain
	// readable.
	ErrReadOnly = errors.New("read-only file system")
	// ErrTooManyFiles means that the process or system is out of file descriptors (EMFILE, ENFILE).
	// Open, List, SyncDir and Lock need one, and so may a file that switches between buffered and
	// direct I/O. The operation had no effect, and may succeed once files are closed.
	ErrTooManyFiles = errors.New("too many open files")
	// ErrPermission means that access was denied (EACCES, EPERM). The operation had no effect.
	ErrPermission = errors.New("permission denied")
	// ErrIO means that the device failed. A failed read returned no usable data, and may keep
	// failing until the range is rewritten. A failed write may be partial, in any order. A
	// directory operation may or may not have happened: List shows the visible state, and only
	// SyncDir makes it durable.
	ErrIO = errors.New("input/output error")
)
