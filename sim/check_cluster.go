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

// These are the invariants. What they rest on is the committed metadata, and the logs
// of all brokers as they stand after each step.

// metadataKey is the metadata log's.
var metadataKey = logKey{topic: protocol.MetadataTopicID()}

// lookAtQuorum judges the broker as a voter, after a step.
func (b *broker) lookAtQuorum() {
	c := b.world.cluster
	if b.process.Image().End == c.image.End {
		b.watch.current = c.world.kernel.Now()
	}
	b.folder = b.process.Directory().Identity.Directory
	log := b.process.Directory().Find(protocol.MetadataTopicID(), 0)
	if log == nil {
		return
	}
	if log.End() < b.watch.metadataEnd { // a follower may cut what was never committed
		b.watch.promised[metadataKey] = min(b.watch.promised[metadataKey], log.End())
	}
	b.watch.metadataEnd = log.End()
	b.watch.promised[metadataKey] = max(b.watch.promised[metadataKey], log.StableEnd())
	q := b.process.Quorum()
	if q == nil || q.Leader() != b.id {
		return
	}
	epoch, now := q.Epoch(), reign{b.id, b.starts}
	if before, ok := c.reigns[epoch]; ok && before != now {
		c.world.judge("OneController", fmt.Sprintf("broker %d leads the metadata in epoch %d, in which broker %d led them, or an earlier process",
			b.id, epoch, before.broker))
	}
	c.reigns[epoch] = now
	b.judgeBeginning(q, epoch)
}

// judgeBeginning sees to it that a new leader takes nothing more for committed until a record of its own epoch is: the next leader may lack older ones,
// though a majority has them.
func (b *broker) judgeBeginning(q *quorum.Quorum, epoch int32) {
	committed, isEstablished := q.Committed()
	if s := &b.watch; s.elected != epoch {
		s.elected, s.committed = epoch, committed
	} else if committed > s.committed && !isEstablished {
		b.world.judge("CommittedByMajority", fmt.Sprintf("broker %d leads the metadata in epoch %d, and takes those up to %d for committed, instead of %d, before anything of that epoch is",
			b.id, epoch, committed, s.committed))
	}
}

// currentSince returns when the broker at the address last knew all that was committed: now, if nothing was committed since.
func (w *world) currentSince(address string) task.Instant {
	b := w.brokerAt(address)
	if former := w.formerOf(b.id); former != nil {
		b = former // it may be the one that answers
	}
	if b.process != nil && b.process.Image().End == w.cluster.image.End {
		return w.kernel.Now()
	}
	return b.watch.current
}

// judgeMajority sees to it that a majority of the voters has what is committed, durably.
func (c *cluster) judgeMajority(by *broker, end record.Offset) {
	have, ends := 0, ""
	voters := c.voters()
	for _, b := range voters {
		stable := c.voterEnd(b)
		ends += fmt.Sprintf(" %d:%d", b.id, stable)
		if stable >= end {
			have++
		}
	}
	least := len(voters)/2 + 1
	if q := by.process.Quorum(); q == nil || q.Voters() != len(voters) {
		least = (len(voters) + 1) / 2 // a majority of those who vote next
	}
	if have < least {
		c.world.judge("CommittedByMajority", fmt.Sprintf("broker %d takes the metadata up to %d for committed; durable at the voters is%s", by.id, end, ends))
	}
}

// stableMetadata returns how far the broker has the metadata log durably, or had when its process died.
func (b *broker) stableMetadata() record.Offset {
	if b.process != nil && b.process.Directory() != nil {
		if log := b.process.Directory().Find(protocol.MetadataTopicID(), 0); log != nil {
			return log.StableEnd()
		}
	}
	return b.watch.promised[metadataKey]
}

// judgeMembers sees to it that all in-sync and eligible replicas of the topics, as they are committed, have what was ever committed there: the
// controller may elect any of them.
func (c *cluster) judgeMembers(topics []protocol.UUID) {
	for _, id := range topics {
		t := c.image.Topic(id)
		if t == nil {
			continue
		}
		for _, p := range t.Partitions.All {
			c.judgeBacking(logKey{id, p.ID})
		}
	}
}

// judgeBacking does that for one partition.
func (c *cluster) judgeBacking(key logKey) {
	p, most := c.partition(key), c.world.committed[key]
	if p == nil {
		return
	}
	for _, id := range slices.Concat(p.ISR, p.ELR) {
		b := c.world.broker(id)
		if b.unclean || c.isSwapped(b) {
			continue // what it lost with the power it had reported rightly, under durability=replicated
		}
		if b.isNew && !p.IsInISR(id) {
			continue // its disk was replaced, which ends its eligibility when it registers
		}
		if end, same := b.backs(key, most); end < most.end || !same {
			lacks := fmt.Sprintf("does not have offset %d on its disk", end)
			if !same {
				lacks = fmt.Sprintf("has other records than those before offset %d", most.end)
			}
			c.world.judge("InSyncHasCommitted", fmt.Sprintf("%s-%d: all was committed up to offset %d, and broker %d, which counts as in sync or may lead, %s%s",
				p.Topic, p.ID, most.end-1, id, lacks, c.world.describe()))
		}
	}
}

// backs returns how far the broker has the partition durably, and whether that is the history of what was committed.
func (b *broker) backs(key logKey, most committed) (end record.Offset, same bool) {
	if b.process != nil && b.process.Directory() != nil {
		if log := b.process.Directory().Find(key.topic, key.partition); log != nil {
			return log.StableEnd(), log.StableEnd() < most.end || most.end == 0 || most.isIn(log)
		}
	}
	return b.watch.promised[key], true
}

// lookAtLeader judges a partition at a broker that leads it.
func (c *cluster) lookAtLeader(b *broker, p *replica.Partition, began bool) {
	key := logKey{p.Log.TopicID, p.Log.Partition}
	_, epoch := p.Leader()
	at, now := leadership{key, epoch}, reign{b.id, b.starts}
	before, ok := c.leaders[at]
	if ok && before.reign != now {
		c.world.judge("OneLeader", fmt.Sprintf("%s: broker %d leads in epoch %d, in which broker %d led, or an earlier process",
			p.Log.Name, b.id, epoch, before.broker))
	}
	if !ok || before.reign != now {
		c.leaders[at] = led{now, c.world.kernel.Now()}
	}
	if began {
		c.succeeded(b)
	}
	most := c.world.committed[key]
	// What later leaders have committed is no business of a broker that learns late that it led in this epoch.
	if began && (!b.unclean || c.isRewound(b)) && most.by < epoch && (p.Log.End() < most.end || most.end > 0 && !most.isIn(p.Log)) {
		c.world.judge("LeaderHasCommitted", fmt.Sprintf("%s: all was committed up to offset %d, in epoch %d, and broker %d leads in epoch %d with other records, or none from offset %d on",
			p.Log.Name, most.end-1, most.by, b.id, epoch, min(p.Log.End(), most.end-1)))
	}
	if high := p.HighWatermark(); high > most.end {
		most = committedIn(p.Log, high)
		most.by = epoch
		c.world.committed[key] = most
		c.judgeBacking(key)
	}
}

// judgeDisk compares the broker's disk with what was acknowledged, of the partitions with which it is in sync.
func (c *cluster) judgeDisk(b *broker, held ledger.Holding) {
	c.world.ledger.JudgeDiskOf(fmt.Sprintf("broker %d's disk", b.id), held, func(name ledger.Partition) bool {
		p := c.named(name)
		return p != nil && p.IsInISR(b.id) && !c.isSwapped(b)
	})
}

// judgeImages sees to it that all brokers know the same metadata in the end, whether they learned them record by record or from a snapshot.
func (c *cluster) judgeImages() {
	want := encoded(&c.image)
	for _, b := range c.world.brokers {
		if b.process == nil || b.process.Image().End != c.image.End {
			continue // that it lags was judged
		}
		if got := encoded(b.process.Image()); !slices.Equal(got, want) {
			at := 0
			for at < min(len(got), len(want)) && got[at] == want[at] {
				at++
			}
			c.world.judge("MetadataAgree", fmt.Sprintf("at offset %d broker %d has %d records of metadata, and committed are %d; record %d differs",
				c.image.End, b.id, len(got), len(want), at))
		}
	}
}

// encoded returns what the image holds as records, in bytes.
func encoded(image *metadata.Image) (all []string) {
	for _, r := range image.Records() {
		p, err := protocol.AppendRecord(nil, r)
		if err != nil {
			panic(err) // it was read from such bytes
		}
		all = append(all, string(p))
	}
	return all
}
