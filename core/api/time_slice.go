package api

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// timeSlicer are those of requests about very many partitions (rule T2). Such a request does a share of its work and waits for its
// next turn. A step has one turn, whoever's, so it stays short however many of them there are, and everybody else is served
// between two of them.
//
// What a request finds out of one partition and of another is as of two moments, as if it had been two requests.
type timeSlicer struct {
	env     env.Env
	waiting ordered.Queue[func()]
	used    int // handled in this turn
	budget  int // how many partitions a step handles of requests that name more than that: each takes one or two microseconds
}

// enqueue has f called when it is its turn, in a later step.
func (q *timeSlicer) enqueue(f func()) {
	q.waiting.Push(f)
	if q.waiting.Len() == 1 {
		q.schedule()
	}
}

// enqueueDelayed is next after a while, in which others go on: for the simulator.
func (q *timeSlicer) enqueueDelayed(f func()) {
	q.env.Loop.At(q.env.Loop.Now().Add(injectedSliceDelay), func() { q.enqueue(f) })
}

// start has the story told in turns.
func (q *timeSlicer) start(run func(t *task.Task)) {
	q.enqueue(func() { q.env.Loop.Go("answer a large request", run) })
}

func (q *timeSlicer) schedule() {
	q.env.Loop.At(q.env.Loop.Now()+1, func() {
		q.used = 0
		q.waiting.First()()
		q.waiting.Pop()
		if q.waiting.Len() > 0 {
			q.schedule()
		}
	})
}

// injectedSliceDelay is how long the simulator lets other things happen between two partitions.
const injectedSliceDelay = 3 * time.Millisecond

// charge counts partitions that were. It may wait for the next turn then, unless there is no task: the request is small.
func (q *timeSlicer) charge(t *task.Task, rows int) {
	if t == nil {
		return
	}
	if q.env.Probe.Chance(env.BuggifyYieldInRequest) {
		t.Sleep(q.env.Loop.Now().Add(injectedSliceDelay))
	}
	if q.used += rows; q.used >= q.budget {
		slice := task.NewPending[task.Done](q.env.Loop)
		q.enqueue(func() { slice.Complete(task.Done{}, nil) })
		_, _ = slice.Wait(t)
	}
}

// needsSlicing says whether the request is about so many partitions that one step should not handle them all.
func (h *Handlers) needsSlicing(r *wire.Request) bool {
	rows := r.Facts.Named
	switch m := r.Message.(type) {
	case *protocol.ProduceRequest:
		return false // it does so by itself, since it may have to wait anyway
	case *protocol.FetchRequest:
		rows += h.fetchSessions.dirtyCount(m.SessionId)
	case *protocol.MetadataRequest:
		rows += h.countMetadataPartitions(r, m)
	case *protocol.DescribeLogDirsRequest:
		rows += h.replicas.Len()
	case *protocol.ListConfigResourcesRequest:
		rows += h.image().Topics.Len()
	case *protocol.DescribeConfigsRequest:
		rows *= configResourceCost
	}
	return rows > h.slicer.budget || h.env.Probe.Chance(env.BuggifyYieldInRequest)
}
