package clustertest

import (
	"slices"
	"strings"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/sim/internal/report/traffic"
)

// pauseAndEvict stands for a pause that outlasts the session timeout. The process resumes as a
// zombie, with records of partitions that another instance now owns. Unlike after PauseAndReplace,
// no successor has taken its transactional ID, so only its group or its store can fence it.
const pauseAndEvict = "PauseAndEvict"

const (
	// newOwnerLead is the time for the new owner to process the zombie's records first.
	newOwnerLead = time.Second

	// maxNewOwnerWait ends the pause if the new owner fetches nothing after its assignment. It may
	// rightly wait for a lock that the paused process holds.
	maxNewOwnerWait = 5 * time.Second

	// zombieLead is the time for the zombie to process its records before a heartbeat tells it of its
	// eviction. Its client would otherwise often discard them first, and the service would pass by luck.
	zombieLead = time.Second
)

func (i *Instance) pauseAndEvict() {
	i.pause()
	i.countFault("Evict")
	i.evict()
}

// awaitTakeover resumes the process once another instance has its partitions. Without a takeover,
// the fault counts as one that had no effect.
func (w *watchedFault) awaitTakeover() {
	c, zombie := w.cluster, w.process.host
	pausedAt, held := c.elapsed(), c.history.heldPartitions(&zombie.history)
	var owners []*clientHost
	w.onCall = func(h *clientHost, call *traffic.Call) {
		// An assignment that precedes the eviction may still leave the partitions with the process.
		if h.instance == zombie.instance || zombie.history.evictedAt < pausedAt {
			return
		}
		if assignsPartitions(call.Message) {
			owners = append(owners, h)
			w.endWithin(maxNewOwnerWait)
		}
		awaitsTransaction := slices.Contains(call.Subject.Errors, protocol.ErrUnstableOffsetCommit.Name())
		if slices.Contains(owners, h) && (awaitsTransaction || c.history.hasFetchedAny(&h.history, held)) {
			w.endWithin(newOwnerLead)
		}
	}
	w.onEnd = func() {
		if len(owners) == 0 || zombie.isKilled() {
			c.nemesis.unmatched = append(c.nemesis.unmatched, w.Fault)
			c.logEvent(w.lane(), "end of "+w.Action+", which has left no zombie")
		}
		zombie.heartbeatsHeldUntil = c.elapsed() + zombieLead
		zombie.instance.resume()
	}
}

// heldHeartbeat returns the delay of a request that is a zombie's heartbeat, or nil.
func (c *Cluster) heldHeartbeat(h *clientHost, request string) *api.Fault {
	if h.heartbeatsHeldUntil <= c.elapsed() || !strings.HasSuffix(request, "Heartbeat") {
		return nil
	}
	return &api.Fault{Delay: h.heartbeatsHeldUntil - c.elapsed()}
}

func assignsPartitions(message protocol.Message) bool {
	switch m := message.(type) {
	case *protocol.SyncGroupResponse:
		return m.ErrorCode == protocol.ErrNone
	case *protocol.ConsumerGroupHeartbeatResponse:
		return m.Assignment != nil
	case *protocol.StreamsGroupHeartbeatResponse:
		return len(m.ActiveTasks) > 0
	}
	return false
}

// hasFetchedAny reports whether the last records of any of the partitions went to a process.
func (h *history) hasFetchedAny(p *processHistory, partitions map[partitionID]int64) bool {
	for id := range partitions {
		if fetches := h.fetches[id]; fetches[len(fetches)-1].process == p {
			return true
		}
	}
	return false
}
