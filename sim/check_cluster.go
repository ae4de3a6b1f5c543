package sim

import (
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/ledger"
)

// The invariants of replication and of the metadata quorum. They are checked against the committed
// metadata and the logs of all brokers after each step.

// metadataKey identifies the metadata log.
var metadataKey = logKey{topic: protocol.MetadataTopicID()}

// checkQuorum checks the broker's role in the metadata quorum after a step.
func (b *broker) checkQuorum() {
	c := b.sim.cluster
	if b.process.Image().End == c.image.End {
		b.observed.metadataCurrentAt = c.sim.kernel.Now()
	}
	b.directoryID = b.process.Directory().Identity.Directory
	log := b.process.Directory().Find(protocol.MetadataTopicID(), 0)
	if log == nil {
		return
	}
	b.trackVoterTruncation(log.End())
	if log.End() < b.observed.metadataEnd { // a follower may truncate uncommitted records
		b.observed.durableEnds[metadataKey] = min(b.observed.durableEnds[metadataKey], log.End())
	}
	b.observed.metadataEnd = log.End()
	b.observed.durableEnds[metadataKey] = max(b.observed.durableEnds[metadataKey], log.DurableEnd())
	q := b.process.Quorum()
	if q == nil || q.Leader() != b.id {
		return
	}
	epoch, now := q.Epoch(), processID{b.id, b.starts}
	if before, ok := c.controllers[epoch]; ok && before != now {
		c.sim.reportInternalViolation("OneController", fmt.Sprintf("broker %d leads the metadata quorum in epoch %d, which another process of broker %d already led",
			b.id, epoch, before.broker))
	}
	if _, isKnown := c.controllers[epoch]; !isKnown {
		c.lastControllerChange = c.sim.kernel.Now()
	}
	c.controllers[epoch] = now
	c.trackAppendedVoters(q)
	b.checkNewLeaderCommit(q, epoch)
}

// checkNewLeaderCommit checks that a new Raft leader does not advance the commit offset until a
// record of its own epoch is committed. The next leader may lack older records even if a majority
// has them.
func (b *broker) checkNewLeaderCommit(q *quorum.Quorum, epoch int32) {
	committed, isEstablished := q.Committed()
	if s := &b.observed; s.controllerEpoch != epoch {
		s.controllerEpoch, s.committedAtElection = epoch, committed
	} else if committed > s.committedAtElection && !isEstablished {
		b.sim.reportInternalViolation("CommittedByMajority", fmt.Sprintf("broker %d leads the metadata quorum in epoch %d and advanced the commit offset to %d (from %d) before committing a record of that epoch",
			b.id, epoch, committed, s.committedAtElection))
	}
}

// metadataCurrentAt returns the latest time at which the broker at the address had all committed
// metadata. That is now if it has all of it.
func (s *simulation) metadataCurrentAt(address string) task.Instant {
	b := s.brokerAt(address)
	if zombie := s.zombieOf(b.id); zombie != nil {
		b = zombie // the zombie may be the process that responds
	}
	if b.process != nil && b.process.Image().End == s.cluster.image.End {
		return s.kernel.Now()
	}
	return b.observed.metadataCurrentAt
}

// durableMetadataEnd returns the durable end of the broker's metadata log, or its last known value
// if no process is running.
func (b *broker) durableMetadataEnd() record.Offset {
	if b.process != nil && b.process.Directory() != nil {
		if log := b.process.Directory().Find(protocol.MetadataTopicID(), 0); log != nil {
			return log.DurableEnd()
		}
	}
	return b.observed.durableEnds[metadataKey]
}

// checkISRsHaveCommitted checks that every ISR and ELR member of the topics has all records that
// were ever committed, because the controller may elect any of them.
func (c *cluster) checkISRsHaveCommitted(topics []protocol.UUID) {
	for _, id := range topics {
		t := c.image.Topic(id)
		if t == nil {
			continue
		}
		for _, p := range t.Partitions.All {
			c.checkISRHasCommitted(logKey{id, p.ID})
		}
	}
}

// checkISRHasCommitted checks that every ISR and ELR member of one partition has all records that
// were ever committed.
func (c *cluster) checkISRHasCommitted(key logKey) {
	p, committed := c.partition(key), c.sim.committed[key]
	if p == nil {
		return
	}
	for _, id := range slices.Concat(p.ISR, p.ELR) {
		b := c.sim.broker(id)
		mayLackRecords := b.lostAckedData || c.hasUnreportedPowerLoss(b) || c.hasUndetectedDiskLoss(b)
		if c.sim.causes.Count("InSyncHasCommitted", !mayLackRecords); mayLackRecords {
			continue // the broker reported its log end correctly before it lost data, as durability=replicated allows
		}
		if b.hasNewDisk && !p.IsInISR(id) {
			continue // the broker's disk was replaced; it leaves the ELR when it registers
		}
		if end, same := b.durableEndOf(key, committed); end < committed.end || !same {
			missing := fmt.Sprintf("does not have offset %d on disk", end)
			if !same {
				missing = fmt.Sprintf("has a divergent log before offset %d", committed.end)
			}
			c.sim.reportInternalViolation("InSyncHasCommitted", fmt.Sprintf("%s-%d: records are committed through offset %d, but ISR or ELR member broker %d %s%s",
				p.Topic, p.ID, committed.end-1, id, missing, c.sim.describeReplicas()))
		}
	}
}

// durableEndOf returns the durable end of the broker's replica, and whether its history matches the
// committed one.
func (b *broker) durableEndOf(key logKey, committed commitPoint) (end record.Offset, same bool) {
	if b.process != nil && b.process.Directory() != nil {
		if log := b.process.Directory().Find(key.topic, key.partition); log != nil {
			return log.DurableEnd(), log.DurableEnd() < committed.end || committed.end == 0 || committed.matches(log)
		}
	}
	return b.observed.durableEnds[key], true
}

// checkLeader checks the leader replica of a partition. began is set in the first step of a leader
// epoch.
func (c *cluster) checkLeader(b *broker, p *replica.Partition, began bool) {
	key := logKey{p.Log.TopicID, p.Log.Partition}
	_, epoch := p.Leader()
	at, now := partitionEpoch{key, epoch}, processID{b.id, b.starts}
	before, ok := c.leaders[at]
	if ok && before.processID != now {
		c.sim.reportInternalViolation("OneLeader", fmt.Sprintf("%s: broker %d leads in epoch %d, which another process of broker %d already led",
			p.Log.Name, b.id, epoch, before.broker))
	}
	if !ok || before.processID != now {
		c.leaders[at] = leaderTerm{now, c.sim.kernel.Now()}
	}
	if began {
		c.onBecameLeader(b)
		c.sim.causes.Count("LeaderHasCommitted", !b.lostAckedData || c.isRewound(b))
	}
	committed := c.sim.committed[key]
	// A broker that learns late of its leadership need not have what later leaders committed.
	if began && (!b.lostAckedData || c.isRewound(b)) && committed.committedInEpoch < epoch && (p.Log.End() < committed.end || committed.end > 0 && !committed.matches(p.Log)) {
		c.sim.reportInternalViolation("LeaderHasCommitted", fmt.Sprintf("%s: records through offset %d were committed in epoch %d, but broker %d leads in epoch %d with a log that is divergent or missing at offset %d",
			p.Log.Name, committed.end-1, committed.committedInEpoch, b.id, epoch, min(p.Log.End(), committed.end-1)))
	}
	if high := p.HighWatermark(); high > committed.end && !c.commitsOnlyDeleted(key, p) {
		committed = commitPointAt(p.Log, high)
		committed.committedInEpoch = epoch
		c.sim.committed[key] = committed
		c.sim.copies.onCommit(p.Log, high)
		c.checkISRHasCommitted(key)
	}
}

// commitsOnlyDeleted reports whether a leader's high watermark is merely its log start offset,
// while a blackout has left the partition with an unverified member. Retention may have deleted
// records on the leader that the member had not synced. The member need not have those offsets
// until it is verified (guarantee C4).
func (c *cluster) commitsOnlyDeleted(key logKey, leader *replica.Partition) bool {
	p := c.partition(key)
	return c.sim.lastBlackout != 0 && leader.HighWatermark() == leader.Log.Start() && p != nil && len(p.Unverified()) > 0
}

// checkDisk checks that the broker's disk has all acknowledged records of the partitions whose ISR
// it is in, except in replicas with unrepaired damage.
func (c *cluster) checkDisk(b *broker, held ledger.DiskContents) {
	c.sim.ledger.CheckDiskPartitions(fmt.Sprintf("broker %d's disk", b.id), held, func(name ledger.Partition) bool {
		p := c.partitionByName(name)
		isDamaged := c.hasDamage(func(d *replicaDamage) bool { return d.broker == b && d.name == name.String() })
		return p != nil && p.IsInISR(b.id) && !isDamaged && !c.hasUnreportedPowerLoss(b) && !c.hasUndetectedDiskLoss(b)
	})
}

// checkMetadataConverged checks that all brokers end up with the same metadata, whether they
// replayed records or loaded a snapshot.
func (c *cluster) checkMetadataConverged() {
	want := encodeImage(&c.image)
	for _, b := range c.sim.brokers {
		if b.process == nil || b.process.Image().End != c.image.End {
			continue // lag is checked elsewhere
		}
		if got := encodeImage(b.process.Image()); !slices.Equal(got, want) {
			at := 0
			for at < min(len(got), len(want)) && got[at] == want[at] {
				at++
			}
			c.sim.reportInternalViolation("MetadataAgree", fmt.Sprintf("metadata image at offset %d: broker %d has %d records, want %d; record %d differs",
				c.image.End, b.id, len(got), len(want), at))
		}
	}
}

// encodeImage returns the encoded records of the image.
func encodeImage(image *metadata.Image) (all []string) {
	for _, r := range image.Records() {
		p, err := protocol.AppendRecord(nil, r)
		if err != nil {
			panic(err) // the records were decoded from this format
		}
		all = append(all, string(p))
	}
	return all
}
