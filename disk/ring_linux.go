package disk

import (
	"encoding/binary"
	"fmt"
	"runtime"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"barnabas/core/assert"
)

// ringSlots limits the writes in flight. Further writes wait for a free slot.
const ringSlots = 64

// maxRingLockFiles limits the lock files that the ring can hold. A broker has one.
const maxRingLockFiles = 8

// wakeSlot is the slot of the read that waits on the wakeup eventfd.
const wakeSlot = ringSlots

// ring performs writes through io_uring. A goroutine locked to its own thread submits all queued
// writes and waits for completions in one system call. An eventfd wakes it for new writes.
// Completions reach the event loop together, as one input.
//
// The kernel tears a ring down after its process has exited, and its writes may land until then.
// The ring therefore also holds the lock files, so that the next process to get the lock after kill
// -9 finds no write still in flight.
type ring struct {
	disk      *Disk
	uring     *uring
	wakeFD    int           // an eventfd
	wakeCount uint64        // buffer for the eventfd read
	done      chan struct{} // closed when the goroutine exits

	mutex     sync.Mutex
	incoming  []*request // requests that the goroutine has not taken yet
	asleep    bool       // the goroutine is blocked until a wakeup or a completion
	stopping  bool
	lockFiles int

	// The following fields are owned by the goroutine.
	waiting   []*request // requests waiting for a slot
	inFlight  [ringSlots]*request
	freeSlots []uint64
}

// newRing starts a ring. It fails if the system does not provide io_uring.
func newRing(d *Disk) (*ring, error) {
	u, err := newUring(2*ringSlots, maxRingLockFiles)
	if err != nil {
		return nil, err
	}
	wakeFD, err := unix.Eventfd(0, unix.EFD_CLOEXEC)
	if err != nil {
		u.close()
		return nil, fmt.Errorf("eventfd: %w", err)
	}
	r := &ring{disk: d, uring: u, wakeFD: wakeFD, done: make(chan struct{})}
	for slot := range uint64(ringSlots) {
		r.freeSlots = append(r.freeSlots, slot)
	}
	go r.work()
	return r, nil
}

// write queues a durable write of the request's part to the descriptor. It does not block.
func (r *ring) write(o *request, descriptor int) {
	o.descriptor = descriptor
	r.mutex.Lock()
	r.incoming = append(r.incoming, o)
	r.wakeAndUnlock()
}

// wakeAndUnlock wakes the goroutine if it is asleep and unlocks the mutex, which the caller must
// hold.
func (r *ring) wakeAndUnlock() {
	asleep := r.asleep
	r.asleep = false
	r.mutex.Unlock()
	if asleep {
		one := binary.NativeEndian.AppendUint64(nil, 1)
		err := retryOnEINTR(func() error { _, err := unix.Write(r.wakeFD, one); return err })
		assert.That(err == nil, "the io_uring wakeup eventfd is writable")
	}
}

// holdLockFile holds a lock file for as long as the ring may write.
func (r *ring) holdLockFile(descriptor int) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.lockFiles == maxRingLockFiles {
		return fmt.Errorf("io_uring already holds %d locks: %w", maxRingLockFiles, unix.EMFILE)
	}
	r.lockFiles++
	return r.uring.registerFile(r.lockFiles-1, descriptor)
}

// stop waits for all queued writes to complete and closes the ring.
func (r *ring) stop() {
	r.mutex.Lock()
	r.stopping = true
	r.wakeAndUnlock()
	<-r.done
	r.uring.close()
	closeDescriptor(r.wakeFD)
}

// work is the ring's goroutine. It stays on one thread, because the kernel completes an operation
// on the thread that submitted it.
func (r *ring) work() {
	defer close(r.done)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	r.armWakeRead()
	for r.takeIncoming() {
		r.submit()
		switch err := r.uring.enter(); err {
		case nil, unix.EINTR: // the Go runtime signals threads for preemption
		case unix.EAGAIN, unix.EBUSY:
			time.Sleep(time.Millisecond) // the system is short of memory
		default:
			// writes in flight still use their buffers, which could never be freed
			panic(fmt.Errorf("io_uring_enter: %w", err))
		}
		r.reapCompletions()
	}
}

// markAwake suppresses wakeups, because the goroutine is about to check the queue.
func (r *ring) markAwake() {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.asleep = false
}

// armWakeRead submits a read of the wakeup eventfd.
func (r *ring) armWakeRead() {
	r.uring.add(submission{
		operation: opRead, descriptor: int32(r.wakeFD), address: uint64(uintptr(unsafe.Pointer(&r.wakeCount))),
		length: 8, slot: wakeSlot,
	})
}

// takeIncoming takes the queued requests and enables wakeups again. It reports whether the
// goroutine should continue.
func (r *ring) takeIncoming() bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.waiting = append(r.waiting, r.incoming...)
	clear(r.incoming)
	r.incoming = r.incoming[:0]
	r.asleep = true
	return !r.stopping || len(r.waiting) > 0 || len(r.freeSlots) < ringSlots
}

// submit moves waiting requests to the submission queue while there are free slots.
func (r *ring) submit() {
	count := min(len(r.waiting), len(r.freeSlots))
	for _, o := range r.waiting[:count] {
		last := len(r.freeSlots) - 1
		slot := r.freeSlots[last]
		r.freeSlots = r.freeSlots[:last]
		r.inFlight[slot] = o
		p := o.parts[0]
		r.uring.add(submission{
			operation: opWrite, descriptor: int32(o.descriptor), offset: uint64(o.offset),
			address: uint64(uintptr(unsafe.Pointer(&p[0]))), length: uint32(len(p)), rwFlags: unix.RWF_DSYNC, slot: slot,
		})
	}
	n := copy(r.waiting, r.waiting[count:])
	clear(r.waiting[n:])
	r.waiting = r.waiting[:n]
}

// reapCompletions processes the completions and posts them as one input.
func (r *ring) reapCompletions() {
	r.markAwake()
	var first, last *request
	for {
		c, ok := r.uring.next()
		if !ok {
			break
		}
		if c.slot == wakeSlot {
			r.armWakeRead()
			continue
		}
		o := r.inFlight[c.slot]
		r.inFlight[c.slot] = nil
		r.freeSlots = append(r.freeSlots, c.slot)
		if !o.completeRingWrite(int(c.result)) {
			r.disk.commits.submit(o) // the pool's attempt also finds the cause
			continue
		}
		if last == nil {
			first = o
		} else {
			last.next = o
		}
		last = o
	}
	if first != nil {
		r.disk.post(first)
	}
}

// completeRingWrite finishes a ring write and reports whether the request is complete. If the write
// was short or the file rejected direct I/O, a worker pool must repeat it.
func (o *request) completeRingWrite(result int) bool {
	f := o.file
	f.gate.leave(direct)
	f.descriptors.release(direct, f.gate.isDirty())
	if result < 0 {
		switch err := unix.Errno(-result); err {
		case unix.EINTR, unix.EAGAIN, unix.ECANCELED, unix.EINVAL, unix.EOPNOTSUPP:
			return false
		default:
			o.err = wrapError(o.op, o.subject(), err)
		}
	} else if result < len(o.parts[0]) {
		return false
	}
	f.release()
	return true
}
