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

// ringSlots is how many writes are under way at once; more wait for one to end.
const ringSlots = 64

// maxRingLockFiles is how many lock files the ring can hold. A broker has one.
const maxRingLockFiles = 8

// wakeSlot is the place of the read that waits for the bell.
const wakeSlot = ringSlots

// ring writes through io_uring: a goroutine with a thread of its own hands the kernel all that was asked for, and waits, in one
// call. A bell wakes it when there is more. What has ended reaches the loop as one input.
//
// The kernel takes a ring apart after its process is gone, and until then its writes may still land. So the ring holds the lock
// files too: who gets the lock after kill -9 finds a disk that nothing changes any more.
type ring struct {
	disk      *Disk
	uring     *uring
	wakeFD    int           // an eventfd
	wakeCount uint64        // where the kernel puts what it reads from the bell
	done      chan struct{} // closed when the goroutine has

	mutex     sync.Mutex
	incoming  []*request // that the goroutine has not seen
	asleep    bool       // the goroutine looks at nothing before the bell rings or a write ends
	stopping  bool
	lockFiles int

	// The goroutine's own:
	waiting   []*request // for a place
	inFlight  [ringSlots]*request
	freeSlots []uint64 // places
}

// newRing returns a ring that runs. Errors: the system gives none.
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

// write has the kernel write the deed's part to the descriptor, durably. It does not block.
func (r *ring) write(o *request, descriptor int) {
	o.descriptor = descriptor
	r.mutex.Lock()
	r.incoming = append(r.incoming, o)
	r.wakeAndUnlock()
}

// wakeAndUnlock wakes the goroutine if it sleeps, and gives up the mutex, which the caller holds.
func (r *ring) wakeAndUnlock() {
	asleep := r.asleep
	r.asleep = false
	r.mutex.Unlock()
	if asleep {
		one := binary.NativeEndian.AppendUint64(nil, 1)
		err := retryOnEINTR(func() error { _, err := unix.Write(r.wakeFD, one); return err })
		assert.That(err == nil, "the bell of io_uring rings")
	}
}

// holdLockFile holds a lock file for as long as the ring may write.
func (r *ring) holdLockFile(descriptor int) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.lockFiles == maxRingLockFiles {
		return fmt.Errorf("io_uring holds %d locks already: %w", maxRingLockFiles, unix.EMFILE)
	}
	r.lockFiles++
	return r.uring.registerFile(r.lockFiles-1, descriptor)
}

// stop waits until all that was asked for has ended, and gives the ring up.
func (r *ring) stop() {
	r.mutex.Lock()
	r.stopping = true
	r.wakeAndUnlock()
	<-r.done
	r.uring.close()
	closeDescriptor(r.wakeFD)
}

// work is the goroutine. It keeps its thread: the kernel completes what a thread submitted in that thread.
func (r *ring) work() {
	defer close(r.done)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	r.armWakeRead()
	for r.takeIncoming() {
		r.submit()
		switch err := r.uring.enter(); err {
		case nil, unix.EINTR: // the runtime interrupts threads now and then
		case unix.EAGAIN, unix.EBUSY:
			time.Sleep(time.Millisecond) // the system is short of memory
		default:
			panic(fmt.Errorf("io_uring_enter: %w", err)) // what is under way reads from memory that nobody could give up any more
		}
		r.reapCompletions()
	}
}

// markAwake has the bell keep quiet: the goroutine is about to look.
func (r *ring) markAwake() {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.asleep = false
}

// armWakeRead has the kernel wait for the bell.
func (r *ring) armWakeRead() {
	r.uring.add(submission{
		operation: opRead, descriptor: int32(r.wakeFD), address: uint64(uintptr(unsafe.Pointer(&r.wakeCount))),
		length: 8, slot: wakeSlot,
	})
}

// takeIncoming looks what was asked for. From then on the bell has to ring. It says whether to go on.
func (r *ring) takeIncoming() bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.waiting = append(r.waiting, r.incoming...)
	clear(r.incoming)
	r.incoming = r.incoming[:0]
	r.asleep = true
	return !r.stopping || len(r.waiting) > 0 || len(r.freeSlots) < ringSlots
}

// submit puts into the queue what there are places for.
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

// reapCompletions deals with what has ended, and posts it as one input.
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
			r.disk.commits.submit(o) // which also learns why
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

// completeRingWrite ends a write that went through the ring. It says whether that settles the deed: a pool does a write again that was cut
// short, and one that the file does not take like this.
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
