package excuse

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/task"
)

// Cause is a set of fault effects.
type Cause uint64

// The causes. The first eight affect a link, the last two the cluster, and the others one broker.
const (
	LateMessage Cause = 1 << iota
	Jitter            // a message is late by at most MaxJitter
	LostMessage
	HangingDial  // a dial that began during a network partition has not timed out yet
	DeadPeer     // a request waits on a half-open connection
	SlowLink     // a slow reader, or a small flow control window
	LongResponse // a slow link has been carrying a response to a client for over a second
	Partition
	Down
	Starting // the broker is down, but its process is running and has bound its listeners
	Stopping
	Unregistered // by the operator
	Zombie       // a replaced process with the broker's ID is still running
	HalfOpen     // peers may not have noticed that the broker's previous process is gone
	Paused
	SlowDisk
	DiskBacklog // operations that a slow disk has delayed are still in flight, or its broker's hold lasts
	ReadRetry   // a read has failed, and the broker may be backing off before it reads again
	DiskError
	DiskFull
	Corruption // the disk has corrupt blocks, or has lost synced data
	InjectedError
	InjectedDelay
	RequestFault    // a request fault is set, or has fired
	FormatChange    // the directory's first transactional batch waits for a checkpoint
	JournalFull     // the broker's journal is nearly full until a checkpoint ends
	SlowStore       // a request of the broker to the object store is delayed
	StoreError      // such a request has failed, or has returned wrong bytes or names
	LateWrite       // a PUT or DELETE that has failed is yet to take effect
	RemoteReadQueue // a remote read waits for room that other readers hold, or for the fetch quota
	OtherFault      // a fault that has no cause of its own
	HungWrite       // a journal write has been in flight for half a session timeout
	Impaired        // other faults have lasted long enough for the broker to send its clients away
	GivesWay        // not a fault: the broker has logged that it sends clients away
	FrozenClients   // clients that read nothing hold the memory for responses, and its reserve
	EarlyTimeout    // the process's monotonic clock runs fast
	Recovery        // not a fault: a partition is electing a leader, or its replicas are catching up
	VoterChange
)

// MaxJitter is the longest delay of a message that no timeout of a second or more may notice.
const MaxJitter = 200 * time.Millisecond

const causeNames = `late-message jitter lost-message hanging-dial dead-peer slow-link long-response
	partition down starting stopping unregistered zombie half-open paused slow-disk disk-backlog
	read-retry disk-error disk-full corruption injected-error injected-delay
	request-fault format-change journal-full slow-store store-error
	late-write remote-read-queue other-fault hung-write impaired gives-way frozen-clients early-timeout
	recovery voter-change`

// Disruption is every cause that keeps a broker from responding promptly.
const Disruption = Down | Stopping | Zombie | HalfOpen | Paused | SlowDisk | DiskError | DiskFull | InjectedError | InjectedDelay | OtherFault

func (c Cause) String() string {
	var names []string
	for bit, name := range strings.Fields(causeNames) {
		if c&(1<<bit) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, "|")
}

// Place is what a cause affects: a broker, a link, or the whole cluster if it is zero.
type Place struct {
	Broker int32
	Peer   int32  // the other end of a link: a broker or Clients
	Client uint64 // the key of one client's node, or 0 for all clients
}

// String returns the place as a phrase that follows a cause.
func (p Place) String() string {
	switch {
	case p.Peer == Clients:
		return fmt.Sprintf(" between broker %d and clients", p.Broker)
	case p.Peer != 0:
		return fmt.Sprintf(" between brokers %d and %d", p.Broker, p.Peer)
	case p.Broker != 0:
		return fmt.Sprintf(" at broker %d", p.Broker)
	}
	return ""
}

// Clients is the Peer of the links between a broker and its clients.
const Clients = -1

type spanKey struct {
	cause Cause
	Place
}

// span is the latest period in which a cause was in effect at a place. Earlier periods do not
// matter, because every question is about a period that ends now.
type span struct {
	spanKey
	from, until task.Instant
}

// Table holds the causes and the check counts of one run.
type Table struct {
	now    func() task.Instant
	spans  []span
	index  map[spanKey]int
	counts map[string]*Count
}

// New returns an empty table.
func New(now func() task.Instant) *Table {
	return &Table{now: now, index: make(map[spanKey]int), counts: make(map[string]*Count)}
}

// Record notes that a cause is in effect until the given time, which may be past. 0 means never.
func (t *Table) Record(cause Cause, at Place, until task.Instant) {
	if until == 0 {
		return
	}
	key, from := spanKey{cause, at}, min(t.now(), until)
	i, known := t.index[key]
	switch {
	case !known:
		t.index[key], t.spans = len(t.spans), append(t.spans, span{key, from, until})
	case t.spans[i].until < from:
		t.spans[i] = span{key, from, until}
	default:
		t.spans[i].until = max(t.spans[i].until, until)
	}
}

// End ends the causes at a place now, if they were recorded to last longer.
func (t *Table) End(causes Cause, at Place) {
	for i := range t.spans {
		if s := &t.spans[i]; s.cause&causes != 0 && s.Place == at {
			s.until = min(s.until, t.now())
		}
	}
}

// Until returns when the last of the causes ends at a place, or 0 if none was ever in effect.
func (t *Table) Until(causes Cause, at Place) (until task.Instant) {
	for i := range t.spans {
		if s := &t.spans[i]; s.cause&causes != 0 && s.Place == at {
			until = max(until, s.until)
		}
	}
	return until
}

// Last is Until for all places.
func (t *Table) Last(causes Cause) (until task.Instant) {
	for i := range t.spans {
		if s := &t.spans[i]; s.cause&causes != 0 {
			until = max(until, s.until)
		}
	}
	return until
}

// Find returns one of the causes that has been in effect at a matching place since the given time,
// or zeros.
func (t *Table) Find(causes Cause, since task.Instant, matches func(Place) bool) (Cause, Place) {
	for i := range t.spans {
		if s := &t.spans[i]; s.cause&causes != 0 && s.until >= since && matches(s.Place) {
			return s.cause, s.Place
		}
	}
	return 0, Place{}
}

// String lists the latest period of each cause.
func (t *Table) String() string {
	var parts []string
	for _, s := range t.spans {
		parts = append(parts, fmt.Sprintf("%v%s from %v until %v", s.cause, s.Place, time.Duration(s.from), time.Duration(s.until)))
	}
	return strings.Join(parts, "; ")
}
