package linearizability

// checkTransactions adds the anomalies of the history's transactions to the report.
func (c *checker) checkTransactions() {
	h := c.h.Transactions
	if h == nil {
		return
	}
	j := checkTransactions(h)
	for i, f := range j.found {
		proof := &j.proofs[i]
		c.report.Findings = append(c.report.Findings, Finding{
			Anomaly: f.Anomaly, Where: proof.partition, Offset: proof.offset, Detail: f.Detail,
			Evidence: c.h.transactionEvidence(proof), partition: -1,
		})
	}
	for a, n := range j.counts {
		c.report.addCount(Anomaly(a), n)
	}
	c.report.Checked.Transactions = len(h.Transactions)
}

// checkShares adds the anomalies of the history's share group to the report.
func (c *checker) checkShares() {
	h := c.h.Shares
	if h == nil {
		return
	}
	var counts [anomalies]int
	for _, f := range NewShareChecker(h).Check() {
		c.report.addCount(f.Anomaly, 1)
		if counts[f.Anomaly]++; counts[f.Anomaly] > findingsMax {
			continue
		}
		finding := Finding{Anomaly: f.Anomaly, Where: f.Partition, Offset: f.Offset, Detail: f.Detail, partition: -1}
		for _, at := range f.Events {
			finding.Evidence = append(finding.Evidence, Evidence{lineAt(c.h.shareLines, at), h.Events[at].Time, h.Events[at].String()})
		}
		c.report.Findings = append(c.report.Findings, finding)
	}
	c.report.Checked.ShareDeliveries = h.Deliveries()
}

// Deliveries returns the number of acquisitions in the history.
func (h *ShareHistory) Deliveries() (n int) {
	for i := range h.Events {
		if h.Events[i].Kind == ShareAcquire {
			n++
		}
	}
	return n
}
