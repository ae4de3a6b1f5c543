package replication

import (
	"math/bits"
	"slices"
)

// Set is a set of brokers, one bit each. A single broker is a Set with one member.
type Set uint64

// Has reports whether all of the given brokers are in s.
func (s Set) Has(brokers Set) bool { return brokers&^s == 0 }

// Len returns the number of brokers.
func (s Set) Len() int { return bits.OnesCount64(uint64(s)) }

// All iterates over the brokers.
func (s Set) All(yield func(Set) bool) {
	for s != 0 && yield(s&-s) {
		s &= s - 1
	}
}

// Model is the state of one partition in a whole cluster. Its steps are in controller.go and
// replica.go. Each step either returns the rule that forbids it, or changes the state and returns
// Legal.
//
// The model has no network. What a node has ever sent stays in the state, and a later step may use
// it, or none may. That covers delayed, reordered, duplicated and lost messages.
type Model struct {
	Versions  []Metadata // all that the controller has committed, oldest first
	Brokers   []Broker
	Replicas  []Replica
	Terms     []Term
	Fetches   []Fetch
	Proposals []Proposal

	// Observed is the brokers whose steps the model is given. Rules that depend on the steps of any
	// other broker do not apply.
	Observed Set
	// Without is a rule that is not enforced, to show that the invariants need it.
	Without Rule

	// lossAcceptedIn is the leader epoch of the last election that legally lost committed records.
	// What earlier leaders committed is no longer guaranteed.
	lossAcceptedIn int32
}

// Metadata is one version of the partition's metadata. See PartitionState for the fields.
type Metadata struct {
	Epoch, LeaderEpoch int32
	Leader             Set // empty if there is none
	Replicas, Adding   Set
	ISR, ELR           Set
	Unverified         Set
	MinISR             int
	Recovering         bool
}

// Members returns the ISR and the ELR.
func (v *Metadata) Members() Set { return v.ISR | v.ELR }

// Complete returns the replicas that the controller trusts to have every committed record.
func (v *Metadata) Complete() Set { return v.Members() &^ v.Unverified }

// HasMinISR reports whether the ISR is large enough to commit records.
func (v *Metadata) HasMinISR() bool {
	return v.ISR.Len() >= min(v.MinISR, (v.Replicas&^v.Adding).Len())
}

// Broker is what the controller has committed about one broker.
type Broker struct {
	ID    Set
	Epoch int64 // the broker epoch of its registered process
	// The partition epoch and the leader epoch when that process registered, or None.
	RegisteredIn, RegisteredInLeaderEpoch int32
	// DistrustedEpoch is the broker epoch of its latest registration that left it neither a verified
	// member of the ISR nor one of the ELR, or found it the only replica.
	DistrustedEpoch int64
	RemovedIn       int32 // the latest partition epoch that removed its replica, or None
}

// Log identifies the contents of a log by its end offset and the leader epoch of its last record.
// Each epoch has one leader, which only appends, so these two determine all earlier records. The
// epoch is None if the log has no records.
type Log struct {
	Epoch int32
	End   int64
}

// Replica is the state of a replica in one broker process.
type Replica struct {
	Broker      Set
	BrokerEpoch int64
	Epoch       int32 // the partition epoch that it has applied, or None
	Log         Log
	Start       int64
	DurableEnd  int64
	Committed   int64 // its high watermark
	Pending     Set   // the replicas that it has asked to add to the ISR
	Corrupt     bool
}

// Term is everything that the leader of one leader epoch can have sent to its followers.
type Term struct {
	LeaderEpoch           int32
	Base                  Log // the leader's log when the epoch began
	Start, End, Committed int64
}

// Log returns the leader's log.
func (t *Term) Log() Log {
	if t.End == t.Base.End {
		return t.Base
	}
	return Log{t.LeaderEpoch, t.End}
}

// Fetch is the most advanced fetch request that a process can have sent in a leader epoch.
type Fetch struct {
	Broker      Set
	BrokerEpoch int64
	LeaderEpoch int32
	Log         Log
	DurableEnd  int64
}

// Proposal is an AlterPartition request.
type Proposal struct {
	Epoch int32 // the partition epoch that it replaces
	ISR   Set
	Stale bool // it names a process that is no longer the registered one
}

// Current returns the newest metadata.
func (m *Model) Current() *Metadata { return &m.Versions[len(m.Versions)-1] }

// Version returns the metadata of a partition epoch, or nil.
func (m *Model) Version(epoch int32) *Metadata {
	for i := len(m.Versions) - 1; i >= 0; i-- {
		if m.Versions[i].Epoch == epoch {
			return &m.Versions[i]
		}
	}
	return nil
}

// Term returns the term of a leader epoch, or nil if its leader has not begun to lead.
func (m *Model) Term(leaderEpoch int32) *Term {
	for i := len(m.Terms) - 1; i >= 0; i-- {
		if m.Terms[i].LeaderEpoch == leaderEpoch {
			return &m.Terms[i]
		}
	}
	return nil
}

// Replica returns the replica of the broker's newest process up to the broker epoch, or nil.
func (m *Model) Replica(broker Set, brokerEpoch int64) (newest *Replica) {
	for i := range m.Replicas {
		r := &m.Replicas[i]
		if r.Broker == broker && r.BrokerEpoch <= brokerEpoch && (newest == nil || r.BrokerEpoch > newest.BrokerEpoch) {
			newest = r
		}
	}
	return newest
}

// Broker returns a broker's state, and adds it if it is new.
func (m *Model) Broker(id Set) *Broker {
	at := slices.IndexFunc(m.Brokers, func(b Broker) bool { return b.ID == id })
	if at < 0 {
		at = len(m.Brokers)
		m.Brokers = append(m.Brokers, Broker{id, None, None, None, None, None})
	}
	return &m.Brokers[at]
}

// Shared returns the length of the common prefix of two logs. If that depends on records that were
// deleted or never observed, it assumes that those match, and isExact is false.
func (m *Model) Shared(a, b Log) (end int64, isExact bool) {
	end = min(a.End, b.End)
	for a.Epoch != b.Epoch {
		if a.Epoch < b.Epoch {
			a, b = b, a
		}
		t := m.Term(a.Epoch)
		if t == nil || b.Epoch == None {
			return end, end == 0
		}
		a, end = t.Base, min(end, t.Base.End)
	}
	return end, a.Epoch != None || end == 0
}

// Prefix returns the log truncated to an end offset.
func (m *Model) Prefix(l Log, end int64) Log {
	for t := m.Term(l.Epoch); t != nil && t.Base.End >= end; t = m.Term(l.Epoch) {
		l = t.Base
	}
	return Log{l.Epoch, end}
}

// breaks reports whether a step breaks a rule: its condition does not hold, and it is enforced.
func (m *Model) breaks(rule Rule, holds bool) bool { return !holds && rule != m.Without }
