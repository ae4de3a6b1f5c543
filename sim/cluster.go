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
// each of them must say the same (cluster_judges.go).

// cluster is what is known of several brokers.
type cluster struct {
	world   *world
	image   metadata.Image           // what is committed
	batches map[record.Offset]uint64 // the hash of each committed batch, by its base offset
	seats   []raft.Voter             // who votes, as it is committed; with their data folders from kraft.version=1 on
	growth  growth                   // of a cluster that began as a single broker
	asked   task.Instant             // until when a change of voters may begin that an operator has asked for
	holds   bool                     // nobody changes who votes: a broker is out
	reigns  map[int32]reign          // who led the metadata in each epoch
	leaders map[leadership]led       // who led each partition in each of its epochs
	deposed *plan.Fault              // whose successor is to crash as well
	mover   *client.Client           // the administrator who moves leaders, or nil
	desk    *kernel.Node             // of the mover
	away    *broker                  // that is not to come back before all is healed, or nil
	filled  *broker                  // whose disk was the one that stayed full, or nil
	rewound *rewound                 // or nil
	clone   *clone                   // or nil
	// fewUntil is until when each partition had fewer replicas in sync than min.insync.replicas asks for: Never if it still has.
	fewUntil map[logKey]task.Instant
	// unconfirmedUntil is until when each partition waited for a second replica to confirm an
	// unverified one (rule S10): Never if it still waits.
	unconfirmedUntil map[logKey]task.Instant
	// unledUntil is until when each partition had no leader: Never if it still has none.
	unledUntil map[logKey]task.Instant
	lineups    map[logKey]lineup // who led each partition, and was in sync, when its metadata last changed
	// ledAnew is when a partition last got another leader.
	ledAnew task.Instant
	// outUntil is until when each broker was out of service: Never if it still is.
	outUntil map[int32]task.Instant
}

// reign is a process of a broker.
type reign struct {
	broker int32
	start  uint64
}

// led is who leads in an epoch, and since when he knows it.
type led struct {
	reign
	since task.Instant
}

// leadership is a partition and one of its leader epochs.
type leadership struct {
	logKey
	epoch record.LeaderEpoch
}

func newCluster(w *world) *cluster {
	return &cluster{
		world: w, batches: make(map[record.Offset]uint64), reigns: make(map[int32]reign), leaders: make(map[leadership]led),
		unconfirmedUntil: make(map[logKey]task.Instant),

		fewUntil: make(map[logKey]task.Instant), unledUntil: make(map[logKey]task.Instant), outUntil: make(map[int32]task.Instant), lineups: make(map[logKey]lineup),
	}
}

// committed is given a batch that a broker takes for committed. Whoever says so first is believed if a majority of the voters has the
// batch durably; all others must say the same.
func (c *cluster) committed(b *broker, batch []byte) {
	h, err := record.ParseHeader(batch)
	if err != nil {
		c.world.judge("CommittedMetadata", fmt.Sprintf("broker %d commits what is no batch: %v", b.id, err))
		return
	}
	hash := kernel.HashBytes(batch)
	known, ok := c.batches[h.BaseOffset]
	switch {
	case ok && known == hash:
		return
	case ok || h.BaseOffset != c.image.End:
		c.world.judge("CommittedMetadata", fmt.Sprintf(
			"broker %d commits other metadata at offset %d, in epoch %d, than was committed there before: up to %d was",
			b.id, h.BaseOffset, h.LeaderEpoch, c.image.End))
		return
	}
	c.batches[h.BaseOffset] = hash
	if err := cmp.Or(c.image.ApplyBatch(slices.Clone(batch)), c.noteSeats(batch, &h)); err != nil {
		c.world.judge("MetadataApplies", err.Error())
	}
	c.checkRewound()
	c.checkClone()
	c.forgive()
	c.judgeMajority(b, h.EndOffset())
	changed := c.image.TakeChanged()
	c.tellElected(changed)
	c.judgeMembers(changed)
	c.noteFew(changed)
	c.judgeLost(changed)
	c.noteOut()
}

// partition returns the partition as it is committed, or nil.
func (c *cluster) partition(key logKey) *metadata.Partition {
	return c.image.Partition(protocol.UUID(key.topic), key.partition)
}

// named returns the partition that clients know by this name, or nil.
func (c *cluster) named(p ledger.Partition) *metadata.Partition {
	if t := c.image.Topics.At(p.Topic); t != nil {
		return t.Partitions.At(p.Index)
	}
	return nil
}

// inSyncWith says whether the broker must hold all that was acknowledged of that partition: the only one always must.
func (b *broker) inSyncWith(key logKey) bool {
	return b.world.cluster == nil || b.world.cluster.inSync(b.id, key)
}

// inSync says whether the broker is one of the committed in-sync replicas.
func (c *cluster) inSync(id int32, key logKey) bool {
	p := c.partition(key)
	return p != nil && p.IsInISR(id)
}

// unsettled says what is not as it should be in a cluster without faults, or nothing.
func (c *cluster) unsettled() string {
	if c.growth.lacks != "" {
		return "the cluster is to grow, and " + c.growth.lacks
	}
	for _, b := range c.world.brokers {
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

// copied returns how far all replicas have come, of all partitions together.
func (c *cluster) copied() (total int64) {
	for _, b := range c.world.brokers {
		if b.process == nil || b.process.Replicas() == nil {
			continue
		}
		for p := range b.process.Replicas().All {
			total += int64(p.Log.StableEnd())
		}
	}
	return total
}

// controller returns the broker that decides for the others where they elect it, or nil.
func (w *world) controller() *broker {
	if w.cluster == nil {
		return nil
	}
	for _, b := range w.brokers {
		if b.process != nil && b.process.Quorum() != nil && b.process.Quorum().Leads() {
			return b
		}
	}
	return nil
}

// leading returns the partition at its leader, once he knows that he is.
func (w *world) leading(p *metadata.Partition) *replica.Partition {
	b := w.broker(p.Leader)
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
