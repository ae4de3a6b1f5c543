package disk

import (
	"fmt"
	"sync"
	"sync/atomic"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/task"
)

// Options configures a Disk.
type Options struct {
	// Dir is the data directory, whose file system the disk probes and describes. "" means the
	// current directory. DirMode determines the permissions of whatever is created in it.
	Dir string
	// Workers limits concurrent operations; 0 means 16. WriteSync has a separate pool of the same
	// size, and so do file and directory syncs.
	Workers int
	// Buffered disables direct I/O.
	Buffered bool
	// NoSync skips all syncs, and implies Buffered. A power loss may then corrupt the directory.
	NoSync bool
	// CacheBytes limits the cache of file ranges returned by View; 0 disables it. It has no effect
	// on Windows.
	CacheBytes int64
	// IdleBufferBytes, if it is between 0 and 64 MiB, limits the free buffers that are kept for reuse,
	// and disables huge pages. That saves memory at the cost of page faults.
	IdleBufferBytes int64
	// Poller, if not nil, serves io_uring. Otherwise a thread of the disk does.
	Poller Poller
	// Deliver, if not nil, replaces post for the worker pools. It may run steps of the loop.
	Deliver func(task.Input)
	// Ring makes WriteSync and ReadAt use io_uring. If the system lacks io_uring or the directory does
	// not support direct I/O, the disk logs that and uses its worker pool.
	Ring bool
	// TryRing is Ring without the log line, and only on Linux 6.1 or later.
	TryRing bool
	// Log receives the log lines. It may be nil.
	Log event.Logger
}

// Poller is a thread that waits for io_uring together with other descriptors, and runs steps of the
// loop. It must call poll no more once the disk stops.
type Poller interface {
	// Watch makes the poller call poll after Wake, and while the descriptor is readable.
	Watch(descriptor int, poll func()) error
	Wake()
	// Queue delivers an input from within poll.
	Queue(in task.Input)
}

// Disk implements env.Disk with system calls.
type Disk struct {
	loop         *task.Loop
	post         func(task.Input) // for the worker pools
	work         workerPool       // all other operations
	commits      workerPool       // WriteSync and WriteCached
	syncs        workerPool       // Sync, SyncDir and SyncAll
	buffers      bufferAllocator
	mappings     mappings
	viewCache    viewCache
	viewCounts   viewCounts
	freeRequests freeList[request]
	freeReads    freeList[readRequest]
	ring         *ring           // nil without io_uring
	blocking     blockingThreads // nil without io_uring
	direct       directIO
	noSync       bool
	description  env.DiskDescription
	permissions  permissions
	fileSystems  fileSystems
	stopping     chan struct{} // closed by Stop

	isCaseInsensitive atomic.Bool  // set by Lock
	location          atomic.Value // a string; set by the first Lock

	mutex sync.Mutex
	locks []int // descriptors of lock files, open until Stop or process exit
}

// idleWorkers is how many goroutines each pool keeps if they run steps of the loop.
const idleWorkers = 4

// New returns a disk whose operations complete on the event loop. post may be called from any
// goroutine, and must deliver the input to a later step of the loop.
func New(loop *task.Loop, post func(task.Input), options Options) *Disk {
	if options.Dir == "" {
		options.Dir = "."
	}
	if options.Workers == 0 {
		options.Workers = 16
	}
	d := &Disk{loop: loop, post: post, noSync: options.NoSync, stopping: make(chan struct{})}
	maxIdle := 0
	if options.Deliver != nil {
		d.post, maxIdle = options.Deliver, idleWorkers
	}
	for _, p := range []*workerPool{&d.work, &d.commits, &d.syncs} {
		p.init(options.Workers, maxIdle)
	}
	d.permissions = permissionsFor(options.Dir)
	d.mappings.init()
	if options.IdleBufferBytes < maxFreeBytes {
		d.buffers.idleLimit = int(options.IdleBufferBytes)
	}
	if hasCurrentFileTimes { // the cache recognizes a modified file by its times
		d.viewCache = newViewCache(options.CacheBytes)
	}
	d.description, d.direct = describe(options.Dir, options.Buffered || options.NoSync)
	if options.NoSync {
		d.description.Write = "pwrite"
	}
	if options.Ring || options.TryRing && isRingMature() {
		if err := d.openRing(options.Poller, post); err != nil && options.Ring {
			event.BrokerIOUringUnavailable.Logf(options.Log, "not using io_uring: %v", err)
		}
	}
	return d
}

// openRing enables io_uring, or returns the reason why it is unavailable.
func (d *Disk) openRing(poller Poller, post func(task.Input)) (err error) {
	if !d.direct.isSupported {
		return fmt.Errorf("the data directory is on %s, which does not support direct I/O", d.description.FileSystem)
	}
	blocking := startBlockingThreads(d.work.limit + d.syncs.limit)
	if d.ring, err = newRing(poller, post); err != nil {
		close(blocking)
		return err
	}
	d.blocking = blocking
	d.description.Backend = "io_uring"
	return nil
}

// Stop waits for the operations in progress and releases locks and memory. No operation may start
// afterward.
func (d *Disk) Stop() {
	close(d.stopping)
	if d.ring != nil {
		d.ring.stop()
	}
	d.work.stop()
	d.commits.stop()
	d.syncs.stop()
	d.viewCache.close()
	d.work.stop() // regions evicted from the cache are unmapped by this pool
	if d.blocking != nil {
		close(d.blocking)
	}
	d.mutex.Lock()
	defer d.mutex.Unlock()
	for _, descriptor := range d.locks {
		unlock(descriptor)
	}
	d.locks = nil
	d.fileSystems.close()
	d.buffers.unmap()
}

// operation is a call in progress. It is first a job of a worker pool and then an input of the
// event loop.
type operation[T any] struct {
	result task.Pending[T]
	post   func(task.Input)
	call   func() (T, error)
	value  T
	err    error
}

func (o *operation[T]) run() {
	o.value, o.err = o.call()
	o.call = nil
	o.post(o)
}

// Happen completes the operation on the loop.
func (o *operation[T]) Happen() { o.result.Complete(o.value, o.err) }

// start runs the call on a worker pool.
func start[T any](d *Disk, p *workerPool, call func() (T, error)) *task.Pending[T] {
	o := &operation[T]{post: d.post, call: call}
	o.result.Begin(d.loop, nil)
	p.submit(o)
	return &o.result
}

// Open opens the file at path.
func (d *Disk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	return start(d, &d.work, func() (env.File, error) {
		f, err := d.open(path, mode)
		if err != nil {
			return nil, wrapError("open", path, err)
		}
		d.refreshLocation(path)
		return f, nil
	})
}

// List returns the names in a directory.
func (d *Disk) List(dir string) *task.Pending[[]string] {
	return start(d, &d.work, func() ([]string, error) {
		entries, err := readDir(orCurrentDir(dir))
		if err != nil {
			return nil, wrapError("list", dir, err)
		}
		names := make([]string, len(entries))
		for i, e := range entries {
			names[i] = e.Name()
		}
		return names, nil
	})
}

// MkdirAll creates the directory and its parents.
func (d *Disk) MkdirAll(dir string) *task.Pending[task.Done] {
	o := d.newRequest("create directory", (*request).mkdir)
	o.path = orCurrentDir(dir)
	return o.start(&d.work)
}

// Rename renames a file or directory.
func (d *Disk) Rename(from, to string) *task.Pending[task.Done] {
	o := d.newRequest("rename", (*request).rename)
	o.path, o.newPath = from, to
	return o.start(&d.work)
}

// Link gives a file a second name, or renames it if the file system has no hard links.
func (d *Disk) Link(from, to string) *task.Pending[task.Done] {
	o := d.newRequest("link", (*request).link)
	o.path, o.newPath = from, to
	return o.start(&d.work)
}

// Remove removes a file or an empty directory.
func (d *Disk) Remove(path string) *task.Pending[task.Done] {
	o := d.newRequest("remove", (*request).remove)
	o.path = path
	return o.start(&d.work)
}

// SyncDir makes creations, renames and removals in the directory durable.
func (d *Disk) SyncDir(dir string) *task.Pending[task.Done] {
	o := d.newRequest("sync directory", (*request).syncDir)
	o.path = orCurrentDir(dir)
	return o.start(&d.syncs)
}

// SyncDir makes creations, renames and removals in a directory durable, for programs without a Disk.
// os.File.Sync cannot do that on Windows.
func SyncDir(dir string) error { return wrapError("sync directory", dir, syncDir(dir)) }

// NativePath returns the form of a path in which package os reaches every file that a Disk can
// create. It differs from the path only on Windows, where names such as "aux.events-0" are special.
func NativePath(path string) string { return nativePath(path) }

// Lock locks the file at path, or .lock if path is a directory, until Stop or process exit.
func (d *Disk) Lock(path string) *task.Pending[task.Done] {
	o := d.newRequest("lock", (*request).lock)
	o.path = path
	return o.start(&d.work)
}

// Buffer returns block-aligned, uninitialized memory outside the Go heap.
func (d *Disk) Buffer(size int) []byte { return d.buffers.allocate(size) }

// FreeBuffer frees memory from Buffer.
func (d *Disk) FreeBuffer(p []byte) { d.buffers.release(p) }

// Describe returns the properties of the disk's file system.
func (d *Disk) Describe() env.DiskDescription {
	description := d.description
	description.IsCaseInsensitive = d.isCaseInsensitive.Load()
	description.Location, _ = d.location.Load().(string)
	return description
}

// orCurrentDir maps the empty path to the current directory.
func orCurrentDir(dir string) string {
	if dir == "" {
		return "."
	}
	return dir
}
