package linearizability

import (
	"fmt"
	"slices"
	"strings"
)

// Anomaly is a kind of violation in a history. The names are Jepsen's where Jepsen has one.
type Anomaly uint8

// The anomalies. A Finding names the operations that prove one.
const (
	// InconsistentOffsets: two different records were observed at one offset.
	InconsistentOffsets Anomaly = iota
	// Duplicate: one record is at two offsets, although its client sent it only once or
	// idempotently.
	Duplicate
	// LostWrite: an acknowledged record was never read, although a consumer read past its offset;
	// or an observed record has disappeared.
	LostWrite
	// Unseen: an acknowledged record was never read, and the log ends before it.
	Unseen
	// AbortedRead (G1a): a record was read although its send definitely failed.
	AbortedRead
	// Unwritten: a record was read that no client sent to this partition.
	Unwritten
	// NonmonotonicPoll: a poll started before the end of its client's previous poll.
	NonmonotonicPoll
	// PollSkip: a poll skipped existing records after the end of its client's previous poll.
	PollSkip
	// IntNonmonotonicPoll: offsets decrease or repeat within one poll.
	IntNonmonotonicPoll
	// IntPollSkip: existing records were skipped within one poll.
	IntPollSkip
	// NonmonotonicSend: a client's later batch precedes its earlier one in the log. For a
	// non-idempotent client this applies only if the earlier batch was acknowledged before the
	// later one was sent.
	NonmonotonicSend
	// IntNonmonotonicSend: the records of one batch are out of order.
	IntNonmonotonicSend
	// IntSendSkip: the records of one batch are not contiguous. (Jepsen allows this, but Kafka
	// appends a batch atomically.)
	IntSendSkip
	// TornBatch: only part of a batch is present; the log ends, or has another record, where the
	// rest belongs.
	TornBatch
	// RealTimeOrder (G0-realtime): a batch precedes another that was already in the log when it was
	// sent.
	RealTimeOrder
	// ReadBeforeWrite (G1c-realtime): a record was read before it was sent.
	ReadBeforeWrite
	// StaleEnd: a leader reported an end offset that excludes records already acknowledged in its
	// leader epoch or an earlier one.
	StaleEnd
	// RegisterOrder: a register's changes took effect in an order that contradicts real time, or
	// two have the same metadata offset.
	RegisterOrder
	// RegisterState: a change succeeded although the register's state did not allow it.
	RegisterState
	// RegisterRead: a read returned a value that the register did not have at that metadata offset.
	RegisterRead
	// RegisterStale: a client read from an older metadata image than in its previous read.
	RegisterStale
	// RegisterLost: a read of a set-only register returned a value that had been overwritten, or
	// that had not been written yet.
	RegisterLost
	// TornTransaction: only some of a transaction's records are visible.
	TornTransaction
	// ZombieCommit: a commit succeeded although another producer had taken over the transactional
	// ID before it was requested.
	ZombieCommit
	// InputTwice: a transactional consume-transform-produce loop has two outputs for one input
	// record.
	InputTwice
	// InputSkipped: a transactional consume-transform-produce loop passed an input record without
	// an output.
	InputSkipped
	// NotLinearizable: Porcupine finds no order of operations that explains a history or one of its
	// windows.
	NotLinearizable
	// LinearizabilityUnknown: Porcupine ran out of its budget, which does not count as a pass.
	LinearizabilityUnknown

	// TwoHolders: a share group record was delivered while another member held its lock.
	TwoHolders
	// DoneAgain: a share group record was redelivered after its acceptance or rejection was
	// confirmed.
	DoneAgain
	// CountFell: a record's delivery count repeated or decreased within a leader epoch.
	CountFell
	// TriedTooOften: a record's delivery count exceeded the limit.
	TriedTooOften
	// QueueLost: a share group passed a record that was neither accepted nor rejected, and had
	// delivery attempts left.
	QueueLost
	// GivenUncommitted: a read_committed share group received a record of an open or aborted
	// transaction.
	GivenUncommitted

	// IllegalReplicationStep: the controller or a replica took a step that the replication model
	// forbids.
	IllegalReplicationStep
	// ISRNotLinearizable: Porcupine finds no order of a partition's ISR changes and high watermark
	// advances that a compare-and-set register allows.
	ISRNotLinearizable

	anomalies
)

var anomalyNames = [anomalies]string{
	"inconsistent-offsets", "duplicate", "lost-write", "unseen", "G1a", "unwritten", "nonmonotonic-poll", "poll-skip",
	"int-nonmonotonic-poll", "int-poll-skip", "nonmonotonic-send", "int-nonmonotonic-send", "int-send-skip", "torn-batch",
	"real-time-order", "read-before-write", "stale-end", "register-order", "register-state", "register-read", "register-stale", "register-lost",
	"torn-transaction", "zombie-commit", "input-twice", "input-skipped",
	"NotLinearizable", "LinearizabilityUnknown",
	"TwoHolders", "DoneAgain", "CountFell", "TriedTooOften", "QueueLost", "GivenUncommitted",
	"IllegalReplicationStep", "ISRNotLinearizable",
}

func (a Anomaly) String() string { return anomalyNames[a] }

// Anomalies returns all anomalies.
func Anomalies() []Anomaly {
	all := make([]Anomaly, anomalies)
	for i := range all {
		all[i] = Anomaly(i)
	}
	return all
}

// Finding is one occurrence of an anomaly, with its proof.
type Finding struct {
	Anomaly    Anomaly
	Where      string // the partition, or the register's key
	Offset     int64  // where the anomaly shows, or -1
	Detail     string
	Operations []int // indexes of the operations that prove it, one per role in the proof
	// Evidence is the proof of a finding about transactions, share groups or replication.
	Evidence []Evidence
	// Rule is, for an IllegalReplicationStep, the rule that the step has broken.
	Rule string

	partition int32 // -1 for a register
}

// Evidence is an item of a history other than an operation.
type Evidence struct {
	Line int // in the file, or 0
	Time int64
	Text string // in the file format
}

// Proof returns the operations that prove the finding, without duplicates: one operation may have
// several roles.
func (f *Finding) Proof() (all []int) {
	for _, at := range f.Operations {
		if !slices.Contains(all, at) {
			all = append(all, at)
		}
	}
	return all
}

// Report is the result of a check.
type Report struct {
	Findings []Finding      // the first few per anomaly and partition
	Counts   [anomalies]int // by Anomaly
	Checked  Checked
}

// Count returns how often the anomaly was found.
func (r *Report) Count(a Anomaly) int { return r.Counts[a] }

func (r *Report) addCount(a Anomaly, n int) { r.Counts[a] += n }

// Clean reports whether no anomaly was found.
func (r *Report) Clean() bool { return !slices.ContainsFunc(Anomalies(), r.Has) }

// Has reports whether the anomaly was found.
func (r *Report) Has(a Anomaly) bool { return r.Count(a) > 0 }

// Describe formats a finding, with one line per item of its proof.
func (h *History) Describe(f *Finding) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s: %s", f.Anomaly, f.Where, f.Detail)
	for _, at := range f.Proof() {
		fmt.Fprintf(&b, "\n    %s: %s", h.where(int32(at)), truncateLine(h.Operations[at].String()))
	}
	for _, e := range f.Evidence {
		if b.WriteString("\n    "); e.Line > 0 {
			fmt.Fprintf(&b, "line %d: ", e.Line)
		}
		b.WriteString(e.Text)
	}
	return b.String()
}

// truncateLine truncates a line, since polls can be very long.
func truncateLine(line string) string {
	const most = 200
	if len(line) <= most {
		return line
	}
	return line[:most] + "…"
}

// findingsMax is the number of findings kept per anomaly and partition. All are counted.
const findingsMax = 3

// reporter collects findings.
type reporter struct {
	h              *History
	report         Report
	currentCounts  [anomalies]int // counts in the current partition or register
	where          string
	partitionIndex int32
}

// open starts a new partition, or a register if part is -1.
func (b *reporter) open(where string, part int32) {
	b.currentCounts, b.where, b.partitionIndex = [anomalies]int{}, where, part
}

// addFinding records an anomaly. The detail is formatted only if the finding is kept.
func (b *reporter) addFinding(a Anomaly, offset int64, proof []int32, format string, arguments ...any) {
	b.report.addCount(a, 1)
	b.currentCounts[a]++
	if b.currentCounts[a] > findingsMax {
		return
	}
	f := Finding{Anomaly: a, Where: b.where, Offset: offset, Detail: fmt.Sprintf(format, arguments...), partition: b.partitionIndex}
	for _, at := range proof {
		if at >= 0 {
			f.Operations = append(f.Operations, int(at))
		}
	}
	b.report.Findings = append(b.report.Findings, f)
}
