package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// Variant replaces decisions of the controller, for experiments in the simulator (docs/RESEARCH.md).
// Its functions must not modify their arguments. The zero Variant is the standard protocol.
type Variant struct {
	// Elect returns an active replica or NoLeader. Choosing a replica that is not eligible is an
	// unclean election.
	Elect func(Election) int32
	// ElectsAlways extends Elect to preferred elections, log comparisons and RetryElections.
	ElectsAlways bool
	// Place returns the replicas of a topic's new partitions, as many as the standard placement has.
	Place func(topic string, brokers []BrokerLoad, existing, standard [][]int32) [][]int32
}

// Election is the input of Variant.Elect.
type Election struct {
	Partition *metadata.Partition // before the change
	Replicas  []int32             // in order of preference; like the next four, as the change leaves them
	Adding    []int32
	Removing  []int32
	ISR       []int32
	ELR       []int32
	MinISR    int
	Active    []ActiveReplica
	Standard  int32 // the standard protocol's choice, or NoLeader
}

// ActiveReplica is what the controller knows of a replica that is unfenced and not shutting down.
type ActiveReplica struct {
	Broker     int32
	Rack       string
	IsVerified bool // it is in the ISR or the ELR, and has not crashed since it caught up
	IsEligible bool
	IsCorrupt  bool
	IsImpaired bool
}

// askVariant returns the leader that the variant chooses instead of the standard one.
func (t *partitionChange) askVariant(standard int32) int32 {
	c, p := t.controller, t.current
	settled := len(t.replicas) - len(t.adding)
	e := Election{
		Partition: p, Replicas: t.replicas, Adding: t.adding, Removing: t.removing, ISR: t.isr, ELR: t.elr,
		MinISR: min(c.guaranteedMinISR(p.Topic, settled, standard), settled), Standard: standard,
	}
	for _, id := range t.replicas {
		if b := c.image.Brokers.At(id); b != nil && t.isActive(id) {
			e.Active = append(e.Active, ActiveReplica{
				Broker: id, Rack: b.Rack.Value, IsVerified: t.isInISROrELR(id) && !t.isUnverified(id),
				IsEligible: t.isEligible(id), IsCorrupt: c.healthOf(p, id) != healthIntact, IsImpaired: c.isImpaired(id),
			})
		}
	}
	return c.options.Variant.Elect(e)
}

// electByVariant lets the variant choose, unless the standard protocol keeps the current leader.
func (t *partitionChange) electByVariant() int32 {
	standard := *t // an election replaces slices, and never modifies them
	proposed := standard.electStandard()
	leader := proposed
	if proposed == metadata.NoLeader || proposed != t.current.Leader {
		leader = t.askVariant(proposed)
	}
	switch {
	case leader == proposed:
		*t = standard
		return leader
	case leader == metadata.NoLeader:
		return leader
	case t.isEligible(leader):
		return t.electClean(leader)
	}
	return t.electUnclean(leader)
}

// isDecidedByVariant reports whether the variant has a say in this change's election. It has none in
// an unclean election that the operator has requested or configured.
func (t *partitionChange) isDecidedByVariant() bool {
	v := &t.controller.options.Variant
	if v.Elect == nil || t.skipsVariant {
		return false
	}
	return !slices.Contains(t.replicas, t.forcedLeader) || v.ElectsAlways && t.isEligible(t.forcedLeader)
}

// overruleComparison lets the variant reject the winner of a log comparison. It must be called before
// the comparison verifies any replica. If the variant chooses no leader, the comparison is repeated
// with the next report.
func (c *Controller) overruleComparison(p *metadata.Partition, winner int32) (records []protocol.Record, isOverruled bool) {
	if !c.options.Variant.ElectsAlways {
		return nil, false
	}
	t := c.newPartitionChange(p)
	leader := t.askVariant(winner)
	if leader != winner && leader != metadata.NoLeader {
		t.forcedLeader, t.skipsVariant = leader, true
		records, _ = t.build()
	}
	return records, leader != winner
}

// RetryElections repeats the elections of all leaderless partitions, for a variant that waits for
// something other than a change of the metadata. It also reports whether there were any.
func (c *Controller) RetryElections() (records []protocol.Record, hasLeaderless bool) {
	for _, p := range c.leaderlessPartitions() {
		change, _ := c.newPartitionChange(p).build()
		records, hasLeaderless = append(records, change...), true
	}
	return records, hasLeaderless
}
