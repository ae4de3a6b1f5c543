package disk

import (
	"fmt"
	"os"
	"sync"

	"barnabas/core/env"
	"barnabas/core/task"
)

// Options are what a disk can be told.
type Options struct {
	// Dir is where the files will be; the disk describes and probes its file system. "" is the current folder. If it is not there,
	// it and all in it are made for their owner alone.
	Dir string
	// Workers bounds the operations that run at once; 0 means 16. WriteSyncs have as many of their own, and so have syncs
	// of files and folders.
	Workers int
	// Buffered turns direct writes off.
	Buffered bool
	// CacheBytes bounds the memory for parts of files that were shown and may be asked for again; 0: none.
	CacheBytes int64
	// Ring has WriteSync go through io_uring. Where the system gives none, or the folder takes no direct writes, Say is told, and
	// the disk does without.
	Ring bool
	Say  func(line string)
}

// Disk is env.Disk on system calls.
type Disk struct {
	loop         *task.Loop
	post         func(task.Input)
	work         workerPool // everything but
	commits      workerPool // WriteSync, and
	syncs        workerPool // Sync and SyncDir
	buffers      bufferAllocator
	mappings     mappings
	viewCache    viewCache
	viewCounts   viewCounts
	freeRequests freeList[request]
	freeReads    freeList[readRequest]
	ring         *ring // nil: there is none
	direct       bool
	description  env.DiskDescription
	permissions  permissions
	stopping     chan struct{} // closed by Stop

	mutex sync.Mutex
	locks []int // descriptors, open until the process ends or the disk is stopped
}

// New returns a disk whose operations complete on the loop: post is called from any goroutine and hands the input
// to a later step of it.
func New(loop *task.Loop, post func(task.Input), options Options) *Disk {
	if options.Dir == "" {
		options.Dir = "."
	}
	if options.Workers == 0 {
		options.Workers = 16
	}
	d := &Disk{loop: loop, post: post, stopping: make(chan struct{})}
	for _, p := range []*workerPool{&d.work, &d.commits, &d.syncs} {
		p.init(options.Workers)
	}
	d.permissions = permissionsFor(options.Dir)
	d.mappings.init()
	d.viewCache = newViewCache(options.CacheBytes)
	d.description, d.direct = describe(options.Dir, options.Buffered)
	if options.Ring {
		if err := d.openRing(); err != nil && options.Say != nil {
			options.Say(fmt.Sprintf("the disk does without io_uring: %v", err))
		}
	}
	return d
}

// openRing has the disk write through io_uring. Errors: why it can't.
func (d *Disk) openRing() (err error) {
	if !d.direct {
		return fmt.Errorf("the data folder is on %s, which takes no direct writes", d.description.FileSystem)
	}
	if d.ring, err = newRing(d); err != nil {
		return err
	}
	d.description.Backend = "io_uring"
	return nil
}

// Stop waits for the operations in progress and gives up locks and memory. Requires: no operation starts any more.
func (d *Disk) Stop() {
	close(d.stopping)
	if d.ring != nil {
		d.ring.stop()
	}
	d.work.wait()
	d.commits.wait()
	d.syncs.wait()
	d.viewCache.close()
	d.work.wait() // what the cache gave up is unmapped there
	d.mutex.Lock()
	defer d.mutex.Unlock()
	for _, descriptor := range d.locks {
		unlock(descriptor)
	}
	d.locks = nil
	d.buffers.unmap()
}

// operation is one request on its way: a job of the pool, then an input of the loop.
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

// start has a pool make the call.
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
		return f, nil
	})
}

// List returns the names in a folder.
func (d *Disk) List(dir string) *task.Pending[[]string] {
	return start(d, &d.work, func() ([]string, error) {
		entries, err := os.ReadDir(orCurrentDir(dir))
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

// MakeFolder makes the folder and its parents.
func (d *Disk) MakeFolder(dir string) *task.Pending[task.Done] {
	o := d.newRequest("make folder", (*request).mkdir)
	o.path = orCurrentDir(dir)
	return o.start(&d.work)
}

// Rename gives a file or folder another name.
func (d *Disk) Rename(from, to string) *task.Pending[task.Done] {
	o := d.newRequest("rename", (*request).rename)
	o.path, o.newPath = from, to
	return o.start(&d.work)
}

// Remove removes a file or an empty folder.
func (d *Disk) Remove(path string) *task.Pending[task.Done] {
	o := d.newRequest("remove", (*request).remove)
	o.path = path
	return o.start(&d.work)
}

// SyncDir makes creations, renames and removals in the folder durable.
func (d *Disk) SyncDir(dir string) *task.Pending[task.Done] {
	o := d.newRequest("sync folder", (*request).syncDir)
	o.path = orCurrentDir(dir)
	return o.start(&d.syncs)
}

// Lock takes the lock file at path, or .lock in the folder at path, until the process ends or the disk is stopped.
func (d *Disk) Lock(path string) *task.Pending[task.Done] {
	o := d.newRequest("lock", (*request).lock)
	o.path = path
	return o.start(&d.work)
}

// Buffer returns zeroed memory that the garbage collector does not know.
func (d *Disk) Buffer(size int) []byte { return d.buffers.allocate(size) }

// FreeBuffer takes it back.
func (d *Disk) FreeBuffer(p []byte) { d.buffers.release(p) }

// Describe says what the disk is made of.
func (d *Disk) Describe() env.DiskDescription { return d.description }

// orCurrentDir makes the empty path the current folder.
func orCurrentDir(dir string) string {
	if dir == "" {
		return "."
	}
	return dir
}
