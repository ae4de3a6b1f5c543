package clustertest

import (
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/report/traffic"
)

// watchedFault is an instance fault that ends when the requests of the instances show that it has
// had its effect. Its For is only an upper bound.
type watchedFault struct {
	Fault
	cluster *Cluster
	process *Process
	endsAt  task.Instant

	onCall func(*clientHost, *traffic.Call) // sees the calls of all instances
	onEnd  func()
}

// isWatched reports whether a fault may end before For.
func (f *Fault) isWatched() bool { return f.Action == pauseAndEvict || f.Action == delayAndKill }

// watchFault starts to watch a fault that has just begun.
func (c *Cluster) watchFault(f Fault, p *Process) {
	w := &watchedFault{Fault: f, cluster: c, process: p, endsAt: task.Never}
	if f.Action == pauseAndEvict {
		w.awaitTakeover()
	} else {
		w.awaitCommit()
	}
	c.nemesis.watched = append(c.nemesis.watched, w)
	w.endWithin(f.For)
}

// endWithin ends the fault after a delay, unless it is to end earlier.
func (w *watchedFault) endWithin(delay time.Duration) {
	c, n := w.cluster, &w.cluster.nemesis
	at := c.world.Kernel.Now().Add(delay)
	if at >= w.endsAt {
		return
	}
	w.endsAt, w.process.instance.triggers.busyUntil = at, at
	c.after(delay, func() {
		if index := slices.Index(n.watched, w); index >= 0 {
			n.watched = slices.Delete(n.watched, index, index+1)
			w.onEnd()
		}
	})
}

// heldPartitions returns the end of the records that a process has fetched, for each partition whose
// last records went to that process and are not committed.
func (h *history) heldPartitions(p *processHistory) map[partitionID]int64 {
	held := make(map[partitionID]int64)
	for id, fetches := range h.fetches {
		last := fetches[len(fetches)-1]
		if last.process == p && !h.isCommitted(id, last.end) {
			held[id] = last.end
		}
	}
	return held
}

// isCommitted reports whether a commit of at least this offset was acknowledged.
func (h *history) isCommitted(id partitionID, offset int64) bool {
	covers := func(commit offsetStep) bool { return commit.end >= offset && commit.outcome == outcomeAcknowledged }
	return slices.ContainsFunc(h.commits[id], covers) || slices.ContainsFunc(h.txnCommits[id], covers)
}
