package replica

import (
	"runtime"
	"testing"
	"weak"
)

// An idle partition keeps canceled watchers on its list. Each fetch that they retained could hold a
// row for every partition of the broker.
func TestCanceledWatchersRetainNoRequests(t *testing.T) {
	var list watcherList
	var requests []weak.Pointer[[64]byte]
	for range watchersMin {
		request := new([64]byte)
		w := &Watcher{Notify: func() { request[0]++ }}
		list.add(w)
		w.Cancel()
		requests = append(requests, weak.Make(request))
	}
	runtime.GC()
	retained := 0
	for _, request := range requests {
		if request.Value() != nil {
			retained++
		}
	}
	if retained > 0 {
		t.Errorf("requests retained: got %d, want 0", retained)
	}
	runtime.KeepAlive(&list)
}

// A follower's session watches a partition again after each append, also while the high watermark
// stalls.
func TestNotifiedWatchersDoNotAccumulate(t *testing.T) {
	var p Partition
	for range 1000 {
		p.WatchAppends(&Watcher{Notify: func() {}})
		p.appendWatchers.wake()
	}
	if got := len(p.visibilityWatchers.list); got > watchersMin {
		t.Errorf("watchers on the list: got %d, want at most %d", got, watchersMin)
	}
}

func TestWatcherThatRegistersAgainIsNotPruned(t *testing.T) {
	var list watcherList
	notifications := 0
	w := &Watcher{Notify: func() { notifications++ }}
	for _, others := range []int{0, watchersMin} {
		list.add(w)
		for range others {
			list.add(&Watcher{Notify: func() {}})
		}
		list.wake()
	}
	if notifications != 2 {
		t.Errorf("notifications: got %d, want 2", notifications)
	}
}
