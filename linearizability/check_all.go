package linearizability

import "fmt"

// CheckAll runs Check, and then Porcupine on windows of each partition, on each register and on each
// ISR. If Check passes, a finding from Porcupine means that the two disagree or that Porcupine ran
// out of its budget; neither is a pass.
func CheckAll(h *History, w Windows) (*Report, error) {
	report, err := Check(h)
	if err != nil {
		return nil, err
	}
	windows, err := LinearizeWindows(h, w)
	if err != nil {
		return nil, err
	}
	windows.Checked.Batches = 0 // Check has counted them
	report.add(windows)
	b := reporter{h: h}
	for _, v := range registerVerdicts(h, w.budget()) {
		b.open(v.key, -1)
		switch v.verdict {
		case Illegal:
			b.addFinding(NotLinearizable, -1, nil, "no order of operations explains it")
		case Undecided:
			b.addFinding(LinearizabilityUnknown, -1, nil, "Porcupine could not decide")
		}
	}
	report.add(&b.report)
	report.add(judgeISRs(h, w.budget()))
	return report, nil
}

func (r *Report) add(o *Report) {
	r.Findings = append(r.Findings, o.Findings...)
	r.Checked.Add(o.Checked)
	for a := range anomalies {
		r.addCount(a, o.Count(a))
	}
}

// Checked counts what a check has covered.
type Checked struct {
	// Batches is the number of batches in the history that were acknowledged or read.
	Batches int `json:"batches"`
	// PorcupineBatches is how many of them were in windows that Porcupine decided.
	PorcupineBatches int `json:"porcupine_batches"`
	// ReplicationEvents were checked against the replication model.
	ReplicationEvents int `json:"replication_events"`
	// ISROperations were checked by Porcupine against the ISR register.
	ISROperations int `json:"isr_operations"`
	// PartitionChanges is how many of the replication events are states of a partition's metadata.
	PartitionChanges int `json:"partition_changes"`
	Transactions     int `json:"transactions"`
	ShareDeliveries  int `json:"share_deliveries"`
}

// Add adds the counts of another check.
func (c *Checked) Add(o Checked) {
	c.Batches += o.Batches
	c.PorcupineBatches += o.PorcupineBatches
	c.ReplicationEvents += o.ReplicationEvents
	c.ISROperations += o.ISROperations
	c.PartitionChanges += o.PartitionChanges
	c.Transactions += o.Transactions
	c.ShareDeliveries += o.ShareDeliveries
}

func (c Checked) String() string {
	return fmt.Sprintf("%d batches (%d with Porcupine), %d transactions, %d share deliveries, %d partition changes, %d other replication events",
		c.Batches, c.PorcupineBatches, c.Transactions, c.ShareDeliveries, c.PartitionChanges, c.ReplicationEvents-c.PartitionChanges)
}
