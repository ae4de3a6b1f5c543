package quorum

import "slices"

// UnawareVoters returns the survivors that belong to a voter set without the given node. They learn of a
// recovery on that node only from another voter of their set.
func (r *Recovery) UnawareVoters(node int32) (ids []int32) {
	for _, s := range r.Survivors {
		if len(s.ownQuorum) > 0 && !slices.Contains(s.ownQuorum, node) {
			ids = append(ids, s.NodeID)
		}
	}
	return ids
}

// RivalQuorum returns survivors that would elect a leader of their own after a recovery on the given
// node, or nil. They are a majority of a voter set without that node, so they never dial it.
func (r *Recovery) RivalQuorum(node int32) []int32 {
	for _, s := range r.Survivors {
		if s.IsSoleVoter && s.NodeID != node {
			return []int32{s.NodeID}
		}
	}
	unaware := r.UnawareVoters(node)
	for _, s := range r.Survivors {
		rivals := slices.DeleteFunc(slices.Clone(s.ownQuorum), func(id int32) bool { return !slices.Contains(unaware, id) })
		if slices.Contains(unaware, s.NodeID) && 2*len(rivals) > len(s.ownQuorum) {
			return rivals
		}
	}
	return nil
}
