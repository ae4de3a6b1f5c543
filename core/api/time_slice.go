package api

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// timeSlicer keeps requests with very many partitions from blocking the event loop (rule T2). Such
// a request does a bounded amount of work and then waits for its next slice. Each step runs one
// slice in total, so steps stay short however many large requests there are, and other requests are
// served in between.
//
// A sliced request may observe different partitions at different times, as two separate requests
// would.
type timeSlicer struct {
	env     env.Env
	waiting ordered.Queue[func()]
	used    int // partitions processed in the current slice
	budget  int // partitions per slice; each takes one or two microseconds
}

// enqueue runs f in its own slice, in a later step.
func (q *timeSlicer) enqueue(f func()) {
	q.waiting.Push(f)
	if q.waiting.Len() == 1 {
		q.schedule()
	}
}

// enqueueDelayed is enqueue after injectedSliceDelay. The simulator uses it to vary the
// interleaving.
func (q *timeSlicer) enqueueDelayed(f func()) {
	q.env.Loop.At(q.env.Loop.Now().Add(injectedSliceDelay), func() { q.enqueue(f) })
}

// start runs a task that begins in its own slice.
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

// injectedSliceDelay is the pause that the simulator may inject between two partitions.
const injectedSliceDelay = 3 * time.Millisecond

// charge counts processed partitions, and waits for the next slice if the budget is used up. t is
// nil for a small request, which never waits.
func (q *timeSlicer) charge(t *task.Task, rows int) {
	if t == nil {
		return
	}
	if q.env.Probe.Chance(simhook.BuggifyYieldInRequest) {
		t.Sleep(q.env.Loop.Now().Add(injectedSliceDelay))
	}
	if q.used += rows; q.used >= q.budget {
		slice := task.NewPending[task.Done](q.env.Loop)
		q.enqueue(func() { slice.Complete(task.Done{}, nil) })
		_, _ = slice.Wait(t)
	}
}

// needsSlicing reports whether the request covers too many partitions for one step.
func (h *Handlers) needsSlicing(r *wire.Request) bool {
	rows := r.Facts.Named
	switch m := r.Message.(type) {
	case *protocol.ProduceRequest:
		return false // produceOp slices itself, because it must be able to suspend anyway
	case *protocol.FetchRequest:
		rows += h.fetchSessions.dirtyCount(m.SessionId)
	case *protocol.MetadataRequest:
		rows += h.countMetadataPartitions(r, m)
	case *protocol.DescribeLogDirsRequest:
		if asksForHealth(m) {
			return true // the blocked states cover the partitions of the whole cluster
		}
		rows += h.replicas.Len()
	case *protocol.ListOffsetsRequest:
		if asksForScan(m) {
			return true // it may wait for the disk
		}
	case *protocol.DescribeClusterRequest:
		if m.IncludesClients {
			return true
		}
		if m.Backup != nil {
			return m.Backup.ExportsMetadata || len(m.Backup.Logs) > h.slicer.budget
		}
	case *protocol.ListConfigResourcesRequest:
		rows += h.image().Topics.Len()
	case *protocol.DescribeConfigsRequest:
		rows *= configResourceCost
	}
	return rows > h.slicer.budget || h.env.Probe.Chance(simhook.BuggifyYieldInRequest)
}
