package check

import (
	"cmp"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/checks/witness"
	"barnabas/sim/internal/clients/client"
)

// History checks the history of client operations at the end of a run, with package
// linearizability. Porcupine checks all of it, on a budget of steps and not of time.
type History struct {
	env          *Env
	replication  *Replication // may be nil
	racingAdmins []*linearizability.TopicRequest

	Transactions *linearizability.TransactionHistory // of the transactional workload, or nil
}

// AddRacingAdminRequest records a request of one of two admin clients that create, alter and delete
// the same topic concurrently. Only their combined history determines which responses are valid.
func (c *History) AddRacingAdminRequest(r *linearizability.TopicRequest) {
	c.racingAdmins = append(c.racingAdmins, r)
}

// Check checks all histories. It returns the witness's with its report, and the number of
// inconclusive checks.
func (c *History) Check() (h *linearizability.History, report *linearizability.Report, unknown uint64) {
	if len(c.racingAdmins) > 0 && c.env.enforces(linearizability.NotLinearizable.String()+"/topic", !c.env.HasUnconfinedCorruption()) {
		var requests []linearizability.TopicRequest
		for _, r := range c.racingAdmins {
			requests = append(requests, *r)
		}
		slices.SortStableFunc(requests, func(a, b linearizability.TopicRequest) int { return cmp.Compare(a.Return, b.Return) })
		switch linearizability.LinearizeTopic(requests, linearizability.StepBudget) {
		case linearizability.Linearizable:
		case linearizability.Illegal:
			c.env.Report(linearizability.NotLinearizable.String(), "concurrent admin requests on one topic are not linearizable; no order explains the last of these responses:"+
				linearizability.DescribeTopicHistory(requests, linearizability.StepBudget))
		case linearizability.Undecided:
			unknown++
		}
	}
	transactions := 0
	if c.Transactions != nil && c.env.enforces(linearizability.TornTransaction.String(), !c.env.HasUnconfinedCorruption()) {
		transactions = len(c.Transactions.Transactions)
		for _, f := range linearizability.CheckTransactions(c.Transactions) {
			c.env.Report(f.Anomaly.String(), c.env.Subjects.About(subjectOfFinding(f.Anomaly, f.Where, f.Offset), f.Detail))
		}
	}
	if h = c.env.Witness.History(); c.replication != nil {
		h.Replication = c.replication.events
	}
	report = c.Examine(h)
	report.Checked.Transactions = transactions
	c.countRegisterChecks(h.Operations)
	return h, report, unknown + uint64(report.Counts[linearizability.LinearizabilityUnknown])
}

// Examine checks one history that the simulator has recorded, and reports its anomalies.
func (c *History) Examine(h *linearizability.History) *linearizability.Report {
	report, err := linearizability.CheckAll(h, linearizability.Windows{})
	if err != nil {
		panic(err) // the simulator recorded an invalid history
	}
	for i := range report.Findings {
		if f := &report.Findings[i]; f.Anomaly != linearizability.LinearizabilityUnknown {
			detail := strings.TrimPrefix(h.Describe(f), f.Anomaly.String()+": ")
			c.env.Report(f.Anomaly.String(), c.env.Subjects.About(subjectOfFinding(f.Anomaly, f.Where, f.Offset), detail))
		}
	}
	return report
}

// subjectOfFinding converts the place of a finding, which is a partition or the key of a register.
func subjectOfFinding(anomaly linearizability.Anomaly, where string, offset int64) violation.Subject {
	if anomaly == linearizability.ZombieCommit {
		return violation.Subject{}
	}
	where, _, _ = strings.Cut(where, "#") // the incarnation of a recreated topic follows
	if topic, isTopic := strings.CutPrefix(where, witness.TopicKeyPrefix); isTopic {
		return violation.Subject{Topic: topic}
	}
	if key, isOffset := strings.CutPrefix(where, client.OffsetKeyPrefix); isOffset {
		group, partition, _ := strings.Cut(key, "/")
		return violation.Subject{Group: group, Partition: partition}
	}
	return violation.RecordSubject(where, offset)
}

// countRegisterChecks counts the checks that need metadata offsets, which only topics have.
func (c *History) countRegisterChecks(operations []linearizability.Operation) {
	var changes, unplacedChanges, reads int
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
		c.env.Causes.Count(linearizability.RegisterOrder.String(), changes > 1)
		c.env.Causes.Count(linearizability.RegisterState.String(), unplacedChanges == 0)
		c.env.Causes.Count(linearizability.RegisterRead.String(), reads > 0)
		c.env.Causes.Count(linearizability.RegisterStale.String(), reads > 1)
	}
}

// OnCommitted tells the witness the metadata offsets of the topic changes in a batch of the only
// broker, for the register checks. A disk that is not intact may have lost metadata, whose offsets
// the broker would use again.
func (c *History) OnCommitted(b *view.Broker, batch []byte) {
	if !b.HasIntactDisk() {
		return
	}
	for offset, r := range metadataRecords(batch) {
		switch m := r.Message.(type) {
		case *protocol.TopicRecord:
			c.env.Witness.TopicRecordCommitted(linearizability.Create, m.TopicId, offset)
		case *protocol.RemoveTopicRecord:
			c.env.Witness.TopicRecordCommitted(linearizability.Delete, m.TopicId, offset)
		}
	}
}

// imageEndAt implements client.Hooks.ImageEnd.
func (c *History) imageEndAt(address string) int64 {
	if b := c.env.BrokerAt(address); b.Up && b.HasIntactDisk() {
		return int64(b.Process.Image().End)
	}
	return -1
}
