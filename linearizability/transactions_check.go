package linearizability

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
)

// partitionOffset is an offset in a partition.
type partitionOffset struct {
	partition string
	offset    int64
}

// transactionProof locates a finding, and names what proves it.
type transactionProof struct {
	partitionOffset
	read         *CommittedRead // may be nil
	transactions []uint32
}

// transactionChecker checks one TransactionHistory.
type transactionChecker struct {
	*TransactionHistory
	counts [anomalies]int
	found  []TransactionFinding
	proofs []transactionProof // by finding
	at     map[partitionOffset]TransactionalValue
	left   map[TransactionalValue]int64 // the offsets of the records in FinalCommitted
}

// CheckTransactions checks a history of transactions. Offsets are witnesses, as in Check.
func CheckTransactions(h *TransactionHistory) []TransactionFinding { return checkTransactions(h).found }

func checkTransactions(h *TransactionHistory) *transactionChecker {
	j := &transactionChecker{TransactionHistory: h, at: make(map[partitionOffset]TransactionalValue), left: make(map[TransactionalValue]int64)}
	for i := range h.Transactions {
		for k, w := range h.Transactions[i].Writes {
			if v := (TransactionalValue{uint32(i), uint32(k)}); w.Offset >= 0 && !j.mayBeLost(v) {
				j.observe(j.writeProof(v), v)
			}
		}
	}
	for i := range h.Reads {
		j.checkRead(&h.Reads[i])
	}
	for i := range h.FinalCommitted {
		j.checkRead(&h.FinalCommitted[i])
	}
	for i := range h.FinalUncommitted {
		j.checkRead(&h.FinalUncommitted[i])
	}
	j.checkReaders()
	if h.IsComplete {
		j.checkWritten()
		j.checkCommitted()
		j.checkAtomic()
		j.checkExactlyOnce()
	}
	return j
}

// write returns the write that produced the record, or nil if there is none.
func (j *transactionChecker) write(v TransactionalValue) *TransactionalWrite {
	if int(v.Transaction) >= len(j.Transactions) || int(v.Write) >= len(j.Transactions[v.Transaction].Writes) {
		return nil
	}
	return &j.Transactions[v.Transaction].Writes[v.Write]
}

// mayBeLost reports whether a loss covers the record.
func (j *transactionChecker) mayBeLost(v TransactionalValue) bool {
	w := j.write(v)
	return w != nil && slices.ContainsFunc(j.Losses, func(l TransactionLoss) bool {
		t := &j.Transactions[v.Transaction]
		return l.Partition == w.Partition && t.Begins <= l.To && t.Ends >= l.From
	})
}

// mayBeUnread reports whether the final read at an isolation level may have stopped before the
// record.
func (j *transactionChecker) mayBeUnread(w *TransactionalWrite, uncommitted bool) bool {
	return slices.ContainsFunc(j.Unread, func(u CommittedReader) bool {
		return u.Partition == w.Partition && u.Uncommitted == uncommitted && (w.Offset < 0 || w.Offset >= u.From)
	})
}

func (j *transactionChecker) writeProof(v TransactionalValue) transactionProof {
	w := j.write(v)
	return transactionProof{partitionOffset{w.Partition, w.Offset}, nil, []uint32{v.Transaction}}
}

func (j *transactionChecker) readProof(r *CommittedRead) transactionProof {
	return transactionProof{partitionOffset{j.partition(r), r.Offset}, r, []uint32{r.Value.Transaction}}
}

func (j *transactionChecker) addFinding(a Anomaly, proof transactionProof, format string, arguments ...any) {
	if j.counts[a]++; j.counts[a] <= findingsMax {
		j.found = append(j.found, TransactionFinding{a, fmt.Sprintf(format, arguments...), proof.partition, proof.offset})
		j.proofs = append(j.proofs, proof)
	}
}

func (j *transactionChecker) describe(v TransactionalValue) string {
	t := &j.Transactions[v.Transaction]
	end := "that was left open"
	switch {
	case t.Commits:
		end = fmt.Sprintf("whose commit was requested at time %d with outcome %v", t.Ends, t.Outcome)
	case t.Ends < Never:
		end = "that was aborted"
	}
	return fmt.Sprintf("record %d of transaction %d of %s (process %d), %s", v.Write, v.Transaction, j.Producers[t.Producer].ID, t.Producer, end)
}

// observe records that a record is at an offset, and reports a conflict with any other record
// there.
func (j *transactionChecker) observe(proof transactionProof, v TransactionalValue) {
	p := proof.partitionOffset
	if other, known := j.at[p]; known && other != v {
		proof.transactions = append(proof.transactions, other.Transaction)
		j.addFinding(InconsistentOffsets, proof, "%s at %d holds %s, and also %s", p.partition, p.offset, j.describe(other), j.describe(v))
		return
	}
	j.at[p] = v
}

func (j *transactionChecker) checkRead(r *CommittedRead) {
	part := j.partition(r)
	if w := j.write(r.Value); w == nil || w.Partition != part {
		j.addFinding(Unwritten, j.readProof(r),
			"%s at %d: a record that no producer wrote to this partition, %v", part, r.Offset, r.Value)
		return
	}
	if j.mayBeLost(r.Value) {
		return
	}
	j.observe(j.readProof(r), r.Value)
	switch t := &j.Transactions[r.Value.Transaction]; {
	case j.Readers[r.Reader].Uncommitted:
	case !t.Commits || t.Outcome == Failed:
		j.addFinding(AbortedRead, j.readProof(r),
			"%s at %d: a read_committed consumer received %s", part, r.Offset, j.describe(r.Value))
	case r.Return < t.Ends:
		j.addFinding(AbortedRead, j.readProof(r),
			"%s at %d: a read_committed consumer received, at time %d, %s", part, r.Offset, r.Return, j.describe(r.Value))
	}
}

// checkWritten checks that every acknowledged record is in the log, including those of aborted
// transactions.
func (j *transactionChecker) checkWritten() {
	there := make(map[TransactionalValue]bool)
	for i := range j.FinalUncommitted {
		there[j.FinalUncommitted[i].Value] = true
	}
	for i := range j.Transactions {
		for k, w := range j.Transactions[i].Writes {
			v := TransactionalValue{uint32(i), uint32(k)}
			if w.Offset >= 0 && !there[v] && !j.mayBeLost(v) && !j.mayBeUnread(&w, true) {
				j.addFinding(LostWrite, j.writeProof(v),
					"%s lacks the record acknowledged at offset %d: %s", w.Partition, w.Offset, j.describe(v))
			}
		}
	}
}

// checkReaders checks that all consumers of a partition receive the same records, from their start
// offsets on.
func (j *transactionChecker) checkReaders() {
	left := make(map[string][]*CommittedRead)
	for i := range j.FinalCommitted {
		if r := &j.FinalCommitted[i]; j.isChecked(r) {
			left[j.partition(r)] = append(left[j.partition(r)], r)
		}
	}
	next := make([]int64, len(j.Readers)) // a lower bound on each reader's next offset
	for i := range next {
		next[i] = j.Readers[i].From
	}
	for i := range j.Reads {
		r := &j.Reads[i]
		if j.mayBeLost(r.Value) {
			continue
		}
		part := j.partition(r)
		if r.Offset < next[r.Reader] {
			j.addFinding(NonmonotonicPoll, j.readProof(r),
				"%s: reader %d received offset %d after reaching offset %d", part, r.Reader, r.Offset, next[r.Reader])
			continue
		}
		all := left[part]
		at := sort.Search(len(all), func(k int) bool { return all[k].Offset >= next[r.Reader] })
		if j.IsComplete && !j.Readers[r.Reader].Uncommitted && at < len(all) && all[at].Offset < r.Offset {
			j.addFinding(PollSkip, j.readProof(r),
				"%s: reader %d received offset %d, skipping offset %d: %s", part, r.Reader, r.Offset, all[at].Offset, j.describe(all[at].Value))
		}
		next[r.Reader] = r.Offset + 1
	}
}

func (j *transactionChecker) partition(r *CommittedRead) string { return j.Readers[r.Reader].Partition }

// isChecked reports whether a producer wrote the record that was read, and no loss covers it.
func (j *transactionChecker) isChecked(r *CommittedRead) bool {
	return j.write(r.Value) != nil && !j.mayBeLost(r.Value)
}

// checkCommitted checks that each committed record appears once, and in its producer's order.
func (j *transactionChecker) checkCommitted() {
	type writer struct {
		producer  uint32
		partition string
	}
	last := make(map[writer]TransactionalValue)
	for i := range j.FinalCommitted {
		r := &j.FinalCommitted[i]
		if !j.isChecked(r) {
			continue
		}
		if before, twice := j.left[r.Value]; twice {
			j.addFinding(Duplicate, j.readProof(r),
				"%s has the same record at offsets %d and %d: %s", j.partition(r), before, r.Offset, j.describe(r.Value))
		}
		j.left[r.Value] = r.Offset
		key := writer{j.Transactions[r.Value.Transaction].Producer, j.partition(r)}
		if before, any := last[key]; any && (r.Value.Transaction < before.Transaction || r.Value.Transaction == before.Transaction && r.Value.Write < before.Write) {
			j.addFinding(NonmonotonicSend, j.readProof(r),
				"%s at %d: %s, is after %s", j.partition(r), r.Offset, j.describe(r.Value), j.describe(before))
		}
		last[key] = r.Value
	}
}

// checkAtomic checks that each transaction has all its records or none, as its outcome demands.
func (j *transactionChecker) checkAtomic() {
	replaced := j.replacedAt()
	for i := range j.Transactions {
		t := &j.Transactions[i]
		there, missing := 0, -1
		for k := range t.Writes {
			v := TransactionalValue{uint32(i), uint32(k)}
			if _, is := j.left[v]; is {
				there++
			} else if !j.mayBeLost(v) && !j.mayBeUnread(&t.Writes[k], false) {
				missing = k
			}
		}
		if confirmed := t.Commits && t.Outcome == OK; missing >= 0 && (confirmed || there > 0) {
			anomaly, v := TornTransaction, TransactionalValue{uint32(i), uint32(missing)}
			if confirmed {
				anomaly = LostWrite
			}
			j.addFinding(anomaly, j.writeProof(v), "%s lacks %s; of its %d records, %d are present",
				t.Writes[missing].Partition, j.describe(v), len(t.Writes), there)
		}
		if id := j.Producers[t.Producer].ID; (there > 0 || t.Outcome == OK) && t.Commits && t.Ends > replaced[t.Producer] {
			j.addFinding(ZombieCommit, transactionProof{partitionOffset{id, -1}, nil, []uint32{uint32(i)}},
				"transaction %d of %s (process %d) committed at its request at time %d, "+
					"but another process had taken over its transactional ID at time %d",
				i, id, t.Producer, t.Ends, replaced[t.Producer])
		}
	}
}

// replacedAt returns, for each producer, when its successor with the same transactional ID became
// ready.
func (j *transactionChecker) replacedAt() []int64 {
	at, next := make([]int64, len(j.Producers)), make(map[string]int64)
	for i := len(j.Producers) - 1; i >= 0; i-- {
		p := &j.Producers[i]
		at[i] = math.MaxInt64
		if successor, replaced := next[p.ID]; replaced {
			at[i] = successor
		}
		next[p.ID] = p.Ready
	}
	return at
}

// checkExactlyOnce checks that a consume-transform-produce loop processed each input exactly once,
// up to the last one that it processed. That holds because the loop commits its input offsets with
// its outputs.
func (j *transactionChecker) checkExactlyOnce() {
	type chain struct{ from, id string }
	outputs := make(map[string]map[TransactionalValue]int) // by the chain's transactional id
	upTo := make(map[chain]int64)
	for value := range j.left {
		t := &j.Transactions[value.Transaction]
		w := &t.Writes[value.Write]
		if !w.HasInput || j.write(w.Input) == nil {
			continue
		}
		id := j.Producers[t.Producer].ID
		if outputs[id] == nil {
			outputs[id] = make(map[TransactionalValue]int)
		}
		outputs[id][w.Input]++
		from := j.Transactions[w.Input.Transaction].Writes[w.Input.Write].Partition
		upTo[chain{from, id}] = max(upTo[chain{from, id}], j.left[w.Input]+1)
	}
	mayLackOutput := make(map[TransactionalValue]bool)
	for i := range j.Transactions {
		for k, w := range j.Transactions[i].Writes {
			if w.HasInput && (j.mayBeLost(TransactionalValue{uint32(i), uint32(k)}) || j.mayBeUnread(&w, false)) {
				mayLackOutput[w.Input] = true
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(outputs)) {
		for i := range j.FinalCommitted {
			r := &j.FinalCommitted[i]
			switch n := outputs[id][r.Value]; {
			case j.mayBeLost(r.Value):
			case n > 1:
				j.addFinding(InputTwice, j.readProof(r),
					"%s produced %d outputs for offset %d of %s", id, n, r.Offset, j.partition(r))
			case n == 0 && !mayLackOutput[r.Value] && r.Offset < upTo[chain{j.partition(r), id}]:
				j.addFinding(InputSkipped, j.readProof(r),
					"%s reached offset %d of %s but skipped offset %d", id, upTo[chain{j.partition(r), id}], j.partition(r), r.Offset)
			}
		}
	}
}
