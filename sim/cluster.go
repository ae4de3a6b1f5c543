package sim

import (
	"cmp"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/internal/view"
	"barnabas/sim/plan"
)

// In a multi-broker run the brokers elect their controller, as in production. The simulator never
// writes metadata. It learns the committed metadata from the brokers, which must all agree on it.

// cluster is the part of a simulation that only a run with several brokers has.
type cluster struct {
	*view.State
	sim                 *simulation
	lastVoterAt         map[int32]task.Instant // when a voter set with each node was last replaced
	growth              growth                 // for a cluster that began as a single broker
	voterChangeDeadline task.Instant           // until when a requested voter change may still begin
	crashNextLeader     *plan.Fault            // crashes the next broker that becomes a partition leader
	keptDown            *broker                // not restarted until all faults are healed; may be nil
	fullDiskBroker      *broker                // the target of outageDiskFull, or nil
	clone               *clone                 // may be nil
	uncleanRequests     map[view.LogKey]uncleanRequests
	uncleanElection     *uncleanElection // the latest plan.Unclean, until its election commits; may be nil
	// mayBeRemovedUntil is until when a requested reassignment may begin to remove each replica.
	mayBeRemovedUntil map[namedReplica]task.Instant
}

func newCluster(s *simulation) *cluster {
	s.Image = new(metadata.Image)
	return &cluster{
		State: s.State, sim: s, lastVoterAt: make(map[int32]task.Instant), mayBeRemovedUntil: make(map[namedReplica]task.Instant),
		uncleanRequests: make(map[view.LogKey]uncleanRequests),
	}
}

// onMetadataCommitted receives each metadata batch that a broker considers committed. The first
// report of a batch is applied and checked. All later reports must match it.
func (c *cluster) onMetadataCommitted(b *broker, batch []byte) {
	s, checks := c.sim, c.sim.checks
	h, isNext := checks.Quorum.CheckCommit(b.Broker, batch)
	if !isNext {
		return
	}
	if err := cmp.Or(c.Image.ApplyBatch(slices.Clone(batch)), c.applyVoterRecords(batch, &h)); err != nil {
		s.reportInternalViolation("MetadataApplies", err.Error())
	}
	if checks.Replication != nil {
		checks.Replication.RecordMetadata(batch)
	}
	if c.clearRewoundIfVerified(); c.clone != nil {
		checks.Quorum.CheckClone(c.clone.original.ID, c.clone.epoch)
	}
	c.clearDataLossExemptions()
	checks.Quorum.CheckMajority(b.Broker, h.EndOffset())
	changed := view.PartitionsOf(c.Image, c.Image.TakeChanged())
	for _, p := range changed {
		if s.recorder != nil {
			s.recorder.RecordLeader(p)
		}
	}
	for _, p := range changed {
		c.accountForUncleanElection(p)
		checks.Copies.CheckSetAside(p)
		checks.Replicas.CheckISR(p)
	}
	checks.Availability.Track(changed)
	for _, p := range changed {
		if was, hasChanged := checks.ISRChanges.Check(p); hasChanged {
			c.trackPartitionCoverage(p, was)
			c.electIfOnlyOnLostDisk(p)
		}
	}
	for _, p := range changed {
		s.checkOwnInvariants(p)
	}
}

// pendingWork describes how the cluster differs from a fully healthy one, or returns "". c may be nil.
func (c *cluster) pendingWork() string {
	switch {
	case c == nil:
		return ""
	case c.growth.pending != "":
		return "the cluster is still growing: " + c.growth.pending
	}
	return c.sim.checks.Liveness.PendingReplication()
}

// activeController returns the active controller of a multi-broker run, or nil.
func (s *simulation) activeController() *broker {
	if s.cluster == nil {
		return nil
	}
	for _, b := range s.brokers {
		if b.process != nil && b.process.Quorum() != nil && b.process.Quorum().IsLeader() {
			return b
		}
	}
	return nil
}
