package disaster

import (
	"strconv"
	"time"

	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
)

// maxReadinessDelay is how long a host waits for the transactions of an earlier history (rule S56).
const maxReadinessDelay = 10 * time.Second

// firstProducerID returns the lowest producer ID of the history that the node knows.
func (n *node) firstProducerID() int64 {
	value, _ := n.process.Image().BrokerSetting(view.FactsBroker, "recovery.first.producer.id")
	first, _ := strconv.ParseInt(value, 10, 64)
	return first
}

// awaitReadiness does what a host does before it reports readiness. No transaction of an earlier
// history may then hold back a last stable offset, unless the wait has timed out.
func (n *node) awaitReadiness(t *task.Task) {
	type transaction struct {
		replica *replica.Partition
		first   record.Offset
	}
	var old []transaction
	replicas, began := n.process.Replicas(), t.Loop().Now()
	for p := range replicas.All {
		for producer, first := range p.Log.OpenTransactions {
			if producer < n.firstProducerID() {
				old = append(old, transaction{p, first})
			}
		}
	}
	n.process.AwaitOldTransactions(t)
	if len(old) == 0 || n.isStopping || n.failure != nil || t.Loop().Now().Sub(began) >= maxReadinessDelay {
		return
	}
	for _, x := range old {
		p := x.replica
		if replicas.Find(p.Log.TopicID, p.ID) == p && x.first < p.Log.End() && p.LastStableOffset() <= x.first {
			n.disaster.reportOldHistoryf("node %d is ready, but the old transaction at offset %d of %s has not ended (rule S56)",
				n.id, x.first, p.Log.Name)
		}
	}
}
