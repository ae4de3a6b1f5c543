package client

import (
	"slices"
	"time"

	"barnabas/linearizability"
	"barnabas/sim/plan"
)

// runTxnJob runs two producers with overlapping transactions and, sometimes, a third that dies in
// the middle of one. It checks that read_committed consumers see exactly the committed records from
// any start offset, and that every transaction ends.
func (a *Administrator) runTxnJob() {
	s := NewTxnState(int32(1 + a.random(3)))
	s.topic, s.topicsCreated = a.name(), true
	a.createTopic(int(s.Partitions), nil, "retention.ms", "-1", "retention.bytes", "-1")
	var producers [2]*TxnProducer
	var processes [2]*txnInstance
	for i := range producers {
		producers[i] = a.newTxnProducer(s, i, time.Minute)
		processes[i] = producers[i].startInstance(a.task)
	}
	if a.oneIn(2) {
		dies := a.newTxnProducer(s, len(producers), time.Duration(1000+a.random(3000))*time.Millisecond)
		dies.plan.UsesV2 = false
		if p := dies.startInstance(a.task); p.beginAndWrite(a.task) {
			p.writeBatches(a.task, 2)
		}
	}
	for range 3 + a.random(8) {
		i := a.random(len(processes))
		p := processes[i]
		switch {
		case p.fenced || p.indeterminate && !p.inTxn && !p.bumpEpoch(a.task):
			processes[i] = producers[i].startInstance(a.task)
		case !p.inTxn:
			if !p.beginAndWrite(a.task) {
				producers[i].abortIfOpen(a.task, p)
			}
		case a.oneIn(3):
			if !p.writeBatches(a.task, 1) {
				producers[i].abortIfOpen(a.task, p)
			}
		default:
			p.endTransaction(a.task, !a.oneIn(2))
		}
		a.checkLastStableOffset(s, processes[:])
		if a.oneIn(3) {
			a.readFromRandomOffset(s)
		}
	}
	for i, p := range processes {
		producers[i].abortIfOpen(a.task, p)
	}
	a.waitingFor = "all transactions of " + a.name() + " to end"
	for _, part := range s.AllPartitions() {
		a.client.newTxnReader(s, part, 0, false).readAll(a.task, &s.History.FinalCommitted)
		a.client.newTxnReader(s, part, 0, true).readAll(a.task, &s.History.FinalUncommitted)
	}
	s.History.IsComplete = true
	for range 3 {
		a.readFromRandomOffset(s)
	}
	for _, f := range linearizability.CheckTransactions(&s.History) {
		a.reportViolation(f.Anomaly.String(), "%s", f.Detail)
	}
	a.waitingFor = ""
	a.deleteTopic()
}

func (a *Administrator) newTxnProducer(s *TxnState, number int, timeout time.Duration) *TxnProducer {
	id := a.job.ID<<8 | uint64(number)
	t := &TxnProducer{client: a.client, state: s, id: a.name() + string(rune('a'+number)), step: a.job}
	t.plan = TxnProducerPlan{Transactor: plan.Transactor{ID: id, UsesV2: a.oneIn(2), Timeout: timeout}}
	return t
}

// checkLastStableOffset checks that the last stable offset is not past the first record of any open
// transaction.
func (a *Administrator) checkLastStableOffset(s *TxnState, processes []*txnInstance) {
	for _, p := range processes {
		if !p.inTxn || p.fenced || a.now().Sub(p.txnStartedAt) > p.plan.Timeout/2 {
			continue
		}
		writes := s.History.Transactions[p.txnID].Writes
		at := slices.IndexFunc(writes, func(w linearizability.TransactionalWrite) bool { return w.Offset >= 0 })
		if at < 0 {
			continue
		}
		for _, part := range s.AllPartitions() {
			if part.String() != writes[at].Partition {
				continue
			}
			end := a.endOffset(part, true)
			isStillOpen := !p.isOfOldHistory() && a.now().Sub(p.txnStartedAt) < p.guaranteedTimeout()/2
			if isStillOpen && end > writes[at].Offset {
				a.reportViolation("WrongAnswer", "%s: the latest read_committed offset is %d, but a transaction is open from offset %d",
					part, end, writes[at].Offset)
			}
		}
	}
}

// readFromRandomOffset reads a few batches with read_committed, starting at a random offset.
func (a *Administrator) readFromRandomOffset(s *TxnState) {
	part := s.AllPartitions()[a.random(int(s.Partitions))]
	end := s.endOffsets[part]
	r := a.client.newCommittedReader(s, part, int64(a.random(int(end)+1)))
	for range 1 + a.random(3) {
		read, _ := r.poll(a.task, 1+int32(a.random(400)), 0)
		r.recordReads(&s.History.Reads, read)
	}
}
