package check

import (
	"cmp"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
)

// A leader needs its reason to shrink the ISR when it sends the request, however late that commits.
// Any other removal is the controller's own decision, and needs a fault of the removed replica.

// requestedRemoval is the latest justified request to remove a follower from the ISR.
type requestedRemoval struct {
	partitionEpoch int32
	reason         excuse.Blocker
}

// onRequest records which of the removals in an AlterPartition request are justified.
func (c *ISRChanges) onRequest(key view.LogKey, request *protocol.AlterPartitionRequestPartitionData) {
	p := c.env.Partition(key)
	if p == nil || p.PartitionEpoch != request.PartitionEpoch { // the controller must reject it
		return
	}
	for _, id := range p.ISR {
		if slices.ContainsFunc(request.NewIsrWithEpochs, func(b protocol.BrokerState) bool { return b.BrokerId == id }) {
			continue
		}
		c.env.poll()
		if reason := c.excuseForRequest(p, id); reason.Blocks() {
			c.removals[followerKey{key, id}] = requestedRemoval{p.PartitionEpoch, reason}
		}
	}
}

// excuseForRequest returns why the leader may request the removal of a follower now.
func (c *ISRChanges) excuseForRequest(p *metadata.Partition, id int32) excuse.Blocker {
	blocker := c.env.Model.Replication(c.env.modelOf(p), id)
	if !blocker.Blocks() && !c.hasKeptUp(p, id) {
		blocker.Cause = excuse.Recovery
	}
	return blocker
}

// excuseForRemoval returns why the next change of the partition may remove a replica from the ISR.
func (c *ISRChanges) excuseForRemoval(p excuse.PartitionState, id int32) excuse.Blocker {
	blocker := c.env.Model.Membership(p, id)
	if requested := c.removals[followerKey{p.Key, id}]; requested.partitionEpoch == p.Epoch {
		return cmp.Or(requested.reason, blocker)
	}
	return blocker
}

// mustStay reports whether it would be a violation if either the controller or a running leader
// decided now to remove the follower.
func (c *ISRChanges) mustStay(p *metadata.Partition, id int32) bool {
	mayRequest := c.env.LeaderReplica(p) != nil || c.env.ZombieOf(p.Leader) != nil
	if mayRequest && c.excuseForRequest(p, id).Blocks() {
		return false
	}
	return !c.excuseForRemoval(c.env.modelOf(p), id).Blocks()
}

// requestObserver passes a broker's AlterPartition requests to ISRChanges.
type requestObserver struct{ changes *ISRChanges }

func (requestObserver) Observe(*replica.Partition) {}

func (requestObserver) Responded(*replica.Partition, protocol.Error) {}

func (o requestObserver) Requested(p *replica.Partition, request *protocol.AlterPartitionRequestPartitionData) {
	o.changes.onRequest(view.KeyOfLog(p.Log), request)
}

// modelObserver also passes all steps of the broker's replicas to the replication model.
type modelObserver struct {
	replicaObserver
	requests requestObserver
}

func (o modelObserver) Requested(p *replica.Partition, request *protocol.AlterPartitionRequestPartitionData) {
	o.requests.Requested(p, request)
	o.replicaObserver.Requested(p, request)
}

// ObserverOf returns the observer of the broker's replicas.
func (c *Checkers) ObserverOf(b *view.Broker) replica.Observer {
	requests := requestObserver{c.ISRChanges}
	if c.Replication == nil {
		return requests
	}
	return modelObserver{replicaObserver{c.Replication, b}, requests}
}
