package scenario

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
)

// RecoveryTimeout is how long a cluster may take to recover from a fault.
const RecoveryTimeout = 20 * time.Second

// Calm waits until every node is serving and has all metadata, and every replica is in sync.
func (r *Run) Calm() { r.Within(RecoveryTimeout, func() string { return r.PendingWork(true) }) }

// Settle waits until the cluster has failed over from the nodes that are not serving: those are
// fenced and lead no partition.
func (r *Run) Settle() { r.Within(RecoveryTimeout, func() string { return r.PendingWork(false) }) }

// AwaitMetadata waits until all serving nodes have the metadata that is committed now.
func (r *Run) AwaitMetadata() {
	end := r.Image().End
	r.Within(RecoveryTimeout, func() string {
		for _, id := range r.Nodes() {
			if r.IsServing(id) && r.Process(id).Image().End < end {
				return fmt.Sprintf("node %d does not have metadata up to %d", id, end)
			}
		}
		return ""
	})
}

// Kill kills a node's process. With durability=fsync, its machine also loses power half of the
// time.
func (r *Run) Kill(id int32) {
	r.Crash(id, r.OneIn(2) && r.Setting("durability") == "fsync")
	r.closeConns(id)
}

// Stop shuts a node down cleanly and waits for it to exit.
func (r *Run) Stop(id int32) {
	r.BeginStop(id)
	r.Within(RecoveryTimeout, func() string {
		if r.Process(id) != nil {
			return fmt.Sprintf("node %d has not stopped", id)
		}
		return ""
	})
	r.closeConns(id)
}

// End kills or stops a node, at random.
func (r *Run) End(id int32) {
	if r.OneIn(3) {
		r.Stop(id)
	} else {
		r.Kill(id)
	}
}

// Start starts the nodes and waits until they are ready, which requires a majority of the voters.
func (r *Run) Start(ids ...int32) {
	for _, id := range ids {
		r.BeginStart(id)
	}
	r.Within(RecoveryTimeout, func() string {
		for _, id := range ids {
			if !r.IsServing(id) {
				return fmt.Sprintf("node %d is not ready", id)
			}
		}
		return ""
	})
}

// Restart ends the nodes' processes, starts new ones, and waits as Calm does. All other nodes must
// be serving.
func (r *Run) Restart(ids ...int32) {
	for _, id := range ids {
		if len(ids) > 1 { // the last nodes would have no controller for a controlled shutdown
			r.Kill(id)
		} else {
			r.End(id)
		}
	}
	r.Start(ids...)
	r.Calm()
}

// DiscardState discards a node's in-memory state, and waits as Calm does. Usually it restarts the node.
// Sometimes it restarts all nodes, or pauses the node until the others have taken over. That takes
// 3 s, so shorter sessions expire. All nodes must be serving.
func (r *Run) DiscardState(id int32) {
	switch n := len(r.Nodes()); {
	case n > 1 && r.OneIn(6):
		r.Restart(r.Nodes()...)
	case n >= 3 && r.OneIn(5) && r.hasQuorumWithout(id):
		r.Freeze(id)
		r.Settle()
		r.Thaw(id)
		r.closeConns(id)
		r.Calm()
	default:
		r.Restart(id)
	}
}

// hasQuorumWithout reports whether the other nodes can elect a controller.
func (r *Run) hasQuorumWithout(id int32) bool {
	return r.Controller() != id || r.Process(id).Quorum().VoterCount() >= 3
}

// Serving returns the brokers that are serving.
func (r *Run) Serving() []int32 {
	return slices.DeleteFunc(r.Brokers(), func(id int32) bool { return !r.IsServing(id) })
}

// Partition returns the committed metadata of a partition, or nil.
func (r *Run) Partition(topic string, index int32) *metadata.Partition {
	if t := r.Image().Topics.At(topic); t != nil {
		return t.Partitions.At(index)
	}
	return nil
}

// Leader returns the broker that leads a partition, or -1.
func (r *Run) Leader(topic string, index int32) int32 {
	if p := r.Partition(topic, index); p != nil {
		return p.Leader
	}
	return metadata.NoLeader
}
