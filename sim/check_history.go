package sim

import (
	"cmp"
	"slices"
	"strings"

	"barnabas/linearizability"
)

// checkHistory checks the history of client operations. It runs no more events, so it does not
// affect the digest. Porcupine checks all of it, on a budget of steps and not of time.
func (s *simulation) checkHistory() {
	s.checkRacingAdmins()
	s.checkTransactions()
	h := s.witness.History()
	if s.replication != nil {
		h.Replication = s.replication.events
	}
	report, err := linearizability.Examine(h, linearizability.Windows{})
	if err != nil {
		panic(err) // the witness recorded an invalid history
	}
	s.result.Checked = report.Checked
	s.result.Unknown += uint64(report.Counts[linearizability.LinearizabilityUnknown])
	for i := range report.Findings {
		f := &report.Findings[i]
		if f.Anomaly == linearizability.LinearizabilityUnknown {
			continue
		}
		name := f.Anomaly.String()
		s.reportViolation(name, strings.TrimPrefix(h.Describe(f), name+": "))
	}
	if s.options.KeepHistory || !report.Clean() {
		s.result.History, s.result.Findings = h, report.Findings
		s.addWorkloadHistories(h)
	}
}

// checkRacingAdmins checks the history of two admin clients that create, alter and delete the same
// topic concurrently. Only the combined history determines which responses are valid, so it is
// checked for linearizability.
func (s *simulation) checkRacingAdmins() {
	if len(s.racingAdminHistory) == 0 || s.hasCorruption() {
		return
	}
	slices.SortStableFunc(s.racingAdminHistory, func(a, b linearizability.TopicRequest) int { return cmp.Compare(a.Return, b.Return) })
	switch linearizability.JudgeTopic(s.racingAdminHistory, linearizability.StepBudget) {
	case linearizability.Linearizable:
	case linearizability.Illegal:
		s.reportViolation(linearizability.NotLinearizable.String(), "concurrent admin requests on one topic are not linearizable; no order explains the last of these responses:"+
			linearizability.DescribeTopicHistory(s.racingAdminHistory, linearizability.StepBudget))
	case linearizability.Undecided:
		s.result.Unknown++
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
