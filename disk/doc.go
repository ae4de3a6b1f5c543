// Package disk implements env.Disk on the files of a POSIX system or Windows.
//
// Operations are system calls that run on bounded pools of goroutines. Each completion is posted as
// an input to the event loop that started the operation; a job never touches the loop itself.
// WriteSync has its own pool, and so do the syncs, so that slow reads cannot delay a commit and a
// long flush cannot delay a read.
//
// With Options.Ring, WriteSync and ReadAt use io_uring on Linux whenever the file is open for direct
// I/O and has no dirty pages in the page cache. Otherwise a pool performs the operation, as it does
// a WriteSync that needs fdatasync. A pool also continues any that the ring left incomplete.
//
// A directory lock is released only when none of its owner's writes can still reach the disk. A
// pool's writes end before the process does, but io_uring writes may land later. The ring therefore
// holds the lock file, and Lock waits for the lock of a dead owner.
//
// There are two I/O paths. A transfer with a block-aligned offset and length, to or from memory
// from Buffer, uses O_DIRECT. Every other transfer goes through the page cache, as do all transfers
// on a file system without O_DIRECT. The paths differ only in speed:
//
//	WriteSync              O_DIRECT with O_DSYNC on ext4, XFS and Btrfs, which are known to honor it;
//	                       otherwise a write and fdatasync (F_FULLFSYNC on macOS)
//	WriteAt, whole blocks  O_DIRECT: on completion at the device, possibly in its cache until Sync
//	WriteAt, other         on completion in the page cache, until Sync
//	WriteCached            the page cache, unless a socket may hold those pages (lend_linux.go)
//	ReadAt, whole blocks   O_DIRECT, unless the file has cached writes since the last Sync
//	ReadCached, View       the page cache
//
// No read causes a read-ahead of the kernel (read_ahead_linux.go).
//
// Support for O_DIRECT says nothing about a file system's durability. Describe reports its type.
//
// The two paths may be mixed on one file, although open(2) warns that the kernel keeps the page
// cache and the device coherent only on a best-effort basis. It always succeeds if no page is
// dirtied during a direct write to the same file. Each file therefore admits only one kind of write
// at a time, and flushes its dirty pages before a direct write. If that flush fails, so does the
// write. Every read, on either path, then sees all completed writes. Alternating between the paths
// costs a flush per switch for writes, and nothing for reads.
//
// An idle file holds one descriptor, for the path that it used last. The other is opened on demand.
// If the process is out of descriptors, aligned transfers use the page cache when that is the open
// path. Other transfers fail with ErrTooManyFiles and have no effect.
//
// File ranges that were read may be cached in memory (read.cache.bytes, see view_cache.go).
//
// The package retries only interrupted and short system calls, and guarantees no ordering beyond
// what env.Disk requires.
//
// syscalls_unix.go and the *_windows.go files provide the same primitives. Only Linux has direct I/O
// and memory-mapped views. names_windows.go says where Windows falls short of POSIX.
//
// Store is independent of the above. It is the object store for file:// URLs.
//
// # Defaults
//
// disk.backend=auto uses io_uring if the broker has pollers, and Linux 6.1 or later permits it;
// containers often do not. It saves CPU on small direct reads (BenchmarkDirectRead in net/server),
// and makes no difference for large writes.
//
// read.cache.bytes is 0, because the page cache serves repeated reads.
//
// Partition logs are not preallocated, and have one write in flight. Consecutive writes share a
// block, so waiting batches are merged instead.
package disk
