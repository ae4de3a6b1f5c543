package api

// shareScan is one pass of a share fetch over the partitions of its session. A step reads one
// window of at most KnobPartitionsPerStep partitions (rule T2). Each window is watched from the
// step that read it, so no wake-up is lost while the later windows are read.
type shareScan struct {
	rotation   int  // the session's rotation when the scan began
	window     int  // windows of partitions read so far without a response
	isFinal    bool // began at or after the deadline, so it ends with a response
	isStale    bool // a window of partitions that was already read has changed
	isYielding bool // continues in a later step
}

func (f *shareFetchOp) windowCount() int {
	size := f.handlers.slicer.budget
	return max(1, (len(f.session.partitions)+size-1)/size)
}

func (f *shareFetchOp) isLastWindow() bool { return f.scan.window+1 >= f.windowCount() }

// window returns the partitions to read in this step, and by how many to rotate them. Successive
// fetches start at successive windows, and every partition eventually comes first in its window.
func (f *shareFetchOp) window() (partitions []*shareSessionPartition, rotation int) {
	slice, count, size := f.scan.rotation+f.scan.window, f.windowCount(), f.handlers.slicer.budget
	partitions = f.session.partitions[slice%count*size:]
	return partitions[:min(size, len(partitions))], slice / count
}

// finishWindow continues the scan after a window of partitions that had too little for a response.
func (f *shareFetchOp) finishWindow() {
	partitions, _ := f.window()
	f.watch(partitions)
	if !f.isLastWindow() {
		f.scan.window++
		f.yield()
		return
	}
	f.scan.window = 0
	f.scanCount++
	if f.scan.isStale || f.handlers.env.Loop.Now() >= f.deadline {
		f.unpark()
		f.yield()
		return
	}
	f.park()
}

// yield continues the fetch in a later step.
func (f *shareFetchOp) yield() {
	f.scan.isYielding = true
	f.handlers.slicer.enqueue(func() {
		f.scan.isYielding = false
		f.tryComplete()
	})
}
