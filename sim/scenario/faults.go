package scenario

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
)

// Patience is how long a cluster may take to get over a fault.
const Patience = 20 * time.Second

// Calm waits until every node serves and knows all metadata, and every replica is in sync.
func (r *Run) Calm() { r.Within(Patience, func() string { return r.Unrest(true) }) }

// Settle waits until the serving nodes go on without the others: these are fenced, and lead nothing.
func (r *Run) Settle() { r.Within(Patience, func() string { return r.Unrest(false) }) }

// Agree waits until all serving nodes know what is committed of the metadata now.
func (r *Run) Agree() {
	end := r.Image().End
	r.Within(Patience, func() string {
		for _, id := range r.Nodes() {
			if r.IsServing(id) && r.Process(id).Image().End < end {
				return fmt.Sprintf("node %d does not know the metadata up to %d", id, end)
			}
		}
		return ""
	})
}

// Kill ends a node's process at once. With durability=fsync its machine loses its power, too, in half of the cases.
func (r *Run) Kill(id int32) {
	r.Crash(id, r.OneIn(2) && r.Setting("durability") == "fsync")
	r.closeConns(id)
}

// Stop stops a node's process as an operator does.
func (r *Run) Stop(id int32) {
	r.BeginStop(id)
	r.Within(Patience, func() string {
		if r.Process(id) != nil {
			return fmt.Sprintf("node %d does not stop", id)
		}
		return ""
	})
	r.closeConns(id)
}

// End kills a node's process, or stops it.
func (r *Run) End(id int32) {
	if r.OneIn(3) {
		r.Stop(id)
	} else {
		r.Kill(id)
	}
}

// Start starts processes of these nodes, and waits until they are ready. That takes a majority of the voters.
func (r *Run) Start(ids ...int32) {
	for _, id := range ids {
		r.BeginStart(id)
	}
	r.Within(Patience, func() string {
		for _, id := range ids {
			if !r.IsServing(id) {
				return fmt.Sprintf("node %d is not ready", id)
			}
		}
		return ""
	})
}

// Restart ends the processes of these nodes, starts new ones, and waits until the cluster is calm. Requires: all other nodes serve.
func (r *Run) Restart(ids ...int32) {
	for _, id := range ids {
		if len(ids) > 1 { // the last ones would find no controller that lets them stop
			r.Kill(id)
		} else {
			r.End(id)
		}
	}
	r.Start(ids...)
	r.Calm()
}

// Shake has the cluster lose what one node has in memory alone, and waits until it is calm. Mostly the node is started anew, at times all nodes are,
// or the node stands still until others have taken its place. That takes 3 s, so sessions that are shorter end. Requires: all nodes serve.
func (r *Run) Shake(id int32) {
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

// hasQuorumWithout says whether the other nodes can elect a controller.
func (r *Run) hasQuorumWithout(id int32) bool {
	return r.Controller() != id || r.Process(id).Quorum().VoterCount() >= 3
}

// Serving returns the brokers that serve.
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
