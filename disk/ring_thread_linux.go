package disk

import (
	"fmt"
	"runtime"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"barnabas/core/task"
)

// ringThread is the Poller of a disk that was given none.
type ringThread struct {
	post       func(task.Input)
	wakeFD     int // an eventfd
	isWoken    atomic.Bool
	isStopping atomic.Bool
	done       chan struct{}
}

// Watch starts the thread.
func (t *ringThread) Watch(descriptor int, poll func()) (err error) {
	if t.wakeFD, err = unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK); err != nil {
		return fmt.Errorf("eventfd: %w", err)
	}
	t.done = make(chan struct{})
	go t.run(descriptor, poll)
	return nil
}

func (t *ringThread) run(descriptor int, poll func()) {
	defer close(t.done)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	events := []unix.PollFd{{Fd: int32(t.wakeFD), Events: unix.POLLIN}, {Fd: int32(descriptor), Events: unix.POLLIN}}
	var count [8]byte
	for !t.isStopping.Load() {
		poll()
		if _, err := unix.Poll(events, -1); err == nil && events[0].Revents != 0 {
			_, _ = unix.Read(t.wakeFD, count[:])
			t.isWoken.Store(false)
		}
	}
}

// Wake makes the thread poll the ring.
func (t *ringThread) Wake() {
	if !t.isWoken.Swap(true) {
		_, _ = unix.Write(t.wakeFD, []byte{1, 0, 0, 0, 0, 0, 0, 1}) // not zero in either byte order
	}
}

// Queue posts an input.
func (t *ringThread) Queue(in task.Input) { t.post(in) }

func (t *ringThread) stop() {
	t.isStopping.Store(true)
	t.Wake()
	<-t.done
	closeDescriptor(t.wakeFD)
}
