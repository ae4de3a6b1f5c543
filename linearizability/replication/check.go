package replication

import (
	"errors"
	"fmt"
	"slices"
)

// Violation is an event that is not a step of the model.
type Violation struct {
	Partition string
	Rule      Rule
	// Events are indexes in ascending order: the partition's metadata and the replica's previous
	// state, if they are relevant, and then the event itself.
	Events []int
}

// EventError reports an event that cannot be replayed.
type EventError struct {
	Index int
	Text  string
}

func (e *EventError) Error() string { return e.Text }

// Check replays the events on one Model per partition, and returns the first violation of each. It
// returns an *EventError if the events cannot be replayed.
func Check(events []Event) (violations []Violation, err error) {
	c := checker{observed: make(map[int32]bool), byName: make(map[string]*partition)}
	for _, e := range events {
		if s, ok := e.Step.(*ReplicaState); ok && s.Epoch == None {
			c.observed[s.Broker] = true
		}
	}
	for at, e := range events {
		if s, ok := e.Step.(*Registration); ok {
			c.register(s)
			continue
		}
		p := c.partition(e.Partition)
		if p.hasFailed {
			continue
		}
		rule, evidence, err := p.replay(at, e.Step)
		if err == nil && len(p.ids) > maxBrokers {
			err = fmt.Errorf("the partition has had more than %d brokers", maxBrokers)
		}
		if err != nil {
			return nil, &EventError{at, fmt.Sprintf("%v: %v", e, err)}
		}
		if p.hasFailed = rule != Legal; p.hasFailed {
			slices.Sort(evidence)
			violations = append(violations, Violation{e.Partition, rule, append(evidence, at)})
		}
	}
	return violations, nil
}

// maxBrokers is the capacity of a Set.
const maxBrokers = 64

// checker holds the state that all partitions share.
type checker struct {
	observed      map[int32]bool // the brokers that have replica states
	registrations []*Registration
	partitions    []*partition
	byName        map[string]*partition
}

func (c *checker) register(s *Registration) {
	c.registrations = append(c.registrations, s)
	for _, p := range c.partitions {
		if at := slices.Index(p.ids, s.Broker); at >= 0 {
			p.Register(1<<at, s.BrokerEpoch)
		}
	}
}

func (c *checker) partition(name string) *partition {
	p := c.byName[name]
	if p == nil {
		p = &partition{checker: c}
		c.byName[name], c.partitions = p, append(c.partitions, p)
	}
	return p
}

// partition translates the events of one partition into steps of its model.
type partition struct {
	Model
	checker   *checker
	ids       []int32 // broker IDs by their bit in a Set
	hasFailed bool
	// The indexes of the latest PartitionState, and of the latest ReplicaState of each process.
	lastVersion int
	lastStates  []int
}

// broker returns the set of one broker, or the empty set for None.
func (p *partition) broker(id int32) Set {
	if id == None {
		return 0
	}
	if at := slices.Index(p.ids, id); at >= 0 {
		return 1 << at
	}
	broker := Set(1) << len(p.ids)
	p.ids = append(p.ids, id)
	if p.checker.observed[id] {
		p.Observed |= broker
	}
	for _, s := range p.checker.registrations {
		if s.Broker == id {
			p.Broker(broker).Epoch = s.BrokerEpoch
		}
	}
	return broker
}

func (p *partition) set(ids []int32) (s Set) {
	for _, id := range ids {
		s |= p.broker(id)
	}
	return s
}

var errNotOpen = errors.New("the process has no earlier replica-state with epoch=-1")

// replay takes the steps of one event. If that breaks a rule, it also returns the related events.
func (p *partition) replay(at int, step Step) (rule Rule, evidence []int, err error) {
	if s, ok := step.(*PartitionState); ok {
		if rule = p.replayMetadata(s); rule != Legal && len(p.Versions) > 0 {
			evidence = []int{p.lastVersion}
		}
		p.lastVersion = at
		return rule, evidence, nil
	}
	if len(p.Versions) == 0 {
		return Legal, nil, errors.New("the partition has no earlier partition-state")
	}
	process := -1
	switch s := step.(type) {
	case *ReplicaState:
		process = p.process(s.Broker, s.BrokerEpoch)
		if s.Epoch == None {
			return p.replayOpen(at, s)
		}
		if process < 0 {
			return Legal, nil, errNotOpen
		}
		if rule = p.replayReplica(&p.Replicas[process], s); rule == Legal {
			p.lastStates[process] = at
		}
	case *AlterPartition:
		if process = p.process(s.Broker, s.BrokerEpoch); process < 0 {
			return Legal, nil, errNotOpen
		}
		rule = p.replayProposal(&p.Replicas[process], s)
	}
	if rule != Legal {
		evidence = []int{p.lastVersion, p.lastStates[process]}
	}
	return rule, evidence, nil
}

// process returns the index in Replicas of a broker's process, or -1.
func (p *partition) process(id int32, brokerEpoch int64) int {
	broker := p.broker(id)
	for i := len(p.Replicas) - 1; i >= 0; i-- {
		if r := &p.Replicas[i]; r.Broker == broker && r.BrokerEpoch == brokerEpoch {
			return i
		}
	}
	return -1
}

func (p *partition) replayMetadata(s *PartitionState) Rule {
	next := Metadata{
		Epoch: s.Epoch, LeaderEpoch: s.LeaderEpoch, Leader: p.broker(s.Leader), Replicas: p.set(s.Replicas), Adding: p.set(s.Adding),
		ISR: p.set(s.ISR), ELR: p.set(s.ELR), Unverified: p.set(s.Unverified), MinISR: int(s.MinISR), Recovering: s.Recovering,
	}
	if len(p.Versions) > 0 && next.Epoch != None {
		current := *p.Current()
		if current.MinISR = next.MinISR; current == next {
			return p.SetMinISR(next.MinISR)
		}
	}
	return p.CommitComparison(next, p.set(s.Compared))
}

func (p *partition) replayOpen(at int, s *ReplicaState) (rule Rule, evidence []int, err error) {
	if s.Broker == None {
		return Legal, nil, errors.New("the broker is missing")
	}
	broker := p.broker(s.Broker)
	rule = p.Open(Replica{
		Broker: broker, BrokerEpoch: s.BrokerEpoch, Log: Log{s.LastEpoch, s.End},
		Start: s.Start, DurableEnd: s.DurableEnd, Committed: s.HighWatermark, Corrupt: s.Corrupt,
	})
	if rule != Legal {
		previous := p.process(s.Broker, p.Replica(broker, s.BrokerEpoch).BrokerEpoch)
		return rule, []int{p.lastVersion, p.lastStates[previous]}, nil
	}
	if len(p.lastStates) < len(p.Replicas) {
		p.lastStates = append(p.lastStates, 0)
	}
	p.lastStates[p.process(s.Broker, s.BrokerEpoch)] = at
	return Legal, nil, nil
}

// replayReplica takes the steps that lead to an observed state, each at most once and in a fixed
// order: Learn, a change of the log's end, Sync, SetPending, Advance and Delete.
func (p *partition) replayReplica(r *Replica, s *ReplicaState) (rule Rule) {
	if s.Epoch != r.Epoch {
		if rule = p.Learn(r, s.Epoch); rule != Legal {
			return rule
		}
	}
	v := p.Version(r.Epoch)
	isRecovering := v.Leader == r.Broker && v.Recovering && len(s.ISR) == 0
	hasOtherISR := v.Leader == r.Broker && !isRecovering && p.set(s.ISR) != v.ISR
	if p.broker(s.Leader) != v.Leader || s.LeaderEpoch != v.LeaderEpoch || hasOtherISR {
		return ApplyMetadata
	}
	if isRecovering {
		return p.recoverLog(r, s)
	}
	r.Corrupt = r.Corrupt || s.Corrupt
	switch {
	case s.End < r.Log.End:
		rule = p.Truncate(r, s.End)
	case s.Start == s.End && (s.End > r.Log.End || s.Start > r.Start && p.mayHaveDiverged(r, v)):
		rule = p.Skip(r, s.End)
	case s.End > r.Log.End:
		rule = p.Append(r, Log{s.LastEpoch, s.End})
	}
	r.Corrupt = s.Corrupt
	if rule == Legal && s.DurableEnd != r.DurableEnd {
		rule = p.Sync(r, s.DurableEnd)
	}
	if rule == Legal && v.Leader == r.Broker {
		rule = p.SetPending(r, p.set(s.Pending))
	}
	if rule == Legal && s.HighWatermark != r.Committed {
		rule = p.Advance(r, s.HighWatermark)
	}
	if rule == Legal && s.Start != r.Start {
		rule = p.Delete(r, s.Start)
	}
	return rule
}

// mayHaveDiverged reports whether the replica is not electable, and its records are not known to be
// committed. If it deletes them all, it has restarted its log.
func (p *partition) mayHaveDiverged(r *Replica, v *Metadata) bool {
	return !(v.ISR | v.ELR).Has(r.Broker) && p.Observed.Has(v.Leader) && r.Committed < r.Log.End && !p.isCommitted(r.Log, r.Log.End, v.LeaderEpoch)
}

func (p *partition) replayProposal(r *Replica, s *AlterPartition) Rule {
	v := p.Version(r.Epoch)
	if v == nil || s.Epoch != v.Epoch || s.LeaderEpoch != v.LeaderEpoch || len(s.BrokerEpochs) != len(s.ISR) {
		return LeaderProposes
	}
	isr := make([]Process, len(s.ISR))
	for i, id := range s.ISR {
		isr[i] = Process{p.broker(id), s.BrokerEpochs[i]}
	}
	return p.Propose(r, isr)
}
