package linearizability

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
)

// TransactionHistory is what transactional producers and their consumers observed. All times are on
// one clock.
type TransactionHistory struct {
	Producers    []TransactionalProducer
	Transactions []Transaction
	Readers      []CommittedReader
	// Reads are the records that consumers received while producers were running, in each
	// consumer's order.
	Reads []CommittedRead
	// Left is everything committed, read from the start of each partition after all writes had
	// ended. Written is everything written, read by a read_uncommitted consumer. Both are complete
	// only if IsRead is set.
	Left, Written []CommittedRead
	IsRead        bool
}

// TransactionalProducer is a producer instance that has initialized its transactional ID, fencing
// its predecessors.
type TransactionalProducer struct {
	ID    string
	Ready int64 // when InitProducerId returned
}

// Transaction is a transaction as its producer observed it.
type Transaction struct {
	Producer uint32
	Writes   []TransactionalWrite
	Commits  bool  // a commit was requested, after every record had been acknowledged
	Ends     int64 // when the end was first requested
	// Outcome is OK if the commit was confirmed, and Failed if definitely no request committed it.
	Outcome Outcome
}

// TransactionalWrite is a record that was written in a transaction.
type TransactionalWrite struct {
	Partition string
	Offset    int64 // as acknowledged, or -1 if it was not
	// Input, if HasInput is set, is the record from which a consume-transform-produce loop derived
	// this one.
	Input    TransactionalValue
	HasInput bool
}

// TransactionalValue identifies a record by its transaction and its index in that transaction.
type TransactionalValue struct{ Transaction, Write uint32 }

// CommittedReader is a read_committed consumer of one partition, starting at From. If Uncommitted
// is set, it also receives the records of open and aborted transactions.
type CommittedReader struct {
	Partition   string
	From        int64
	Uncommitted bool
}

// CommittedRead is a record that a CommittedReader received.
type CommittedRead struct {
	Reader uint32
	Offset int64
	Value  TransactionalValue
	Return int64
}

// TransactionFinding is an anomaly in a TransactionHistory.
type TransactionFinding struct {
	Anomaly Anomaly
	Detail  string
}

// partitionOffset is an offset in a partition.
type partitionOffset struct {
	partition string
	offset    int64
}

// transactionChecker checks one TransactionHistory.
type transactionChecker struct {
	*TransactionHistory
	counts [anomalies]int
	found  []TransactionFinding
	at     map[partitionOffset]TransactionalValue
	left   map[TransactionalValue]int64 // the offsets of the records in Left
}

// JudgeTransactions checks a history of transactions. Offsets are witnesses, as in Check.
func JudgeTransactions(h *TransactionHistory) []TransactionFinding {
	j := &transactionChecker{TransactionHistory: h, at: make(map[partitionOffset]TransactionalValue), left: make(map[TransactionalValue]int64)}
	for i := range h.Transactions {
		for k, w := range h.Transactions[i].Writes {
			if w.Offset >= 0 {
				j.observe(partitionOffset{w.Partition, w.Offset}, TransactionalValue{uint32(i), uint32(k)})
			}
		}
	}
	for i := range h.Reads {
		j.checkRead(&h.Reads[i])
	}
	for i := range h.Left {
		j.checkRead(&h.Left[i])
	}
	for i := range h.Written {
		j.checkRead(&h.Written[i])
	}
	j.checkReaders()
	if h.IsRead {
		j.checkWritten()
		j.checkCommitted()
		j.checkExactlyOnce()
	}
	return j.found
}

func (j *transactionChecker) addFinding(a Anomaly, format string, arguments ...any) {
	if j.counts[a]++; j.counts[a] <= findingsMax {
		j.found = append(j.found, TransactionFinding{a, fmt.Sprintf(format, arguments...)})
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

// observe records that a record is at an offset, and reports a conflict with any other record there.
func (j *transactionChecker) observe(p partitionOffset, v TransactionalValue) {
	if other, known := j.at[p]; known && other != v {
		j.addFinding(InconsistentOffsets, "%s at %d holds %s, and also %s", p.partition, p.offset, j.describe(other), j.describe(v))
		return
	}
	j.at[p] = v
}

func (j *transactionChecker) checkRead(r *CommittedRead) {
	part := j.partition(r)
	if int(r.Value.Transaction) >= len(j.Transactions) || int(r.Value.Write) >= len(j.Transactions[r.Value.Transaction].Writes) ||
		j.Transactions[r.Value.Transaction].Writes[r.Value.Write].Partition != part {
		j.addFinding(Unwritten, "%s at %d: a record that no producer wrote to this partition, %v", part, r.Offset, r.Value)
		return
	}
	j.observe(partitionOffset{part, r.Offset}, r.Value)
	switch t := &j.Transactions[r.Value.Transaction]; {
	case j.Readers[r.Reader].Uncommitted:
	case !t.Commits || t.Outcome == Failed:
		j.addFinding(AbortedRead, "%s at %d: a read_committed consumer received %s", part, r.Offset, j.describe(r.Value))
	case r.Return < t.Ends:
		j.addFinding(AbortedRead, "%s at %d: a read_committed consumer received, at time %d, %s", part, r.Offset, r.Return, j.describe(r.Value))
	}
}

// checkWritten checks that every acknowledged record is in the log, including those of aborted
// transactions.
func (j *transactionChecker) checkWritten() {
	there := make(map[TransactionalValue]bool)
	for i := range j.Written {
		there[j.Written[i].Value] = true
	}
	for i := range j.Transactions {
		for k, w := range j.Transactions[i].Writes {
			if v := (TransactionalValue{uint32(i), uint32(k)}); w.Offset >= 0 && !there[v] {
				j.addFinding(LostWrite, "%s lacks the record acknowledged at offset %d: %s", w.Partition, w.Offset, j.describe(v))
			}
		}
	}
}

// checkReaders checks that all consumers of a partition receive the same records, from their start
// offsets on.
func (j *transactionChecker) checkReaders() {
	left := make(map[string][]*CommittedRead)
	for i := range j.Left {
		part := j.partition(&j.Left[i])
		left[part] = append(left[part], &j.Left[i])
	}
	next := make([]int64, len(j.Readers)) // a lower bound on each reader's next offset
	for i := range next {
		next[i] = j.Readers[i].From
	}
	for i := range j.Reads {
		r := &j.Reads[i]
		part := j.partition(r)
		if r.Offset < next[r.Reader] {
			j.addFinding(NonmonotonicPoll, "%s: reader %d received offset %d after reaching offset %d", part, r.Reader, r.Offset, next[r.Reader])
			continue
		}
		all := left[part]
		at := sort.Search(len(all), func(k int) bool { return all[k].Offset >= next[r.Reader] })
		if j.IsRead && !j.Readers[r.Reader].Uncommitted && at < len(all) && all[at].Offset < r.Offset {
			j.addFinding(PollSkip, "%s: reader %d received offset %d, skipping offset %d: %s", part, r.Reader, r.Offset, all[at].Offset, j.describe(all[at].Value))
		}
		next[r.Reader] = r.Offset + 1
	}
}

func (j *transactionChecker) partition(r *CommittedRead) string { return j.Readers[r.Reader].Partition }

// checkCommitted checks the final committed records: each transaction is atomic, appears once, and is in
// its producer's order.
func (j *transactionChecker) checkCommitted() {
	type writer struct {
		producer  uint32
		partition string
	}
	last := make(map[writer]TransactionalValue)
	for i := range j.Left {
		r := &j.Left[i]
		if int(r.Value.Transaction) >= len(j.Transactions) {
			continue
		}
		if before, twice := j.left[r.Value]; twice {
			j.addFinding(Duplicate, "%s has the same record at offsets %d and %d: %s", j.partition(r), before, r.Offset, j.describe(r.Value))
		}
		j.left[r.Value] = r.Offset
		key := writer{j.Transactions[r.Value.Transaction].Producer, j.partition(r)}
		if before, any := last[key]; any && (r.Value.Transaction < before.Transaction || r.Value.Transaction == before.Transaction && r.Value.Write < before.Write) {
			j.addFinding(NonmonotonicSend, "%s at %d: %s, is after %s", j.partition(r), r.Offset, j.describe(r.Value), j.describe(before))
		}
		last[key] = r.Value
	}
	replaced := j.replacedAt()
	for i := range j.Transactions {
		t := &j.Transactions[i]
		there, missing := 0, -1
		for k := range t.Writes {
			if _, is := j.left[TransactionalValue{uint32(i), uint32(k)}]; is {
				there++
			} else {
				missing = k
			}
		}
		switch {
		case t.Commits && t.Outcome == OK && missing >= 0:
			j.addFinding(LostWrite, "%s lacks %s; of its %d records, %d are present", t.Writes[missing].Partition, j.describe(TransactionalValue{uint32(i), uint32(missing)}), len(t.Writes), there)
		case there > 0 && missing >= 0:
			j.addFinding(TornTransaction, "%s lacks %s; of its %d records, %d are present", t.Writes[missing].Partition, j.describe(TransactionalValue{uint32(i), uint32(missing)}), len(t.Writes), there)
		}
		if (there > 0 || t.Outcome == OK) && t.Commits && t.Ends > replaced[t.Producer] {
			j.addFinding(ZombieCommit, "transaction %d of %s (process %d) committed at its request at time %d, but another process had taken over its transactional ID at time %d",
				i, j.Producers[t.Producer].ID, t.Producer, t.Ends, replaced[t.Producer])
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

// checkExactlyOnce checks that a consume-transform-produce loop processed each input exactly once, up to
// the last one that it processed. That holds because the loop commits its input offsets with its
// outputs.
func (j *transactionChecker) checkExactlyOnce() {
	type chain struct{ from, id string }
	outputs := make(map[string]map[TransactionalValue]int) // by the chain's transactional id
	upTo := make(map[chain]int64)
	for value := range j.left {
		t := &j.Transactions[value.Transaction]
		w := &t.Writes[value.Write]
		if !w.HasInput || int(w.Input.Transaction) >= len(j.Transactions) {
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
	for _, id := range slices.Sorted(maps.Keys(outputs)) {
		for i := range j.Left {
			r := &j.Left[i]
			switch n := outputs[id][r.Value]; {
			case n > 1:
				j.addFinding(InputTwice, "%s produced %d outputs for offset %d of %s", id, n, r.Offset, j.partition(r))
			case n == 0 && r.Offset < upTo[chain{j.partition(r), id}]:
				j.addFinding(InputSkipped, "%s reached offset %d of %s but skipped offset %d", id, upTo[chain{j.partition(r), id}], j.partition(r), r.Offset)
			}
		}
	}
}
