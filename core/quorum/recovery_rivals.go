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

// RivalQuorum returns all survivors that would elect another leader after a recovery on the given
// node, or nil. Each is in a surviving majority of a voter set without that node, so it never dials it.
func (r *Recovery) RivalQuorum(node int32) (rivals []int32) {
	unaware := r.UnawareVoters(node)
	for _, s := range r.Survivors {
		voters := slices.DeleteFunc(slices.Clone(s.ownQuorum), func(id int32) bool { return !slices.Contains(unaware, id) })
		switch {
		case s.IsSoleVoter && s.NodeID != node:
			rivals = append(rivals, s.NodeID)
		case slices.Contains(unaware, s.NodeID) && 2*len(voters) > len(s.ownQuorum):
			rivals = append(rivals, voters...)
		}
	}
	slices.Sort(rivals)
	return slices.Compact(rivals)
}
