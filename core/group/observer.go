package group

import "barnabas/core/env"

// probeOf returns the host's env.Probe, or nil if it has none.
func probeOf(host Host) env.Probe {
	if h, hasProbe := host.(interface{ Probe() env.Probe }); hasProbe {
		return h.Probe()
	}
	return nil
}

// removalObserver is implemented by the simulator's env.Probe, which checks the reason for each
// removal. The log does not show when a classic group removes a member.
type removalObserver interface {
	// OnMemberRemoved is called before a member is removed, unless another one takes its place.
	OnMemberRemoved(group, member string)
}

func (s *Groups) observeRemoval(g *group, member string) {
	if o, isObserved := probeOf(s.host).(removalObserver); isObserved {
		o.OnMemberRemoved(g.id, member)
	}
}
