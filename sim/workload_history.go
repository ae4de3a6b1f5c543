package sim

import "barnabas/linearizability"

// addHistory adds the checked history to the result, if it has anomalies or the options ask for it.
func (s *simulation) addHistory(h *linearizability.History, report *linearizability.Report, unknown uint64) {
	s.result.Checked, s.result.Unknown = report.Checked, unknown
	if s.options.KeepHistory || !report.Clean() {
		s.result.History, s.result.Findings = h, report.Findings
		s.addWorkloadHistories(h)
	}
}

// addWorkloadHistories adds the histories of the transactional and share group workloads to h, for
// the history file. They have already been checked.
func (s *simulation) addWorkloadHistories(h *linearizability.History) {
	if s.shareGroup != nil {
		h.Shares = &s.shareGroup.model.History
	}
	if s.transactions == nil {
		return
	}
	h.Transactions = &s.transactions.state.History
	if s.HasUnconfinedCorruption() { // of the only copy, in any log
		for _, p := range s.transactions.state.AllPartitions() {
			loss := linearizability.TransactionLoss{Partition: p.String(), To: int64(s.kernel.Now())}
			h.Transactions.Losses = append(h.Transactions.Losses, loss)
		}
	}
}
