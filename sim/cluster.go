package sim

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/kernel"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// In a multi-broker run the brokers elect their controller, as in production. The simulator never
// writes metadata. It learns the committed metadata from the brokers, which must all agree on it
// (check_cluster.go).

// cluster is the simulator's view of a cluster with several brokers.
type cluster struct {
	sim                 *simulation
	image               metadata.Image                // the committed metadata
	batchHashes         map[record.Offset]uint64      // hash of each committed metadata batch, by base offset
	voterSet            []raft.Voter                  // the committed voters; with directory IDs from kraft.version=1
	appendedVoters      []appendedVoterSet            // voter sets that leaders have used and that are not committed
	lastVoterAt         map[int32]task.Instant        // when a voter set with each node was last replaced
	growth              growth                        // for a cluster that began as a single broker
	voterChangeDeadline task.Instant                  // until when a requested voter change may still begin
	inOutage            bool                          // an outage is in effect, so voters must not change
	controllers         map[int32]processID           // the quorum leader of each epoch
	leaders             map[partitionEpoch]leaderTerm // the leader of each partition in each leader epoch
	crashNextLeader     *plan.Fault                   // crashes the next broker that becomes a partition leader
	adminClient         *client.Client                // started on first use; see admin
	adminNode           *kernel.Node                  // the node of adminClient
	keptDown            *broker                       // not restarted until all faults are healed; may be nil
	fullDiskBroker      *broker                       // the target of outageDiskFull, or nil
	rewound             *rewoundBroker                // may be nil
	clone               *clone                        // may be nil
	damage              []*replicaDamage              // not repaired yet
	// mayBeRemovedUntil is until when a requested reassignment may begin to remove each replica.
	mayBeRemovedUntil map[namedReplica]task.Instant
	// underMinISRUntil is when each partition was last under min ISR, or Never if it still is.
	underMinISRUntil map[logKey]task.Instant
	// needsFencedUntil is when each partition was last offline until the return of a fenced broker,
	// or Never if it still is.
	needsFencedUntil map[logKey]task.Instant
	// leaderlessUntil is when each partition last had no leader, or Never if it still has none.
	leaderlessUntil    map[logKey]task.Instant
	assignments        map[logKey]assignment // as of each partition's last metadata change
	followerLags       map[followerKey]followerLag
	pendingWrites      map[followerKey]pendingWrite
	fetcherStalledAt   map[fetcherKey]task.Instant
	followersCountedAt task.Instant
	// lastLeaderChange is when the leader of any partition last changed.
	lastLeaderChange task.Instant
	// lastControllerChange is when a node last became the active controller.
	lastControllerChange task.Instant
	// fencedUntil is when each broker was last fenced or unregistered, or Never if it still is.
	fencedUntil map[int32]task.Instant
}

// processID identifies one process of a broker.
type processID struct {
	broker      int32
	incarnation uint64
}

// leaderTerm is the leader of an epoch, and when it learned of its leadership.
type leaderTerm struct {
	processID
	since task.Instant
}

// partitionEpoch is a partition and one of its leader epochs.
type partitionEpoch struct {
	logKey
	epoch record.LeaderEpoch
}

func newCluster(s *simulation) *cluster {
	return &cluster{
		sim: s, batchHashes: make(map[record.Offset]uint64), controllers: make(map[int32]processID), leaders: make(map[partitionEpoch]leaderTerm),
		needsFencedUntil: make(map[logKey]task.Instant), followerLags: make(map[followerKey]followerLag),
		pendingWrites: make(map[followerKey]pendingWrite), fetcherStalledAt: make(map[fetcherKey]task.Instant),
		lastVoterAt: make(map[int32]task.Instant), mayBeRemovedUntil: make(map[namedReplica]task.Instant),

		underMinISRUntil: make(map[logKey]task.Instant), leaderlessUntil: make(map[logKey]task.Instant), fencedUntil: make(map[int32]task.Instant), assignments: make(map[logKey]assignment),
	}
}

// onMetadataCommitted receives each metadata batch that a broker considers committed. The first
// report of a batch is accepted if a majority of the voters has it durably. All later reports must
// match it.
func (c *cluster) onMetadataCommitted(b *broker, batch []byte) {
	h, err := record.ParseHeader(batch)
	if err != nil {
		c.sim.reportInternalViolation("CommittedMetadata", fmt.Sprintf("broker %d committed an invalid metadata batch: %v", b.id, err))
		return
	}
	hash := kernel.HashBytes(batch)
	known, ok := c.batchHashes[h.BaseOffset]
	switch {
	case ok && known == hash:
		return
	case ok || h.BaseOffset != c.image.End:
		c.sim.reportInternalViolation("CommittedMetadata", fmt.Sprintf(
			"broker %d committed metadata at offset %d in epoch %d that conflicts with the metadata already committed up to %d",
			b.id, h.BaseOffset, h.LeaderEpoch, c.image.End))
		return
	}
	c.batchHashes[h.BaseOffset] = hash
	if err := cmp.Or(c.image.ApplyBatch(slices.Clone(batch)), c.applyVoterRecords(batch, &h)); err != nil {
		c.sim.reportInternalViolation("MetadataApplies", err.Error())
	}
	c.sim.replication.recordMetadata(batch, &h)
	c.clearRewoundIfVerified()
	c.checkClone()
	c.clearDataLossExemptions()
	c.checkMajority(b, h.EndOffset())
	changed := c.image.TakeChanged()
	c.recordLeaders(changed)
	c.checkISRsHaveCommitted(changed)
	c.trackAvailability(changed)
	c.checkAssignmentChanges(changed)
	c.trackFencing()
	c.checkOwnInvariantsOfTopics(changed)
}

// partition returns the committed metadata of a partition, or nil.
func (c *cluster) partition(key logKey) *metadata.Partition {
	return c.image.Partition(protocol.UUID(key.topic), key.partition)
}

// partitionByName returns the committed metadata of a partition by topic name, or nil.
func (c *cluster) partitionByName(p ledger.Partition) *metadata.Partition {
	if t := c.image.Topics.At(p.Topic); t != nil {
		return t.Partitions.At(p.Index)
	}
	return nil
}

// isInSync reports whether the broker must have all acknowledged records of the partition. A single
// broker always must.
func (b *broker) isInSync(key logKey) bool {
	return b.sim.cluster == nil || b.sim.cluster.isInSync(b.id, key)
}

// isInSync reports whether the broker is in the committed ISR.
func (c *cluster) isInSync(id int32, key logKey) bool {
	p := c.partition(key)
	return p != nil && p.IsInISR(id)
}

// pendingWork describes how the cluster differs from a fully healthy one, or returns "".
func (c *cluster) pendingWork() string {
	if c.growth.pending != "" {
		return "the cluster is still growing: " + c.growth.pending
	}
	for _, b := range c.sim.brokers {
		if end := b.process.Image().End; end != c.image.End {
			return fmt.Sprintf("broker %d has metadata up to %d of %d", b.id, end, c.image.End)
		}
	}
	for name, t := range c.image.Topics.All {
		for id, p := range t.Partitions.All {
			if p.Leader == metadata.NoLeader || len(p.ISR) < len(p.Replicas) || p.IsMoving() {
				return fmt.Sprintf("%s-%d has leader %d, ISR %d, replicas %d, removing replicas %d", name, id, p.Leader, p.ISR, p.Replicas, p.Removing)
			}
			if unverified := p.Unverified(); len(unverified) > 0 {
				return fmt.Sprintf("%s-%d has unverified replicas %d", name, id, unverified)
			}
		}
	}
	return c.pendingRepair()
}

// totalDurableEnd returns the sum of the durable ends of all replicas, as a measure of progress.
func (c *cluster) totalDurableEnd() (total int64) {
	for _, b := range c.sim.brokers {
		if b.process == nil || b.process.Replicas() == nil {
			continue
		}
		for p := range b.process.Replicas().All {
			total += int64(p.Log.DurableEnd())
		}
	}
	return total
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

// leaderReplica returns the partition's replica on its leader, or nil if that broker does not know
// yet that it leads.
func (s *simulation) leaderReplica(p *metadata.Partition) *replica.Partition {
	b := s.broker(p.Leader)
	if b == nil || !b.up {
		return nil
	}
	led := b.process.Replicas().Find(p.TopicID, p.ID)
	if led == nil || !led.IsLeader() {
		return nil
	}
	if _, epoch := led.Leader(); epoch != record.LeaderEpoch(p.LeaderEpoch) {
		return nil
	}
	return led
}
