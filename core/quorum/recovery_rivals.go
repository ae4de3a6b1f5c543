package quorum

import "slices"

// RivalQuorum returns survivors that would elect a leader of their own after a recovery on the given
// node, or nil. They are a majority of a voter set without that node, so they never dial it.
func (r *Recovery) RivalQuorum(node int32) []int32 {
	var unaware []int32
	for _, s := range r.Survivors {
		if s.IsSoleVoter && s.NodeID != node {
			return []int32{s.NodeID}
		}
		if len(s.ownQuorum) > 0 && !slices.Contains(s.ownQuorum, node) {
			unaware = append(unaware, s.NodeID)
		}
	}
	for _, s := range r.Survivors {
		rivals := slices.DeleteFunc(slices.Clone(s.ownQuorum), func(id int32) bool { return !slices.Contains(unaware, id) })
		if slices.Contains(unaware, s.NodeID) && 2*len(rivals) > len(s.ownQuorum) {
			return rivals
		}
	}
	return nil
}
