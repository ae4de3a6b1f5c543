package sim

import "barnabas/linearizability"

// addHistory adds the witness's checked history to the result, if it has anomalies or the options
// ask for it. The history of the other batches takes its place if only that has anomalies.
func (s *simulation) addHistory(h *linearizability.History, report *linearizability.Report, unknown uint64) {
	s.result.Checked, s.result.Unknown = report.Checked, unknown
	if s.options.KeepHistory || !report.Clean() {
		s.result.History, s.result.Findings = h, report.Findings
		s.addWorkloadHistories(h)
	}
	others, othersReport := s.checkRecordedBatches()
	s.result.Checked.Add(othersReport.Checked)
	s.result.Unknown += uint64(othersReport.Counts[linearizability.LinearizabilityUnknown])
	if report.Clean() && !othersReport.Clean() {
		s.result.History, s.result.Findings = others, othersReport.Findings
	}
	if s.shareGroup != nil { // its model checks each delivery as it happens
		s.result.Checked.ShareDeliveries += s.shareGroup.model.History.Deliveries()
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
