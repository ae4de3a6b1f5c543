package api

import "barnabas/core/ordered"

// batchGate limits the operations that hold a stored batch in memory, because one request can start
// one for each of thousands of partitions (rule A8). The lines that wait for it take turns.
type batchGate struct {
	slicer *timeSlicer
	free   int
	lines  ordered.Queue[*gateLine] // those with waiters
}

// gateLine holds the waiting operations of one requester.
type gateLine struct{ waiting ordered.Queue[func()] }

// enter calls run when the operation is admitted, which may be at once. The operation must call
// leave, and may do so repeatedly. It must not wait for the object store until then.
func (g *batchGate) enter(line *gateLine, run func(leave func())) {
	hasLeft := false
	leave := func() {
		if !hasLeft {
			hasLeft = true
			g.admitNext()
		}
	}
	if g.free > 0 {
		g.free--
		run(leave)
		return
	}
	if line.waiting.Len() == 0 {
		g.lines.Push(line)
	}
	line.waiting.Push(func() { run(leave) })
}

func (g *batchGate) admitNext() {
	if g.lines.Len() == 0 {
		g.free++
		return
	}
	line := g.lines.Pop()
	g.slicer.enqueue(line.waiting.Pop())
	if line.waiting.Len() > 0 {
		g.lines.Push(line)
	}
}
