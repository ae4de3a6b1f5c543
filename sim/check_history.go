package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"barnabas/linearizability"
	"barnabas/sim/internal/rng"
)

// The fast checker covers the whole history of every seed. Porcupine cross-checks a few windows of
// the history for some seeds.
const (
	porcupineOneIn   = 8 // seeds
	porcupineWindows = 4 // per partition
	porcupineTimeout = 20 * time.Second
)

// checkHistory checks the history of client operations. It runs no more events, so it does not
// affect the digest.
func (s *simulation) checkHistory() {
	s.checkRacingAdmins()
	s.checkTransactions()
	h := s.witness.History()
	report, err := linearizability.Check(h)
	if err == nil && s.kernel.Random.OneIn(porcupineOneIn, rng.StreamPorcupine, s.plan.Seed) {
		report, err = linearizability.Examine(h, linearizability.Windows{Most: porcupineWindows, Patience: porcupineTimeout})
	}
	if err != nil {
		panic(err) // the witness recorded an invalid history
	}
	for i := range report.Findings {
		f := &report.Findings[i]
		name := f.Anomaly.String()
		s.reportViolation(name, strings.TrimPrefix(h.Describe(f), name+": "))
	}
	if s.options.KeepHistory || !report.Clean() {
		s.result.History, s.result.Findings = h, report.Findings
	}
}

// racingAdminsCheckTimeout is how long Porcupine may take for a history of a few dozen requests.
const racingAdminsCheckTimeout = 20 * time.Second

// checkRacingAdmins checks the history of two admin clients that create, alter and delete the same
// topic concurrently. Only the combined history determines which responses are valid, so it is
// checked for linearizability.
func (s *simulation) checkRacingAdmins() {
	if len(s.racingAdminHistory) == 0 || s.hasCorruption() {
		return
	}
	slices.SortStableFunc(s.racingAdminHistory, func(a, b linearizability.TopicRequest) int { return cmp.Compare(a.Return, b.Return) })
	switch linearizability.JudgeTopic(s.racingAdminHistory, racingAdminsCheckTimeout) {
	case linearizability.Linearizable:
	case linearizability.Illegal:
		s.reportViolation(linearizability.NotLinearizable.String(), "concurrent admin requests on one topic are not linearizable; no order explains the last of these responses:"+
			linearizability.DescribeTopicHistory(s.racingAdminHistory, racingAdminsCheckTimeout))
	case linearizability.Undecided:
		s.reportViolation(linearizability.LinearizabilityUnknown.String(), "concurrent admin requests on one topic")
	}
}

// checkTransactions checks the history of the transactional workload.
func (s *simulation) checkTransactions() {
	if s.transactions == nil || s.hasCorruption() {
		return
	}
	for _, f := range linearizability.JudgeTransactions(&s.transactions.state.History) {
		s.reportViolation(f.Anomaly.String(), f.Detail)
	}
}
