package disk

import (
	"fmt"
	"runtime"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Constants from linux/io_uring.h.
const (
	setupClamp = 1 << 4

	offsetQueues      = 0
	offsetSubmissions = 0x10000000

	flagAsync = 1 << 4

	registerFiles       = 2
	registerFilesUpdate = 6
	registerProbe       = 8
	registerMaxWorkers  = 19

	opRead  = 22
	opWrite = 23

	featureSingleMap = 1
	featureNoDrop    = 2
)

// uringParams is struct io_uring_params.
type uringParams struct {
	submissions, completions, flags, _, _, features, _ uint32

	_  [3]uint32
	sq struct {
		head, tail, mask, entries, flags, dropped, array, _ uint32

		_ uint64
	}
	cq struct {
		head, tail, mask, entries, overflow, completions, flags, _ uint32

		_ uint64
	}
}

// submission is struct io_uring_sqe, as reads and writes use it.
type submission struct {
	operation, flags uint8
	priority         uint16
	descriptor       int32
	offset, address  uint64
	length, rwFlags  uint32
	slot             uint64 // user_data, returned in the completion
	_                [3]uint64
}

// completion is struct io_uring_cqe.
type completion struct {
	slot   uint64
	result int32 // byte count, or a negated errno
	flags  uint32
}

// uring is a kernel io_uring instance: two queues in shared memory. All methods except registerFile
// must be called from a single goroutine.
type uring struct {
	descriptor  int
	queues      []byte
	entries     []byte
	submissions []submission
	completions []completion

	sqHead, sqTail *uint32 // the kernel consumes submissions from head to tail
	cqHead, cqTail *uint32 // this process consumes completions from head to tail
}

// newUring returns a ring with the given number of entries and room for registered files. It fails
// if the kernel lacks io_uring or a required feature.
func newUring(slots uint32, files int) (*uring, error) {
	p := uringParams{flags: setupClamp}
	descriptor, _, number := unix.Syscall(unix.SYS_IO_URING_SETUP, uintptr(slots), uintptr(unsafe.Pointer(&p)), 0)
	if number != 0 {
		return nil, fmt.Errorf("io_uring_setup: %w", number)
	}
	u := &uring{descriptor: int(descriptor)}
	err := u.init(&p, files)
	if err != nil {
		u.close()
		return nil, err
	}
	return u, nil
}

func (u *uring) init(p *uringParams, files int) (err error) {
	if p.features&featureSingleMap == 0 || p.features&featureNoDrop == 0 || !u.supports(opRead, opWrite) {
		return fmt.Errorf("this kernel's io_uring is too old: %w", unix.ENOSYS)
	}
	size := max(p.sq.array+4*p.submissions, p.cq.completions+p.completions*uint32(unsafe.Sizeof(completion{})))
	if u.queues, err = u.mmap(offsetQueues, int(size)); err != nil {
		return err
	}
	if u.entries, err = u.mmap(offsetSubmissions, int(p.submissions)*int(unsafe.Sizeof(submission{}))); err != nil {
		return err
	}
	word := func(at uint32) *uint32 { return (*uint32)(unsafe.Pointer(&u.queues[at])) }
	u.sqHead, u.sqTail = word(p.sq.head), word(p.sq.tail)
	u.cqHead, u.cqTail = word(p.cq.head), word(p.cq.tail)
	u.submissions = unsafe.Slice((*submission)(unsafe.Pointer(&u.entries[0])), p.submissions)
	u.completions = unsafe.Slice((*completion)(unsafe.Pointer(&u.queues[p.cq.completions])), p.completions)
	order := unsafe.Slice(word(p.sq.array), p.submissions)
	for i := range order {
		order[i] = uint32(i) // the queue refers to entries by index; use the identity mapping
	}
	if err := u.enter(); err != nil { // a seccomp filter may deny only this call
		return fmt.Errorf("io_uring_enter: %w", err)
	}
	// A write that extends a file blocks a kernel thread, and by default there are only four per core.
	workers := [2]uint32{p.submissions / 2, 0}
	_ = u.register(registerMaxWorkers, unsafe.Pointer(&workers), len(workers)) // needs Linux 5.15
	none := make([]int32, files)
	for i := range none {
		none[i] = -1
	}
	return u.register(registerFiles, unsafe.Pointer(&none[0]), len(none))
}

func (u *uring) mmap(offset int64, size int) ([]byte, error) {
	p, err := unix.Mmap(u.descriptor, offset, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_POPULATE)
	if err != nil {
		return nil, fmt.Errorf("map the io_uring queues: %w", err)
	}
	return p, nil
}

// supports reports whether the kernel supports all of the operations.
func (u *uring) supports(operations ...uint8) bool {
	var probe struct {
		_, length uint8
		_         [14]byte
		found     [64]struct {
			_, _  uint8
			flags uint16
			_     uint32
		}
	}
	if u.register(registerProbe, unsafe.Pointer(&probe), len(probe.found)) != nil {
		return false
	}
	for _, o := range operations {
		if o >= probe.length || probe.found[o].flags&1 == 0 {
			return false
		}
	}
	return true
}

func (u *uring) register(what uintptr, p unsafe.Pointer, count int) error {
	_, _, number := unix.Syscall6(unix.SYS_IO_URING_REGISTER, uintptr(u.descriptor), what, uintptr(p), uintptr(count), 0, 0)
	if number != 0 {
		return fmt.Errorf("io_uring_register: %w", number)
	}
	return nil
}

// registerFile makes the ring hold a file open until the kernel tears the ring down, which is after
// all writes have completed.
func (u *uring) registerFile(at, descriptor int) error {
	number := new(int32)
	*number = int32(descriptor)
	var inPlace runtime.Pinner // the kernel accesses it by address
	inPlace.Pin(number)
	defer inPlace.Unpin()
	update := struct {
		offset, _   uint32
		descriptors uint64
	}{offset: uint32(at), descriptors: uint64(uintptr(unsafe.Pointer(number)))}
	return u.register(registerFilesUpdate, unsafe.Pointer(&update), 1)
}

// add adds an operation to the submission queue, which must not be full.
func (u *uring) add(s submission) {
	tail := *u.sqTail
	u.submissions[tail&uint32(len(u.submissions)-1)] = s
	atomic.StoreUint32(u.sqTail, tail+1)
}

// unsubmitted returns the number of operations that the kernel has not taken yet.
func (u *uring) unsubmitted() uint32 { return *u.sqTail - atomic.LoadUint32(u.sqHead) }

// enter submits the queued operations, without waiting for them.
func (u *uring) enter() error {
	_, _, number := unix.Syscall6(unix.SYS_IO_URING_ENTER, uintptr(u.descriptor), uintptr(u.unsubmitted()), 0, 0, 0, 0)
	if number != 0 {
		return number
	}
	return nil
}

// next returns the next completion, if there is one.
func (u *uring) next() (c completion, ok bool) {
	head := *u.cqHead
	if head == atomic.LoadUint32(u.cqTail) {
		return c, false
	}
	c = u.completions[head&uint32(len(u.completions)-1)]
	atomic.StoreUint32(u.cqHead, head+1)
	return c, true
}

func (u *uring) close() {
	for _, p := range [][]byte{u.queues, u.entries} {
		if p != nil {
			_ = unix.Munmap(p)
		}
	}
	closeDescriptor(u.descriptor)
}
