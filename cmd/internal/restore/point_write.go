package restore

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"time"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// busyBackoff is the delay before an append that the directory has rejected as busy is repeated.
const busyBackoff = time.Millisecond

// Write formats an empty data directory as one node of the new cluster, and closes it.
func (p *pointPlan) Write(t *task.Task, e env.Env, o storage.Options, settings *config.Settings) error {
	o.ClusterID, o.Durability, o.ScrubBytes = p.identity.String(), storage.Fsync, 0
	e.Random = p.identity.randomOf(o.NodeID)
	d, err := storage.Open(t, e, o)
	if err != nil {
		return err
	}
	err = p.writeLogs(t, e, d, settings)
	if err == nil {
		err = p.beginHistory(t, e, d)
	}
	return cmp.Or(err, d.Close(t))
}

// replica is a partition of the node that is being restored.
type replica struct {
	topic  string
	copied archive.Log // without the chunks that the directory already has
	losses []loss
	log    *storage.Log // nil in a dry run
}

// findReplicas sets p.replicas, and returns their copies.
func (p *pointPlan) findReplicas(node int32) (copies []*archive.Log) {
	earlier := map[string][]loss{}
	for _, l := range p.losses {
		name := fmt.Sprintf("%s-%d", l.Topic, l.Partition)
		earlier[name] = append(earlier[name], l)
	}
	p.replicas = map[archive.LogID]*replica{}
	for name, topic := range p.image.Topics.All {
		for index, partition := range topic.Partitions.All {
			if isReplica(partition, node) {
				r := &replica{topic: name, copied: *p.point.Log(partition), losses: earlier[fmt.Sprintf("%s-%d", name, index)]}
				p.replicas[r.copied.LogID], copies = r, append(copies, &r.copied)
			}
		}
	}
	return copies
}

func (p *pointPlan) newReader(copies []*archive.Log) *archive.Reader {
	total := int64(0)
	for _, l := range copies {
		total += l.Bytes()
	}
	p.progress.Expect(total)
	return p.archive.NewReader(copies)
}

// openLog creates the replica's log, unless an earlier run has.
func (p *pointPlan) openLog(d *storage.Directory, r *replica, settings *config.Settings) error {
	topic, index := p.image.Topics.At(r.topic).ID, r.copied.Partition
	r.log = d.Find(topic, index)
	if r.log == nil {
		r.log = d.Create(topic, index, fmt.Sprintf("%s-%d", r.topic, index))
	}
	if r.log.IsCorrupt() {
		return fmt.Errorf("partition %s of the unfinished restore is corrupt; delete everything in %s", r.log.Name, d.Path())
	}
	configs := settings.OfTopic(func(key string) (string, bool) { return p.image.Setting(r.topic, key) })
	r.log.LimitSegments(configs.Int("segment.bytes"), configs.Duration("segment.ms"))
	if start := record.Offset(r.copied.Start); r.log.End() <= start {
		r.log.Reset(start)
	}
	r.log.AdvanceHighWatermark(r.log.End())
	for len(r.copied.Chunks) > 0 && r.copied.Chunks[0].End <= int64(r.log.End()) {
		r.copied.Chunks = r.copied.Chunks[1:]
	}
	return nil
}

// writeLogs appends what the node's replicas lack.
func (p *pointPlan) writeLogs(t *task.Task, e env.Env, d *storage.Directory, settings *config.Settings) error {
	// The directory is locked by now, so another restore has either finished or stopped.
	if _, err := os.Lstat(markerPath(d.Path())); err != nil {
		return fmt.Errorf("another restore has completed the directory: %w", err)
	}
	if unfinished := d.Find(protocol.MetadataTopicID(), 0); unfinished != nil {
		d.Drop(unfinished)
	}
	copies := p.findReplicas(d.Identity.NodeID)
	for _, l := range copies {
		if err := p.openLog(d, p.replicas[l.LogID], settings); err != nil {
			return err
		}
		t.Yield()
	}
	reader := p.newReader(copies)
	next := func() (pieces []archive.Piece, err error) {
		_, _ = e.Work.Do(func(int) { pieces, err = reader.Next() }).Wait(t) // off the loop, which keeps writing
		return pieces, err
	}
	for {
		pieces, err := next()
		if len(pieces) == 0 {
			return err
		}
		err = p.writePieces(t, d, pieces)
		if errors.Is(err, errDamaged) {
			return cmp.Or(p.findLosses(next), err) // so that the operator decides about the whole loss
		}
		if err != nil {
			return err
		}
	}
}

// writePieces appends the chunks of one pack.
func (p *pointPlan) writePieces(t *task.Task, d *storage.Directory, pieces []archive.Piece) error {
	known, salvaged := len(p.losses), map[int][]archive.Part{}
	for i, piece := range pieces {
		if piece.Damage != nil {
			salvaged[i] = p.salvage(piece)
		}
	}
	// A loss is recorded before its gap, because a run that resumes does not read that chunk again.
	if added := p.losses[known:]; len(added) > 0 {
		if !p.acceptsLoss {
			return errDamaged
		}
		if err := recordLosses(d.Path(), added); err != nil {
			return err
		}
	}
	for i, piece := range pieces {
		r := p.replicas[piece.Log.LogID]
		if piece.Damage != nil {
			piece.Batches = fillGaps(salvaged[i], max(r.log.Epochs().Latest(), 0))
		}
		if err := r.appendBatches(t, d, piece); err != nil {
			return fmt.Errorf("partition %s: %w", r.log.Name, err)
		}
		p.progress.Add(piece.Bytes, piece.Bytes)
	}
	return nil
}

// appendBatches appends a chunk as a follower would, which keeps offsets and leader epochs.
func (r *replica) appendBatches(t *task.Task, d *storage.Directory, piece archive.Piece) error {
	for rest := piece.Batches; len(rest) > 0; {
		h, err := record.Check(rest)
		if err == nil {
			err = r.log.CheckCapacity(h.Length) // the backpressure of a producer, which bounds the memory
		}
		if err == nil && h.EndOffset() > r.log.End() {
			_, err = r.log.AppendAsFollower(abortIfInDoubt(r.log, r.losses, rest[:h.Length], &h))
		}
		switch {
		case err == nil:
			rest = rest[h.Length:]
		case errors.Is(err, storage.ErrBusy) && d.Failure() == nil:
			t.Sleep(t.Loop().Now().Add(busyBackoff))
		default:
			return cmp.Or(d.Failure(), err)
		}
		r.log.AdvanceHighWatermark(r.log.End()) // the log keeps uncommitted batches in memory
	}
	if int64(r.log.End()) != piece.End {
		return fmt.Errorf("end offset of a chunk: got %d, want %d", r.log.End(), piece.End)
	}
	return nil
}
