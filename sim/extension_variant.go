package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/controller"
	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/sim/internal/checks/view"
)

// Variant changes the replication protocol (docs/internals/DESIGN.md) for one run. Each function must be
// pure, and gets the standard decision in its argument. A nil function keeps that decision. A
// variant applies to all topics, including the internal ones, but not to the metadata quorum.
//
// A run with a variant does not check StandardProtocolInvariants.
type Variant struct {
	Name string // used in plans and on the command line
	Doc  string // a one-line description

	// Elect returns the broker of one of the candidates, or NoLeader. It is called when a partition
	// loses its leader, and when a broker returns to one that has none. Preferred elections,
	// configured or requested unclean elections, and log comparisons do not call it.
	Elect func(Election) int32
	// InSync reports whether a follower belongs in the ISR. It is called for members, and for
	// followers that have caught up. Fenced brokers are removed without asking it.
	InSync func(Follower) bool
	// ISRCheckInterval is how often leaders call InSync at least. 0 means half of
	// replica.lag.time.max.ms.
	ISRCheckInterval time.Duration
	// Commit returns the new high watermark: one of DurableEnds, Standard or HighWatermark. A lower
	// offset leaves it unchanged.
	Commit func(Commit) int64
}

// StandardVariant is the name of the built-in variant that changes no decision. It is the baseline
// of comparisons, since it has the same plans and checks as other variants.
const StandardVariant = "standard"

// NoLeader is the broker ID of a partition's leader if it has none.
const NoLeader int32 = metadata.NoLeader

// minISRCheckInterval keeps ISR checks within a run's event budget.
const minISRCheckInterval = 10 * time.Millisecond

// Election is the argument of Variant.Elect.
type Election struct {
	Topic      string
	Partition  int32
	Previous   int32       // the previous leader, or NoLeader
	Candidates []Candidate // the replicas that can lead, the preferred first; never empty
	Standard   int32       // usually the first eligible candidate; may be NoLeader
}

// Candidate is a replica whose broker is unfenced and not shutting down.
type Candidate struct {
	// ReplicaState is read from the broker directly. A real controller would have to request it.
	ReplicaState
	// Eligible means that the standard protocol knows it to have every committed record. Electing
	// any other candidate is an unclean election, which makes it the ISR's only member.
	Eligible bool
}

// Follower is the argument of Variant.InSync: what a leader knows about one follower.
type Follower struct {
	Topic         string
	Partition     int32
	Broker        int32
	ISR           []int32       // includes Broker if it is a member
	MinISR        int           // min.insync.replicas
	Lag           time.Duration // since it last had the leader's whole log
	MaxLag        time.Duration // replica.lag.time.max.ms
	DurableEnd    int64         // -1 before its first fetch from this leader
	LeaderEnd     int64         // the leader's log end offset
	HighWatermark int64
	Standard      bool // Lag is at most MaxLag, and DurableEnd is not below HighWatermark
}

// Commit is the argument of Variant.Commit: what a leader knows about its ISR.
type Commit struct {
	Topic     string
	Partition int32
	Leader    int32
	ISR       []int32 // includes the leader, and the replicas that it has asked to add
	// DurableEnds has the durable end offset of each member of ISR, or -1 before its first fetch.
	// They are capped at the leader's, which commits only what it has durably itself.
	DurableEnds   []int64
	MinISR        int // min.insync.replicas
	HighWatermark int64
	Standard      int64 // the lowest of DurableEnds, if that is higher and the ISR is large enough
}

// StandardProtocolInvariants returns the invariants that a run with a variant does not check. They
// are the steps of the standard protocol's safety argument, which another protocol may break and
// still be correct. None of them is observable by clients.
func StandardProtocolInvariants() []string {
	return []string{
		"InSyncHasCommitted", "LeaderHasCommitted", "AckedOnDisk", // every ISR member has all committed records
		"RecoveredCoversPromised", "HighWatermarkMonotone", // no replica truncates committed records
		"HighWatermarkBacked",                          // nothing is committed below min.insync.replicas
		"LostWithoutReason",                            // only a fault or lag shrinks the ISR
		"IllegalReplicationStep", "ISRNotLinearizable", // the model in linearizability/replication
	}
}

// AllVariants returns the standard variant, followed by e.Variants.
func (e *Extensions) AllVariants() []Variant {
	return append([]Variant{{Name: StandardVariant, Doc: "the unchanged protocol, with the plans and checks of a variant"}}, e.Variants...)
}

// isExemptByVariant reports whether the run has a variant, and the invariant assumes that it has
// none.
func (s *simulation) isExemptByVariant(invariant string) bool {
	return s.Plan.Variant != "" && slices.Contains(StandardProtocolInvariants(), invariant)
}

// applyVariant sets the plan's variant in the options of a broker process.
func (s *simulation) applyVariant(b *view.Broker, o *core.Options) {
	e := &s.options.Extensions
	at := slices.IndexFunc(e.Variants, func(v Variant) bool { return v.Name == s.Plan.Variant })
	if at < 0 {
		return
	}
	v := variantAdapter{&e.Variants[at], s, b}
	o.LeaderVariant.ISRCheckInterval = v.ISRCheckInterval
	if v.Elect != nil {
		o.ElectionVariant = v.elect
	}
	if v.InSync != nil {
		o.LeaderVariant.InSync = v.inSync
	}
	if v.Commit != nil {
		o.LeaderVariant.Commit = v.commit
	}
}

// variantAdapter gives a variant copies of a broker's state, and validates its decisions. After an
// invalid one, the standard decision applies until the run has stopped.
type variantAdapter struct {
	*Variant
	sim *simulation
	b   *view.Broker
}

func (v variantAdapter) elect(e controller.Election) int32 {
	if len(e.Active) == 0 {
		return e.Standard
	}
	s, id, p := v.sim, extensionFunc{"variant", v.Name, "Elect"}, e.Partition
	election := Election{Topic: p.Topic, Partition: p.ID, Previous: p.Leader, Standard: e.Standard}
	for _, broker := range e.Active {
		state := s.replicaStateOf(broker, view.KeyOf(p))
		election.Candidates = append(election.Candidates, Candidate{state, slices.Contains(e.Eligible, broker)})
	}
	leader := callExtension(s, id, v.Elect, election, e.Standard)
	if leader != NoLeader && leader != e.Standard && !slices.Contains(e.Active, leader) {
		s.reportBadExtension(id, "returned broker %d, which is not a candidate: %s-%d has replicas %d and candidates %d",
			leader, p.Topic, p.ID, e.Replicas, e.Active)
		return e.Standard
	}
	if leader != e.Standard {
		s.trace(func() string {
			return fmt.Sprintf("variant %s elects broker %d for %s-%d; the standard choice is %d", v.Name, leader, p.Topic, p.ID, e.Standard)
		})
	}
	return leader
}

func (v variantAdapter) inSync(p *replica.Partition, follower int32, standard bool) bool {
	_, end := p.FollowerOffsets(follower)
	_, _, minISR := p.ReplicaCounts()
	return callExtension(v.sim, extensionFunc{"variant", v.Name, "InSync"}, v.InSync, Follower{
		Topic: p.Topic, Partition: p.ID, Broker: follower, ISR: slices.Clone(p.ISR()), MinISR: minISR,
		Lag: p.FollowerLag(follower), MaxLag: v.b.RunningConfig.Duration("replica.lag.time.max.ms"),
		DurableEnd: int64(end), LeaderEnd: int64(p.Log.End()), HighWatermark: int64(p.HighWatermark()), Standard: standard,
	}, standard)
}

func (v variantAdapter) commit(p *replica.Partition, standard record.Offset) record.Offset {
	s, id := v.sim, extensionFunc{"variant", v.Name, "Commit"}
	c := Commit{
		Topic: p.Topic, Partition: p.ID, Leader: v.b.ID, ISR: slices.Concat(p.ISR(), p.PendingISR()),
		HighWatermark: int64(p.HighWatermark()), Standard: int64(standard),
	}
	_, _, c.MinISR = p.ReplicaCounts()
	var ends []int64
	for _, member := range c.ISR {
		end := p.Log.DurableEnd()
		if _, fetched := p.FollowerOffsets(member); member != v.b.ID {
			end = min(end, fetched)
		}
		ends = append(ends, int64(end))
	}
	c.DurableEnds = slices.Clone(ends)
	switch to := callExtension(s, id, v.Commit, c, c.Standard); {
	case to > int64(p.Log.DurableEnd()):
		s.reportBadExtension(id, "returned offset %d, which is past the leader's durable end: %s ends at %d", to, p.Log.Name, p.Log.DurableEnd())
	case to < -1 || to > c.HighWatermark && to != c.Standard && !slices.Contains(ends, to):
		// Any other offset could be inside a batch.
		s.reportBadExtension(id, "returned offset %d, which is not one of DurableEnds: %s has %d", to, p.Log.Name, ends)
	default:
		return record.Offset(to)
	}
	return standard
}
