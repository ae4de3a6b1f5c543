package api

// shareScan is one pass of a share fetch over the partitions of its session. A step reads one window
// of at most LimitTurn partitions (rule T2). Each window is watched from the step that read it, so
// no wake-up is lost while the later windows are read.
type shareScan struct {
	turn       int  // the session's turn when the scan began
	window     int  // windows read so far without a response
	isFinal    bool // began at or after the deadline, so it ends with a response
	isStale    bool // a window that was already read has changed
	isYielding bool // continues in a later step
}

func (f *shareFetch) windowCount() int {
	size := f.handlers.turns.most
	return max(1, (len(f.session.places)+size-1)/size)
}

func (f *shareFetch) isLastWindow() bool { return f.scan.window+1 >= f.windowCount() }

// window returns the partitions to read in this step, and by how many to rotate them. Successive
// fetches start at successive windows, and every partition eventually comes first in its window.
func (f *shareFetch) window() (places []*sharePlace, rotation int) {
	turn, count, size := f.scan.turn+f.scan.window, f.windowCount(), f.handlers.turns.most
	places = f.session.places[turn%count*size:]
	return places[:min(size, len(places))], turn / count
}

// finishWindow continues after a window that had too little for a response.
func (f *shareFetch) finishWindow() {
	places, _ := f.window()
	f.watch(places)
	switch {
	case !f.isLastWindow():
		f.scan.window++
		f.yield()
	case f.scan.isStale || f.handlers.env.Loop.Now() >= f.deadline:
		f.scan.window = 0
		f.unpark()
		f.yield()
	default:
		f.scan.window = 0
		f.park()
	}
}

// yield continues the fetch in a later step.
func (f *shareFetch) yield() {
	f.scan.isYielding = true
	f.handlers.turns.next(func() {
		f.scan.isYielding = false
		f.look()
	})
}
