package plan

import (
	"math"
	"time"
)

// LoadClients are the configs of a load's clients. Without them, producers send each planned batch on
// its own, buffer without limit and retry forever.
type LoadClients struct {
	Library             string // "java", "librdkafka" or "franz-go"; it decides what no config does
	Linger              time.Duration
	BatchBytes          int
	BufferBytes         int           // 0 means no limit in bytes
	MaxInFlight         int           // requests per connection
	DeliveryTimeout     time.Duration // 0 means never
	Backoff, MaxBackoff time.Duration
	FetchWait           time.Duration
	FetchMinBytes       int
	IsIdempotent        bool
	TransactionLength   time.Duration // how long a producer writes before it commits; 0 means no transactions
}

// LoadMembers describes the members of each group of a load. Without them, a group is one consumer that
// assigns itself all partitions and commits nothing.
type LoadMembers struct {
	Count             int
	Protocol          string        // "classic" (eager), "cooperative" or "consumer" (KIP-848)
	JoinAt, JoinEvery time.Duration // when the first member starts, and the time to each next one
	Processing        time.Duration // of one record
	PollRecords       int
	CommitInterval    time.Duration
	// Heartbeat and Session do not apply to KIP-848, in which the brokers choose them.
	Heartbeat, Session time.Duration
}

// LoadFault is a fault that only a load has.
type LoadFault struct {
	At time.Duration
	// Action "destroy" takes a node and its disk away for good. "kill" and "stop" end a member's process,
	// and "join" keeps a member from starting before At.
	Action string
	Target int           // the node's ID, or the member of each group, from 1
	Down   time.Duration // from the end of a member's process to the start of the next
}

func (w *writer) loadClients(l *Load) {
	if c := l.Clients; c != nil {
		words := []any{
			"load-clients", c.Library, "linger", c.Linger, "batch-bytes", c.BatchBytes, "buffer-bytes", c.BufferBytes,
			"in-flight", c.MaxInFlight, "delivery-timeout", c.DeliveryTimeout, "backoff", c.Backoff, "to", c.MaxBackoff,
			"fetch-wait", c.FetchWait, "fetch-bytes", c.FetchMinBytes, flagWord("idempotent", c.IsIdempotent),
		}
		if c.TransactionLength != 0 {
			words = append(words, "transactions", c.TransactionLength)
		}
		w.line(words...)
	}
	if m := l.Members; m != nil {
		w.line("load-members", m.Count, m.Protocol, "join", m.JoinAt, "every", m.JoinEvery, "processing", m.Processing,
			"poll-records", m.PollRecords, "commit", m.CommitInterval, "heartbeat", m.Heartbeat, "session", m.Session)
	}
	for _, f := range l.Faults {
		words := []any{"load-fault", "at", f.At, f.Action, f.Target}
		if f.Down != 0 {
			words = append(words, "down", f.Down)
		}
		w.line(words...)
	}
}

// loadPart parses a line that adds to the load.
func (l *lineScanner) loadPart(keyword string, load *Load) {
	switch {
	case load == nil:
		l.failf("%s without a preceding load line", keyword)
	case keyword == "zones":
		l.zones(load)
	case keyword == "load-clients":
		load.Clients = l.loadClients()
	case keyword == "load-members":
		load.Members = l.loadMembers()
	default:
		load.Faults = append(load.Faults, l.loadFault())
	}
}

func (l *lineScanner) durationAfter(word string) time.Duration {
	l.expect(word)
	return l.duration()
}

func (l *lineScanner) countAfter(word string) int {
	l.expect(word)
	return int(l.unsigned(math.MaxInt32))
}

func (l *lineScanner) loadClients() *LoadClients {
	c := &LoadClients{
		Library: l.oneOf("library", []string{"java", "librdkafka", "franz-go"}),
		Linger:  l.durationAfter("linger"), BatchBytes: l.countAfter("batch-bytes"), BufferBytes: l.countAfter("buffer-bytes"),
		MaxInFlight: l.countAfter("in-flight"), DeliveryTimeout: l.durationAfter("delivery-timeout"),
		Backoff: l.durationAfter("backoff"), MaxBackoff: l.durationAfter("to"),
		FetchWait: l.durationAfter("fetch-wait"), FetchMinBytes: l.countAfter("fetch-bytes"), IsIdempotent: l.accept("idempotent"),
	}
	if l.accept("transactions") {
		c.TransactionLength = l.duration()
	}
	if c.MaxInFlight == 0 || c.FetchMinBytes == 0 || min(c.Backoff, c.MaxBackoff, c.FetchWait) < time.Millisecond {
		l.failf("in-flight and fetch-bytes must be positive, and backoff and fetch-wait at least 1ms")
	}
	return c
}

func (l *lineScanner) loadMembers() *LoadMembers {
	m := &LoadMembers{
		Count: int(l.unsigned(maxLoadClients)), Protocol: l.oneOf("protocol", []string{"classic", "cooperative", "consumer"}),
		JoinAt: l.durationAfter("join"), JoinEvery: l.durationAfter("every"), Processing: l.durationAfter("processing"),
		PollRecords: l.countAfter("poll-records"), CommitInterval: l.durationAfter("commit"),
		Heartbeat: l.durationAfter("heartbeat"), Session: l.durationAfter("session"),
	}
	if m.Count == 0 || m.PollRecords == 0 || min(m.CommitInterval, m.Heartbeat, m.Session) < time.Millisecond {
		l.failf("the members and poll-records must be positive, and commit, heartbeat and session at least 1ms")
	}
	return m
}

func (l *lineScanner) loadFault() LoadFault {
	f := LoadFault{
		At: l.durationAfter("at"), Action: l.oneOf("action", []string{"destroy", "kill", "stop", "join"}),
		Target: int(l.unsigned(maxLoadClients)),
	}
	if (f.Action == "kill" || f.Action == "stop") && l.accept("down") {
		f.Down = l.duration()
	}
	return f
}
