package disk

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"barnabas/core/task"
)

// ringSlots limits the operations in flight. Further ones wait for a free slot.
const ringSlots = 64

// maxRingReads leaves slots for commits while reads are slow. Further reads use a worker pool.
const maxRingReads = ringSlots / 2

// maxRingLockFiles limits the lock files that the ring can hold. A broker has one.
const maxRingLockFiles = 8

// ring performs reads and writes through io_uring. Steps queue them, and one Poller submits them
// all in one system call and collects their completions. The kernel completes an operation on the
// thread that submitted it, so long system calls stay off those threads (see blockingThreads).
//
// The kernel tears a ring down after its process has exited, and its writes may land until then.
// The ring therefore also holds the lock files, so that the next process to get the lock after kill
// -9 finds no write still in flight.
type ring struct {
	uring  *uring
	poller Poller
	thread *ringThread  // the poller, if the disk was given none
	reads  atomic.Int32 // queued or in flight

	mutex     sync.Mutex
	incoming  []ringOperation // not yet taken by the poller
	lockFiles int

	// The following fields are owned by the poller.
	waiting   []ringOperation // for a slot
	inFlight  [ringSlots]ringOperation
	freeSlots []uint64
}

// isRingMature reports whether io_uring may be used without being asked for. It was largely rewritten
// during Linux 5.
func isRingMature() bool { return kernelAtLeast(6, 1) }

// newRing starts a ring, on a thread of its own if poller is nil. It fails if the system does not
// provide io_uring.
func newRing(poller Poller, post func(task.Input)) (*ring, error) {
	u, err := newUring(ringSlots, maxRingLockFiles)
	if err != nil {
		return nil, err
	}
	r := &ring{uring: u, poller: poller}
	for slot := range uint64(ringSlots) {
		r.freeSlots = append(r.freeSlots, slot)
	}
	if poller == nil {
		r.thread = &ringThread{post: post}
		r.poller = r.thread
	}
	if err := r.poller.Watch(u.descriptor, r.poll); err != nil {
		u.close()
		return nil, err
	}
	return r, nil
}

// add queues an operation. It does not block.
func (r *ring) add(o ringOperation) {
	r.mutex.Lock()
	r.incoming = append(r.incoming, o)
	r.mutex.Unlock()
	r.poller.Wake()
}

// holdLockFile holds a lock file for as long as the ring may write.
func (r *ring) holdLockFile(descriptor int) error {
	r.mutex.Lock()
	slot := r.lockFiles
	r.lockFiles++
	r.mutex.Unlock()
	if slot >= maxRingLockFiles {
		return fmt.Errorf("io_uring already holds %d locks: %w", maxRingLockFiles, unix.EMFILE)
	}
	return r.uring.registerFile(slot, descriptor)
}

// stop waits for all queued operations to complete and closes the ring.
func (r *ring) stop() {
	if r.thread != nil {
		r.thread.stop()
	}
	for r.poll(); len(r.freeSlots) < ringSlots; r.poll() {
		_, _ = unix.Poll([]unix.PollFd{{Fd: int32(r.uring.descriptor), Events: unix.POLLIN}}, -1)
	}
	r.uring.close()
}

// poll submits the queued operations and delivers the completed ones. It does not wait for the
// disk.
func (r *ring) poll() {
	r.mutex.Lock()
	r.waiting = append(r.waiting, r.incoming...)
	clear(r.incoming)
	r.incoming = r.incoming[:0]
	r.mutex.Unlock()
	for r.reap(); r.fillSlots(); r.reap() {
		r.submit()
	}
}

// fillSlots moves waiting operations to the submission queue, and reports whether there were any.
func (r *ring) fillSlots() bool {
	count := min(len(r.waiting), len(r.freeSlots))
	for _, o := range r.waiting[:count] {
		last := len(r.freeSlots) - 1
		o.entry.slot, r.freeSlots = r.freeSlots[last], r.freeSlots[:last]
		r.inFlight[o.entry.slot] = o
		r.uring.add(o.entry)
	}
	n := copy(r.waiting, r.waiting[count:])
	clear(r.waiting[n:])
	r.waiting = r.waiting[:n]
	return count > 0
}

// submit passes the submission queue to the kernel.
func (r *ring) submit() {
	for r.uring.unsubmitted() > 0 {
		switch err := r.uring.enter(); err {
		case nil, unix.EINTR:
		case unix.EAGAIN, unix.ENOMEM:
			time.Sleep(time.Millisecond) // the system is short of memory
		default:
			// writes in flight still use their buffers, which could never be freed
			panic(fmt.Errorf("io_uring_enter: %w", err))
		}
	}
}

// reap delivers the completed operations.
func (r *ring) reap() {
	for c, ok := r.uring.next(); ok; c, ok = r.uring.next() {
		o := r.inFlight[c.slot]
		r.inFlight[c.slot] = ringOperation{}
		r.freeSlots = append(r.freeSlots, c.slot)
		if o.read != nil {
			r.reads.Add(-1)
		}
		if in := o.complete(int(c.result)); in != nil {
			r.poller.Queue(in)
		}
	}
}
