package inspect

import (
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Committed offsets are read from __consumer_offsets, below its high watermark. So they include those
// of any client and of transactions, commits whose response was lost, and deletions.

// offsetCommit is an offset record, or its tombstone.
type offsetCommit struct {
	log   *Log
	group string
	value optionalOffset
}

// offsetReplay is the progress of replaying one partition of __consumer_offsets.
type offsetReplay struct {
	epoch   int32              // the newest of a leader
	batches []*Batch           // those applied, in order
	pending map[int64][]*Batch // of open transactions, by producer ID
	// sources has the offset of the batch from which each track has its value.
	sources map[*track[optionalOffset]]int64
}

// decodeOffsetCommits returns the offset records of an uncompressed batch of __consumer_offsets.
func (r *Recorder) decodeOffsetCommits(h *record.Header, batch []byte) (commits []offsetCommit) {
	_ = record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(one *record.Record) error { // checkers report errors
		decoded, _ := protocol.ConsumerOffsets.DecodeKey(one.Key)
		key, isOffset := decoded.(*protocol.OffsetCommitKey)
		if !isOffset {
			return nil
		}
		c := offsetCommit{log: r.findLog(key.Topic, protocol.UUID{}, key.Partition), group: strings.Clone(key.Group)}
		decoded, _, _ = protocol.ConsumerOffsets.DecodeValue(key.APIKey(), one.Value)
		if value, exists := decoded.(*protocol.OffsetCommitValue); exists {
			c.value = optionalOffset{value.Offset, true}
		}
		if c.log != nil {
			commits = append(commits, c)
		}
		return nil
	})
	return commits
}

// replayOffsets applies the batches that a leader of a partition of __consumer_offsets has committed.
func (r *Recorder) replayOffsets(l *Log, leader *Replica) {
	p := &l.replay
	if leader.LeaderEpoch < p.epoch {
		return
	}
	p.epoch = leader.LeaderEpoch
	isLost := func(b *Batch) bool { return b.Base >= leader.LogStart && leader.epochAt(b.Base) != b.Epoch }
	if n := len(p.batches); n == 0 || isLost(p.batches[n-1]) {
		r.rewindOffsets(p, slices.DeleteFunc(p.batches, isLost))
	}
	next := leader.LogStart
	if n := len(p.batches); n > 0 {
		next = max(next, p.batches[n-1].End)
	}
	batchAt := func(offset int64) *Batch { return l.batchAt(leader.epochAt(offset), offset) }
	for b := batchAt(next); b != nil && b.End <= leader.HighWatermark; b = batchAt(b.End) {
		for _, c := range r.applyOffsets(p, b) {
			if c.value.exists {
				r.addOfLog(c.log, KindGroup, "group %s has the committed offset %d for %s", c.group, c.value.offset, c.log.Name)
			} else {
				r.addOfLog(c.log, KindGroup, "the committed offset of group %s for %s is deleted", c.group, c.log.Name)
			}
		}
	}
}

// rewindOffsets restarts a replay with the batches that have survived an unclean election or a blackout.
func (r *Recorder) rewindOffsets(p *offsetReplay, kept []*Batch) {
	for history := range p.sources {
		history.set(r, optionalOffset{})
	}
	p.batches, p.pending, p.sources = nil, make(map[int64][]*Batch), make(map[*track[optionalOffset]]int64)
	for _, b := range kept {
		r.applyOffsets(p, b)
	}
}

// applyOffsets applies the next batch, and returns the records that have changed an offset.
func (r *Recorder) applyOffsets(p *offsetReplay, next *Batch) (changes []offsetCommit) {
	p.batches = append(p.batches, next)
	var effective []*Batch
	switch {
	case next.marker != "":
		if next.marker == "commit" {
			effective = p.pending[next.producerID]
		}
		delete(p.pending, next.producerID)
	case next.isTransactional:
		p.pending[next.producerID] = append(p.pending[next.producerID], next)
	default:
		effective = []*Batch{next}
	}
	for _, b := range effective {
		for _, c := range b.commits {
			if c.log.committed[c.group] == nil {
				c.log.committed[c.group] = new(track[optionalOffset])
			}
			history := c.log.committed[c.group]
			if b.Base < p.sources[history] { // a later record has overtaken the transaction
				continue
			}
			p.sources[history] = b.Base
			if history.last() != c.value {
				history.set(r, c.value)
				changes = append(changes, c)
			}
		}
	}
	return changes
}
