package linearizability

import (
	"fmt"
	"math"

	"barnabas/linearizability/replication"
)

// Value identifies a record by its client and its number among that client's records. Within a
// partition each value is sent by only one operation, and a client's numbers ascend in the order of
// sending.
type Value uint64

// MakeValue returns the client's value with the given number.
func MakeValue(client, number uint32) Value { return Value(uint64(client)<<32 | uint64(number)) }

// Client returns the client that created the value.
func (v Value) Client() uint32 { return uint32(v >> 32) }

// Number returns the value's number among its client's values.
func (v Value) Number() uint32 { return uint32(v) }

// Refused marks records in a poll that the broker permanently declines to serve, with an explicit
// error. Their values are unknown, but they are not silently lost.
const Refused Value = math.MaxUint64

// plus returns the value that lies n records later in the same run.
func (v Value) plus(n int64) Value {
	if v == Refused {
		return v
	}
	return v + Value(n)
}

func (v Value) String() string {
	if v == Refused {
		return "!"
	}
	return fmt.Sprintf("%d.%d", v.Client(), v.Number())
}

// Class is how a client sends, which determines the guarantees that it gets.
type Class uint8

// The classes of clients.
const (
	// Consumer sends nothing. Admin clients also have this class.
	Consumer Class = iota
	// Plain never retries, so each batch is stored at most once. It may have several batches in
	// flight.
	Plain
	// Retrying resends a batch after an unknown outcome, so the batch may be stored several times,
	// each time whole.
	Retrying
	// Idempotent sends with a producer ID and sequence numbers, so each batch is stored at most
	// once, in order.
	Idempotent
)

var classNames = [...]string{"consumer", "plain", "retrying", "idempotent"}

func (c Class) String() string { return classNames[c] }

// Client describes one client of a history.
type Client struct {
	Class Class
	// Lossy means that acknowledged records may be lost, as with acks=0, or with acks=1 if another
	// replica can become leader.
	Lossy bool
}

// Partition is one log. A topic that is deleted and recreated has new partitions.
type Partition struct {
	Name string
	// Expires means that the oldest records may be deleted, by retention or by DeleteRecords.
	Expires bool
}

// Kind is the type of an operation.
type Kind uint8

// The kinds of operations.
const (
	Send     Kind = iota // appends a batch to a partition
	Poll                 // reads from a partition
	Latest               // queries the end offset that consumers see
	Earliest             // queries the start offset
	Create               // creates a register: a topic, or anything else that may or may not exist
	Delete               // deletes a register
	Set                  // sets a register, whether or not it exists
	Get                  // reads a register
)

var kindNames = [...]string{"send", "poll", "latest", "earliest", "create", "delete", "set", "get"}

func (k Kind) String() string { return kindNames[k] }

// OfRegister reports whether the operation is on a register.
func (k Kind) OfRegister() bool { return k >= Create }

// Outcome is what a client knows about the result of an operation.
type Outcome uint8

// The outcomes.
const (
	OK      Outcome = iota
	Failed          // definitely had no effect
	Unknown         // may have taken effect, or may do so later
	// Conflict is a definite rejection because of the register's state: a Create of one that
	// exists, or a Delete of one that does not.
	Conflict
)

var outcomeNames = [...]string{"ok", "failed", "unknown", "conflict"}

func (o Outcome) String() string { return outcomeNames[o] }

// Never is the return time of an operation that did not return.
const Never = math.MaxInt64

// NoEpoch is an unknown leader epoch.
const NoEpoch = -1

// Operation is one operation of a client. Times are nanoseconds on one clock with an arbitrary
// origin. Operations with equal times are concurrent.
type Operation struct {
	Kind    Kind
	Outcome Outcome
	// Final means, for a Poll, that it reached the end of the log and that its client knows
	// independently that nothing more had been acknowledged. For a Latest it means that the
	// response came from a broker known to be the leader.
	Final     bool
	Client    uint32
	Partition uint32 // unused for registers
	// Epoch is a leader epoch: that of the append for an OK Send, and that of the responding leader
	// for an OK Latest.
	Epoch int32
	Count int32 // Send: the number of records in the batch
	Call  int64
	// Return is Never if the operation was not seen to end.
	Return int64
	First  Value // Send: the first of the batch's consecutive values
	// Offset is the base offset of an OK Send, or the result of an OK Latest or Earliest. For a
	// Poll it is the offset that the client sought to, or -1 if it continued from its last poll of
	// the partition.
	Offset   int64
	Runs     []Run // Poll: the records returned, in order
	Register *Register
}

// Run is a sequence of records with consecutive offsets and consecutive values.
type Run struct {
	Offset int64
	First  Value // or Refused
	Count  int32
	// the serving leader's epoch, or NoEpoch; the batch's leader epoch suffices if no leader
	// outlives its epoch
	Epoch int32
}

// Register holds the operands of an operation on a register.
type Register struct {
	Key   string
	Value string // Get: "" if the register does not exist
	// Metadata is an offset in the metadata log, or -1 if unknown. For a change it is the offset of
	// its record. For a Get it is the exclusive end of the image that served the read.
	Metadata int64
}

// History is the operations of a set of clients. Clients and partitions are identified by their
// indexes.
type History struct {
	Clients    []Client
	Partitions []Partition
	Operations []Operation // in call order for each client; otherwise in any order
	// Replication is the steps of the controller and the replicas, in the order in which they
	// happened. It is empty if only clients were observed.
	Replication  []replication.Event
	Transactions *TransactionHistory // may be nil
	Shares       *ShareHistory       // may be nil

	// The line number of each item, if the history was read from a file.
	lines, replicationLines, shareLines []int32
	transactionLines                    transactionLines
}

// AddClient adds a client and returns its number.
func (h *History) AddClient(c Client) uint32 {
	h.Clients = append(h.Clients, c)
	return uint32(len(h.Clients) - 1)
}

// AddPartition adds a partition and returns its number.
func (h *History) AddPartition(p Partition) uint32 {
	h.Partitions = append(h.Partitions, p)
	return uint32(len(h.Partitions) - 1)
}

// Add adds an operation and returns its index.
func (h *History) Add(o Operation) int {
	h.Operations = append(h.Operations, o)
	return len(h.Operations) - 1
}

// Line returns the operation's line number, or 0 if the history was not read from a file.
func (h *History) Line(operation int) int { return lineAt(h.lines, operation) }

func lineAt(lines []int32, item int) int {
	if item >= len(lines) {
		return 0
	}
	return int(lines[item])
}

// where names an operation, for errors and findings.
func (h *History) where(operation int32) string {
	if line := h.Line(int(operation)); line > 0 {
		return fmt.Sprintf("line %d", line)
	}
	return fmt.Sprintf("operation %d", operation)
}

// InvalidError reports a malformed history, as opposed to one that shows a broker bug.
type InvalidError struct {
	Line int // in the file, or 0
	Text string
}

func (e *InvalidError) Error() string {
	if e.Line > 0 {
		return fmt.Sprintf("line %d: %s", e.Line, e.Text)
	}
	return e.Text
}

// invalid returns an InvalidError about an operation.
func (h *History) invalid(operation int32, format string, arguments ...any) error {
	text := fmt.Sprintf(format, arguments...)
	if line := h.Line(int(operation)); line > 0 {
		return &InvalidError{line, text}
	}
	return &InvalidError{Text: fmt.Sprintf("operation %d: %s", operation, text)}
}
