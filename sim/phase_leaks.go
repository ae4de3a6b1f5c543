package sim

import "time"

// leakTimeout is how long a broker may take to release unneeded resources. It exceeds the timeout
// of requests to the controller. Files whose deletion is delayed for longer by a config are exempt.
const leakTimeout = 45 * time.Second

// checkLeaks kills all clients and checks that the brokers release their resources.
func (s *simulation) checkLeaks() {
	s.causes.Count("KeptForNobody", !s.shouldStop())
	if s.shouldStop() {
		return
	}
	s.machines.KillClients()
	for deadline := s.kernel.Now().Add(leakTimeout); !s.shouldStop(); {
		s.runUntil(s.kernel.Now().Add(100 * time.Millisecond))
		reason := s.checks.Leaks.Find()
		if reason == "" {
			return
		}
		if s.kernel.Now() >= deadline {
			s.reportInternalViolation("KeptForNobody", s.subjects.Sprintf("%v after the last client disconnected: %s",
				leakTimeout, reason))
			return
		}
	}
}
