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

// Several brokers elect their controller, as real nodes do. Nobody outside writes metadata: what is committed is learned from the brokers, and
// each of them must say the same (check_cluster.go).

// cluster is what is known of several brokers.
type cluster struct {
	sim                 *simulation
	image               metadata.Image                // what is committed
	batchHashes         map[record.Offset]uint64      // the hash of each committed batch, by its base offset
	voterSet            []raft.Voter                  // who votes, as it is committed; with their data folders from kraft.version=1 on
	growth              growth                        // of a cluster that began as a single broker
	voterChangeDeadline task.Instant                  // until when a change of voters may begin that an operator has asked for
	inOutage            bool                          // nobody changes who votes: a broker is out
	controllers         map[int32]processID           // who led the metadata in each epoch
	leaders             map[partitionEpoch]leaderTerm // who led each partition in each of its epochs
	crashNextLeader     *plan.Fault                   // whose successor is to crash as well
	adminClient         *client.Client                // the administrator who moves leaders, or nil
	adminNode           *kernel.Node                  // of the mover
	keptDown            *broker                       // that is not to come back before all is healed, or nil
	fullDiskBroker      *broker                       // whose disk was the one that stayed full, or nil
	rewound             *rewoundBroker                // or nil
	clone               *clone                        // or nil
	// underMinISRUntil is until when each partition had fewer replicas in sync than min.insync.replicas asks for: Never if it still has.
	underMinISRUntil map[logKey]task.Instant
	// unconfirmedUntil is until when each partition waited for a second replica to confirm an
	// unverified one (rule S10): Never if it still waits.
	unconfirmedUntil map[logKey]task.Instant
	// leaderlessUntil is until when each partition had no leader: Never if it still has none.
	leaderlessUntil map[logKey]task.Instant
	assignments     map[logKey]assignment // who led each partition, and was in sync, when its metadata last changed
	// lastLeaderChange is when a partition last got another leader.
	lastLeaderChange task.Instant
	// fencedUntil is until when each broker was out of service: Never if it still is.
	fencedUntil map[int32]task.Instant
}

// processID is a process of a broker.
type processID struct {
	broker      int32
	incarnation uint64
}

// leaderTerm is who leads in an epoch, and since when he knows it.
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
		unconfirmedUntil: make(map[logKey]task.Instant),

		underMinISRUntil: make(map[logKey]task.Instant), leaderlessUntil: make(map[logKey]task.Instant), fencedUntil: make(map[int32]task.Instant), assignments: make(map[logKey]assignment),
	}
}

// onMetadataCommitted is given a batch that a broker takes for committed. Whoever says so first is believed if a majority of the voters has the
// batch durably; all others must say the same.
func (c *cluster) onMetadataCommitted(b *broker, batch []byte) {
	h, err := record.ParseHeader(batch)
	if err != nil {
		c.sim.reportInternalViolation("CommittedMetadata", fmt.Sprintf("broker %d commits what is no batch: %v", b.id, err))
		return
	}
	hash := kernel.HashBytes(batch)
	known, ok := c.batchHashes[h.BaseOffset]
	switch {
	case ok && known == hash:
		return
	case ok || h.BaseOffset != c.image.End:
		c.sim.reportInternalViolation("CommittedMetadata", fmt.Sprintf(
			"broker %d commits other metadata at offset %d, in epoch %d, than was committed there before: up to %d was",
			b.id, h.BaseOffset, h.LeaderEpoch, c.image.End))
		return
	}
	c.batchHashes[h.BaseOffset] = hash
	if err := cmp.Or(c.image.ApplyBatch(slices.Clone(batch)), c.applyVoterRecords(batch, &h)); err != nil {
		c.sim.reportInternalViolation("MetadataApplies", err.Error())
	}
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
}

// partition returns the partition as it is committed, or nil.
func (c *cluster) partition(key logKey) *metadata.Partition {
	return c.image.Partition(protocol.UUID(key.topic), key.partition)
}

// partitionByName returns the partition that clients know by this name, or nil.
func (c *cluster) partitionByName(p ledger.Partition) *metadata.Partition {
	if t := c.image.Topics.At(p.Topic); t != nil {
		return t.Partitions.At(p.Index)
	}
	return nil
}

// isInSync says whether the broker must hold all that was acknowledged of that partition: the only one always must.
func (b *broker) isInSync(key logKey) bool {
	return b.sim.cluster == nil || b.sim.cluster.isInSync(b.id, key)
}

// isInSync says whether the broker is one of the committed in-sync replicas.
func (c *cluster) isInSync(id int32, key logKey) bool {
	p := c.partition(key)
	return p != nil && p.IsInISR(id)
}

// pendingWork says what is not as it should be in a cluster without faults, or nothing.
func (c *cluster) pendingWork() string {
	if c.growth.pending != "" {
		return "the cluster is to grow, and " + c.growth.pending
	}
	for _, b := range c.sim.brokers {
		if end := b.process.Image().End; end != c.image.End {
			return fmt.Sprintf("broker %d knows the metadata up to %d of %d", b.id, end, c.image.End)
		}
	}
	for name, t := range c.image.Topics.All {
		for id, p := range t.Partitions.All {
			if p.Leader == metadata.NoLeader || len(p.ISR) < len(p.Replicas) || p.IsMoving() {
				return fmt.Sprintf("%s-%d is led by %d, and in sync are %d of %d, of which %d are leaving", name, id, p.Leader, p.ISR, p.Replicas, p.Removing)
			}
			if unverified := p.Unverified(); len(unverified) > 0 {
				return fmt.Sprintf("%s-%d has the unverified replicas %d", name, id, unverified)
			}
		}
	}
	return ""
}

// totalDurableEnd returns how far all replicas have come, of all partitions together.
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

// activeController returns the broker that decides for the others where they elect it, or nil.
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

// leaderReplica returns the partition at its leader, once he knows that he is.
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
