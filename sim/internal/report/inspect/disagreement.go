package inspect

import (
	"fmt"
	"slices"
)

func disagreements(s *State) []Disagreement {
	all := []Disagreement{}
	add := func(partition, format string, arguments ...any) {
		all = append(all, Disagreement{partition, fmt.Sprintf(format, arguments...)})
	}
	newest := Node{QuorumEpoch: -1}
	for _, n := range s.Nodes {
		if n.QuorumLeader >= 0 && n.QuorumEpoch > newest.QuorumEpoch {
			newest = n
		}
	}
	for _, n := range s.Nodes {
		if n.QuorumLeader >= 0 && n.QuorumLeader != newest.QuorumLeader {
			add("", "the active controller is %d in epoch %d for node %d, but %d in epoch %d for node %d",
				n.QuorumLeader, n.QuorumEpoch, n.ID, newest.QuorumLeader, newest.QuorumEpoch, newest.ID)
		}
	}
	for _, p := range s.Partitions {
		for i, r := range p.Replicas {
			switch {
			case r.LeaderEpoch < 0:
			case r.Leader != p.Leader || r.LeaderEpoch != p.LeaderEpoch:
				add(p.Name, "broker %d believes that %s; the controller has decided that %s",
					r.Broker, formatLeader(r.Leader, r.LeaderEpoch), formatLeader(p.Leader, p.LeaderEpoch))
			case r.Role == roleLeader && !slices.Equal(r.ISR, p.ISR):
				add(p.Name, "the ISR is %s on the leader, but %s on the controller", formatIDs(r.ISR), formatIDs(p.ISR))
			}
			for _, other := range p.Replicas[i+1:] {
				if offset, found := divergence(&r, &other); found {
					add(p.Name, "the logs of brokers %d and %d diverge at offset %d: epoch %d against epoch %d",
						r.Broker, other.Broker, offset, r.epochAt(offset), other.epochAt(offset))
				}
			}
		}
	}
	return all
}

func formatLeader(leader, epoch int32) string {
	if leader < 0 {
		return fmt.Sprintf("epoch %d has no leader", epoch)
	}
	return fmt.Sprintf("broker %d leads in epoch %d", leader, epoch)
}

// divergence returns the first offset at which both replicas have records, but of different epochs.
func divergence(a, b *Replica) (offset int64, found bool) {
	for _, start := range slices.Concat(a.Epochs, b.Epochs) {
		x, y := a.epochAt(start.Offset), b.epochAt(start.Offset)
		if x >= 0 && y >= 0 && x != y && (!found || start.Offset < offset) {
			offset, found = start.Offset, true
		}
	}
	return offset, found
}

// epochAt returns the leader epoch of the replica's record at the offset, or -1.
func (r *Replica) epochAt(offset int64) int32 {
	for _, start := range slices.Backward(r.Epochs) {
		if start.Offset <= offset && r.LogStart <= offset && offset < r.LogEnd {
			return start.Epoch
		}
	}
	return -1
}
