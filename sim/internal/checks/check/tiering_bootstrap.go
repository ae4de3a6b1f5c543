package check

import (
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file checks the logs that restart from the object store (rule R7), and the log with which a
// recovering leader begins to lead (rule R12). Scenarios change the store directly, and have their own
// model of the result.

// producersOf returns the producer ID of each batch of an object, or -1 for a batch without sequences.
func producersOf(object []byte, batches []ledger.StoredBatch) (ids []int64) {
	const producerIDPosition, baseSequencePosition = 43, 53
	for _, b := range batches {
		header, id := object[b.Position:], int64(-1)
		if int32(binary.BigEndian.Uint32(header[baseSequencePosition:])) >= 0 {
			id = int64(binary.BigEndian.Uint64(header[producerIDPosition:]))
		}
		ids = append(ids, id)
	}
	return ids
}

// checkBootstrap checks that a log which has restarted above its end knows the last producer before its
// new start. Earlier ones may have exceeded a limit.
func (c *Tiering) checkBootstrap(b *view.Broker, log *storage.Log) {
	const day = 24 * time.Hour // the last phase of a run advances the wall clocks by more
	mayHaveExpired := b.RunningConfig.Duration("producer.id.expiration.ms") < day ||
		c.env.MaxClockShift > (day/2).Milliseconds()
	if c.env.IsScenario || !c.env.enforces("UnjustifiedBootstrap", !mayHaveExpired) {
		return
	}
	id, offset := c.lastRemoteProducer(log)
	isKnown := slices.ContainsFunc(slices.Collect(log.ActiveProducers), func(p storage.ActiveProducer) bool { return p.ID == id })
	if id >= 0 && !isKnown {
		c.env.reportInternalf("UnjustifiedBootstrap", "broker %d restarts %s at offset %d without producer %d, which has written offset %d",
			violation.Node(b.ID), violation.Partition(log.Name), log.LocalStart(), id, violation.Offset(offset))
	}
}

// lastRemoteProducer returns the last producer ID and its offset in the object that has the log's last
// remote record, or -1.
func (c *Tiering) lastRemoteProducer(log *storage.Log) (id, offset int64) {
	end, epoch := int64(log.LocalStart()), int32(log.Epochs().At(log.LocalStart()-1))
	for _, o := range c.partition(view.KeyOfLog(log)).Objects {
		if o.Epoch != epoch || o.Base >= end || o.End < end {
			continue
		}
		sent := c.sent[o.Name]
		for i, batch := range slices.Backward(sent.batches) {
			if sent.producers[i] >= 0 && batch.Base >= int64(log.Start()) && batch.End <= end {
				return sent.producers[i], batch.Base
			}
		}
	}
	return -1, -1
}

// historyEnd is the last leader epoch and the end offset of a log or an object.
type historyEnd struct {
	epoch int32
	end   int64
}

func (h historyEnd) compare(other historyEnd) int {
	return cmp.Or(cmp.Compare(h.epoch, other.epoch), cmp.Compare(h.end, other.end))
}

func endOfObject(o *ledger.Object) historyEnd { return historyEnd{o.Epoch, o.End} }

// endBeforeEpoch returns where the log's records of the epochs before the given one end.
func endBeforeEpoch(log *storage.Log, epoch record.LeaderEpoch) historyEnd {
	h := historyEnd{int32(log.Epochs().Before()), int64(log.End())}
	for _, e := range log.Epochs().All() {
		if e.Epoch >= epoch {
			return historyEnd{h.epoch, int64(e.Start)}
		}
		h.epoch = int32(e.Epoch)
	}
	return h
}

// election is what was true when a replica learned that it is a recovering leader.
type election struct {
	at      task.Instant
	own     historyEnd
	objects []*ledger.Object // any listing from then on has those that are not deleted
}

// observeRecovery follows a replica from its election as a recovering leader until it leads.
func (c *Tiering) observeRecovery(b *view.Broker, p *replica.Partition, r *tieredReplica, isReopened bool) {
	if leader, epoch := p.Leader(); isReopened || epoch != r.leaderEpoch {
		r.leaderEpoch, r.election = epoch, nil
		known := b.Process.Image().Partition(p.Log.TopicID, p.ID)
		isRecovering := known != nil && known.Recovering && leader == b.ID && known.LeaderEpoch == int32(epoch)
		if isRecovering && r.IsTiered && !c.env.IsScenario {
			objects := c.partition(view.KeyOfLog(p.Log)).Objects
			r.election = &election{c.env.Now(), endBeforeEpoch(p.Log, epoch), slices.Clone(objects)}
			c.env.Probe("tiered-leader-recovering")
		}
	}
	if r.election != nil && p.IsLeader() {
		c.checkRecovery(b, p, r)
		r.election = nil
	}
}

// checkRecovery checks that the log is not older than it was at the election, nor than the store's
// newest history. A listing with a fault may lack any object.
func (c *Tiering) checkRecovery(b *view.Broker, p *replica.Partition, r *tieredReplica) {
	log, e := p.Log, r.election
	hasListedAll := c.env.Causes.Until(excuse.StoreError|excuse.SlowStore, b.Place()) < e.at
	if !c.env.enforces("UnjustifiedBootstrap", hasListedAll && r.IsTiered && !b.IsZombie) {
		return
	}
	own := endBeforeEpoch(log, r.leaderEpoch)
	if own.end == e.own.end { // the new leader epoch replaces an earlier one that has no records
		own.epoch = max(own.epoch, e.own.epoch)
	}
	if own.end > int64(log.Start()) && own.compare(e.own) < 0 {
		c.env.reportInternalf("UnjustifiedBootstrap",
			"broker %d leads %s from offset %d after epoch %d, but its own log was newer: it ended at %d in epoch %d",
			violation.Node(b.ID), violation.Partition(log.Name), violation.Offset(own.end), own.epoch, e.own.end, e.own.epoch)
	}
	stored := c.partition(view.KeyOfLog(log))
	generation := int64(b.Process.Image().ObjectGeneration(log.TopicID))
	live := slices.DeleteFunc(e.objects, func(o *ledger.Object) bool {
		return generationOf(o) < generation || o.End <= stored.markedEnd(o.Epoch) || !slices.Contains(stored.Objects, o)
	})
	if len(live) == 0 {
		return
	}
	newest := slices.MaxFunc(live, func(a, b *ledger.Object) int { return endOfObject(a).compare(endOfObject(b)) })
	if newest.Epoch > e.own.epoch && newest.End <= e.own.end {
		c.env.Probe("tiered-leader-diverged")
	}
	// A leader may end before a gap, which an interrupted upload leaves.
	hasGap := !reachesBack(live, newest, max(int64(log.LocalStart()), stored.markedEnd(newest.Epoch)))
	if !hasGap && newest.End > int64(log.Start()) && own.compare(endOfObject(newest)) < 0 {
		c.env.reportInternalf("UnjustifiedBootstrap",
			"broker %d leads %s from offset %d after epoch %d, but the object store is newer: it ends at %d in epoch %d",
			violation.Node(b.ID), violation.Partition(log.Name), violation.Offset(own.end), own.epoch, newest.End, newest.Epoch)
	}
}

// markedEnd returns the offset below which start markers have given up the records of the epoch.
func (p *tieredPartition) markedEnd(epoch int32) (end int64) {
	for _, m := range p.everMarkers {
		if m.Epoch >= epoch {
			end = max(end, m.End)
		}
	}
	return end
}

// reachesBack reports whether objects whose epochs do not decrease cover the offsets from the given one
// up to the last object.
func reachesBack(objects []*ledger.Object, last *ledger.Object, from int64) bool {
	for last.Base > from {
		var previous *ledger.Object
		for _, o := range objects {
			precedes := o.Base < last.Base && last.Base <= o.End && o.Epoch <= last.Epoch
			if precedes && (previous == nil || o.Epoch > previous.Epoch) {
				previous = o
			}
		}
		if previous == nil {
			return false
		}
		last = previous
	}
	return true
}

// HasObjectAfter reports whether the store has records of the partition from a later leader epoch.
func (c *Tiering) HasObjectAfter(key view.LogKey, epoch int32) bool {
	stored := c.partitions[key]
	return stored != nil && slices.ContainsFunc(stored.Objects, func(o *ledger.Object) bool { return o.Epoch > epoch })
}
