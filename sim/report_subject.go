package sim

import (
	"slices"

	"barnabas/sim/page"
)

// quotingInvariants are those whose detail quotes a broker's own audit, panic, error or log line.
var quotingInvariants = []string{"StateFits", "KeptForNobody", "Panic", "BrokerFailed", "FalseCorruption"}

// subjectOf returns the subject that a check has marked. Brokers cannot mark their texts, so those are
// searched for the exact names of the plan's groups and of the broker's partitions, but for no number.
func (s *simulation) subjectOf(invariant, detail string) Subject {
	about := s.subjects.Of(detail)
	if about.Node == 0 || !slices.Contains(quotingInvariants, invariant) {
		return about
	}
	for _, group := range s.Plan.Groups() {
		if page.Mentions(detail, "group "+group) {
			about.Group = group
		}
	}
	for p := range s.Broker(about.Node).Replicas {
		if about.Partition == "" && page.Mentions(detail, p.Log.Name) {
			about.Partition = p.Log.Name
		}
	}
	return about
}
