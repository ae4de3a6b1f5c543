package disk

import "runtime"

// blockingThreads run the requests that may block for seconds, such as syncs and removals, if the disk
// has a ring. The kernel completes a ring operation on the thread that submitted it, and Go moves the
// poller between threads. The poller cannot be locked to one, because it resumes coroutines, and
// neither can a pool's workers, because they run steps. So these threads are set aside before the
// first submission.
type blockingThreads chan *request

func startBlockingThreads(count int) blockingThreads {
	requests, locked := make(blockingThreads), make(chan struct{})
	for range count {
		go func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			locked <- struct{}{}
			for o := range requests {
				o.returned <- o.call(o)
			}
		}()
	}
	for range count {
		<-locked
	}
	return requests
}

// call makes the request's system calls on one of the threads, or on the caller's if t is nil.
func (t blockingThreads) call(o *request) error {
	if t == nil {
		return o.call(o)
	}
	if o.returned == nil {
		o.returned = make(chan error, 1)
	}
	t <- o
	return <-o.returned
}
