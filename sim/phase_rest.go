package sim

import (
	"time"

	"barnabas/sim/internal/checks/check"
)

// A cluster can serve every client and still be left in a worse state than the manual describes. So a
// run without faults and clients waits until the cluster is at rest, whatever its configs are.

// restPollInterval is the shortest time between two checks of the cluster.
const restPollInterval = 250 * time.Millisecond

// checkRestingState runs the idle cluster until check.Rest finds nothing.
func (s *simulation) checkRestingState() {
	isEnforced := s.mayRunWithoutExcuse() && !s.variant.givesUp("UnsettledAtRest")
	if s.causes.Count("UnsettledAtRest", isEnforced); !isEnforced {
		return
	}
	for began := s.Now(); !s.shouldStop(); {
		waited := s.Now().Sub(began)
		unsettled, leftover := firstPending(s.pendingStart, s.pendingReplication, s.checks.Rest.Find), ""
		if unsettled == "" {
			leftover = s.checks.Rest.FindFile()
		}
		switch {
		case unsettled == "" && leftover == "":
			s.checks.Sizes.Check()
			s.probe("came-to-rest")
			return
		case waited < check.RestTimeout:
			s.runUntil(s.Now().Add(max(restPollInterval, waited/8)))
		case unsettled != "":
			s.reportInternalViolation("UnsettledAtRest", s.subjects.Sprintf("%s, after %v without faults or clients",
				unsettled, check.RestTimeout))
			return
		default:
			s.reportInternalViolation("GarbageRetained", s.subjects.Sprintf("%s, after %v without faults or clients",
				leftover, check.RestTimeout))
			return
		}
	}
}
