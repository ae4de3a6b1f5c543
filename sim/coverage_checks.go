package sim

import (
	"maps"
	"slices"
	"strings"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/witness"
)

// countHistoryChecks counts the checks of the history that do not cover every run.
func (s *simulation) countHistoryChecks() {
	if s.transactions != nil {
		s.causes.Count(linearizability.TornTransaction.String(), !s.hasCorruption())
	}
	if len(s.racingAdminHistory) > 0 {
		s.causes.Count(linearizability.NotLinearizable.String()+"/topic", !s.hasCorruption())
	}
	s.countRegisterChecks()
}

// countRegisterChecks counts the checks that need metadata offsets, which only topics have.
func (s *simulation) countRegisterChecks() {
	var changes, unplacedChanges, reads int
	operations := s.witness.History().Operations
	for i := range operations {
		switch o := &operations[i]; {
		case o.Register == nil || !strings.HasPrefix(o.Register.Key, witness.TopicKeyPrefix):
		case o.Kind == linearizability.Get:
			reads++
		case o.Register.Metadata >= 0:
			changes++
		default:
			unplacedChanges++
		}
	}
	if changes+unplacedChanges > 0 {
		s.causes.Count(linearizability.RegisterOrder.String(), changes > 1)
		s.causes.Count(linearizability.RegisterState.String(), unplacedChanges == 0)
		s.causes.Count(linearizability.RegisterRead.String(), reads > 0)
		s.causes.Count(linearizability.RegisterStale.String(), reads > 1)
	}
}

// checkCounts returns the counts of the run's checks.
func (s *simulation) checkCounts() (all []CheckCount) {
	s.countHistoryChecks()
	for name, c := range s.causes.Counts {
		if invariant, _, _ := strings.Cut(name, "/"); s.isExemptByVariant(invariant) {
			continue
		}
		count := CheckCount{Check: name, Evaluated: c.Evaluated, Enforced: c.Enforced, Applicable: true}
		for _, cause := range slices.Sorted(maps.Keys(c.Excused)) {
			count.Excused, count.ByCause = count.Excused+c.Excused[cause], append(count.ByCause, CauseCount{cause, c.Excused[cause]})
		}
		if count.Excused > 0 && count.Class() != Progress && count.Class() != Suspicion {
			panic("an excuse was granted to " + name + ", which is not a progress or suspicion check")
		}
		all = append(all, count)
	}
	return all
}

// Class returns the class of the check's invariant.
func (c *CheckCount) Class() Class {
	invariant, _, _ := strings.Cut(c.Check, "/")
	return ClassOf(invariant)
}

// countResponseChecks counts the checks that apply to the response to a request. Errors are rare,
// so only the responses without one show whether a check is active.
func (s *simulation) countResponseChecks(address string, request protocol.Message, sentAt task.Instant) {
	b, key := s.brokerAt(address), request.APIKey()
	if key == protocol.KeyProduce || key == protocol.KeyFetch {
		s.causes.Examine(excuse.StorageError, true, sentAt, b.id)
		if s.cluster != nil {
			s.causes.Examine(excuse.LeaderError, true, sentAt, b.id)
		}
		return
	}
	s.causes.Examine(excuse.RequestTimeout, !s.hasCorruption() && s.allPartitionsHealthySince(sentAt), sentAt, b.id)
	switch row := s.apiTable.Of(request); {
	case key == protocol.KeyFindCoordinator:
		s.causes.Examine(excuse.BrokerError, true, sentAt, b.id)
	case row == nil:
	case row.DecidedBy == api.ByController:
		check, since := s.controllerCheck(sentAt)
		s.causes.Examine(check, true, since, b.id)
	case row.DecidedBy == api.ByCoordinator:
		if group := groupIDOf(request); group != "" {
			since, _, isCoordinator := s.coordinatorSince(b, offsetsTopic, group)
			s.causes.Examine(excuse.CoordinatorError, isCoordinator && since <= sentAt, sentAt, b.id)
		}
	}
}
