package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"barnabas/linearizability"
	"barnabas/sim/internal/rng"
)

// Porcupine judges some windows of the histories of some seeds, beside the fast checker, which judges all of every seed.
const (
	porcupineOneIn   = 8 // seeds
	porcupineWindows = 4 // of each partition
	porcupineTimeout = 20 * time.Second
)

// checkHistory judges what clients saw. Nothing happens in the world any more, so the digest is what it would be without.
func (s *simulation) checkHistory() {
	s.checkRacingAdmins()
	s.checkTransactions()
	h := s.witness.History()
	report, err := linearizability.Check(h)
	if err == nil && s.kernel.Random.OneIn(porcupineOneIn, rng.StreamPorcupine, s.plan.Seed) {
		report, err = linearizability.Examine(h, linearizability.Windows{Most: porcupineWindows, Patience: porcupineTimeout})
	}
	if err != nil {
		panic(err) // the witness recorded nonsense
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

// Two administrators make, alter and delete the same topic at once. Which answers are possible follows from all of them together, which is
// what package linearizability judges.

// racingAdminsCheckTimeout is how long Porcupine may take for one history, of some dozens of requests.
const racingAdminsCheckTimeout = 20 * time.Second

// checkRacingAdmins judges what all of them were told.
func (s *simulation) checkRacingAdmins() {
	if len(s.racingAdminHistory) == 0 || s.hasCorruption() {
		return
	}
	slices.SortStableFunc(s.racingAdminHistory, func(a, b linearizability.TopicRequest) int { return cmp.Compare(a.Return, b.Return) })
	switch linearizability.JudgeTopic(s.racingAdminHistory, racingAdminsCheckTimeout) {
	case linearizability.Linearizable:
	case linearizability.Illegal:
		s.reportViolation(linearizability.NotLinearizable.String(), "no order of their requests explains what two administrators were told of a topic, the last of which does not fit:"+
			linearizability.DescribeTopicHistory(s.racingAdminHistory, racingAdminsCheckTimeout))
	case linearizability.Undecided:
		s.reportViolation(linearizability.LinearizabilityUnknown.String(), "requests of administrators about one topic")
	}
}

// checkTransactions judges what clients saw of them.
func (s *simulation) checkTransactions() {
	if s.transactions == nil || s.hasCorruption() {
		return
	}
	for _, f := range linearizability.JudgeTransactions(&s.transactions.state.History) {
		s.reportViolation(f.Anomaly.String(), f.Detail)
	}
}
