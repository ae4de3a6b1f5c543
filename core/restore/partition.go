package restore

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/tier"
)

// Partition is a partition to restore.
type Partition struct {
	Index      int32
	Start, End record.Offset // the log start offset and the tiered end
	Bytes      int64         // the size of the objects between them
	Open       []OpenTransaction
	// Batches follow the restored records. Only a topic that the caller adds to the plan has any.
	Batches [][]byte

	topic    *Topic
	prefix   string
	objects  []tier.Object // of all histories; readPartition sorts them by base offset
	markers  []tier.StartMarker
	history  []tier.Object     // the objects that cover [Start, End), in offset order
	snapshot *storage.Snapshot // at End; nil if no records are restored
	corrupt  map[tier.Object]corruption
	problems []Problem
}

// OpenTransaction is a transaction whose marker was beyond the tiered end. Its outcome is known,
// because only records below the last stable offset are uploaded.
type OpenTransaction struct {
	storage.OpenTransaction
	IsCommitted bool
}

// highestEpoch returns the highest leader epoch of the objects and start markers in the store.
func (p *Partition) highestEpoch() (highest record.LeaderEpoch) {
	for _, o := range p.objects {
		highest = max(highest, o.Epoch)
	}
	for _, m := range p.markers {
		highest = max(highest, m.Epoch)
	}
	return highest
}

// readPartition determines the partition's history and its problems.
func (s storeReader) readPartition(t *task.Task, p *Partition) error {
	slices.SortStableFunc(p.objects, func(a, b tier.Object) int { return cmp.Compare(a.Base, b.Base) })
	candidates, err := s.chooseHistory(t, p)
	if err != nil {
		return err
	}
	p.addOtherEpochs(candidates)
	err = s.compareOverlaps(t, p)
	p.addCorruption()
	return err
}

// chooseHistory takes the partition's history from the object with the highest epoch and end. The
// leader of that epoch had the last word on all lower offsets. It returns the objects that no
// problem has excluded, newest first.
func (s storeReader) chooseHistory(t *task.Task, p *Partition) (newestFirst []tier.Object, err error) {
	newestFirst = slices.Clone(p.objects)
	slices.SortStableFunc(newestFirst, func(a, b tier.Object) int {
		return cmp.Or(cmp.Compare(b.Epoch, a.Epoch), cmp.Compare(b.End, a.End))
	})
	for len(newestFirst) > 0 && !p.isGivenUp(newestFirst[0]) {
		o := newestFirst[0]
		trailer, problem, err := s.readTrailer(t, p, o)
		if err != nil {
			return nil, err
		}
		if problem == nil {
			problem = p.applyTrailer(o, trailer)
		}
		if problem != nil {
			p.markCorrupt(o, offsetRange{o.Base, o.End}, problem)
			// An object with the same end takes its place, such as a second upload of its records.
			if newestFirst = newestFirst[1:]; len(newestFirst) == 0 || newestFirst[0].End != o.End || newestFirst[0].Epoch != o.Epoch {
				p.addProblem(problem, "ends the partition before it")
			}
			continue
		}
		gaps := p.findHistory()
		last, isInterrupted := p.lastBeforeInterruption(gaps)
		if i := slices.Index(newestFirst, last); isInterrupted && i > 0 {
			p.addProblem(p.gapError(gaps[len(gaps)-1]), "ends the partition there, because the last uploads may have been interrupted")
			newestFirst = newestFirst[i:]
			continue
		}
		p.addGaps(gaps)
		return newestFirst, nil
	}
	p.Start, p.Bytes, p.Open, p.history, p.snapshot = 0, 0, nil, nil, nil
	for _, m := range p.markers {
		p.Start = max(p.Start, m.Offset)
	}
	p.End = p.Start
	return newestFirst, nil
}

// isGivenUp reports whether a start marker covers the object, which may then be deleted at any time.
func (p *Partition) isGivenUp(o tier.Object) bool {
	return slices.ContainsFunc(p.markers, func(m tier.StartMarker) bool { return o.End <= m.Offset && o.Epoch <= m.Epoch })
}

func (p *Partition) addProblem(err error, workaround string) {
	err = fmt.Errorf("partition %s-%d: %w", p.topic.Name, p.Index, err)
	p.problems = append(p.problems, Problem{Err: err, Workaround: workaround})
}

// applyTrailer makes the object the partition's last one, unless its snapshot is malformed.
func (p *Partition) applyTrailer(o tier.Object, trailer *tier.Trailer) error {
	snapshot, err := storage.DecodeSnapshot(trailer.Snapshot)
	if err == nil && (snapshot.End() != o.End || snapshot.Epochs().Latest() != o.Epoch) {
		err = fmt.Errorf("its snapshot ends at offset %d in leader epoch %d", snapshot.End(), snapshot.Epochs().Latest())
	}
	if err != nil {
		return fmt.Errorf("object %s: %w", p.prefix+o.Name(), err)
	}
	p.snapshot, p.End, p.Open = snapshot, o.End, nil
	for open := range snapshot.OpenTransactions {
		isAborted := slices.ContainsFunc(trailer.Aborted, func(a storage.AbortedTransaction) bool {
			return a.Producer == open.Producer && a.Marker >= o.End
		})
		p.Open = append(p.Open, OpenTransaction{open, !isAborted})
	}
	return nil
}

// gap is a range of the history that no object has.
type gap struct {
	offsetRange
	next int // the index in history of the object after it
}

// findHistory determines the log start offset and the objects from there on, given the snapshot
// (rules R1, R5).
func (p *Partition) findHistory() (gaps []gap) {
	p.Start, p.Bytes, p.history = p.snapshot.Start(), 0, nil
	for _, m := range p.markers {
		p.Start = max(p.Start, min(m.Offset, p.epochEnd(m.Epoch)))
	}
	covered := p.Start
	for _, o := range p.objects {
		r := p.extent(o)
		if r.end <= covered || o.Size <= o.BatchBytes {
			continue
		}
		if r.base > covered {
			gaps = append(gaps, gap{offsetRange{covered, r.base}, len(p.history)})
		}
		p.history, p.Bytes, covered = append(p.history, o), p.Bytes+o.Size, r.end
	}
	return gaps
}

// extent returns the part of the object that belongs to the history, or the zero range.
func (p *Partition) extent(o tier.Object) offsetRange {
	if p.snapshot == nil {
		return offsetRange{}
	}
	r := offsetRange{max(o.Base, p.Start), min(o.End, p.epochEnd(o.Epoch))}
	if r.isEmpty() || p.snapshot.Epochs().At(r.base) != o.Epoch {
		return offsetRange{}
	}
	return r
}

// epochEnd returns the first offset of the history that a later epoch has written, or End.
func (p *Partition) epochEnd(epoch record.LeaderEpoch) record.Offset {
	return tier.StartMarker{Offset: p.End, Epoch: epoch}.StartIn(p.snapshot.Epochs().All())
}

// OvertakingObjects is how many objects can overtake an upload in progress.
const OvertakingObjects = tier.MaxOvertaking

// lastBeforeInterruption returns the object before the last gap, if so few objects follow the gap
// that its upload may have been in progress when the cluster was lost.
func (p *Partition) lastBeforeInterruption(gaps []gap) (tier.Object, bool) {
	if len(gaps) == 0 {
		return tier.Object{}, false
	}
	g := gaps[len(gaps)-1]
	if len(p.history)-g.next > min(g.next, OvertakingObjects) {
		return tier.Object{}, false
	}
	last := p.history[g.next-1]
	return last, last.End == g.base // otherwise its trailer is of another history
}

// addGaps reports the gaps that remain, and starts the log after a leading one.
func (p *Partition) addGaps(gaps []gap) {
	for _, g := range gaps {
		if g.next == 0 {
			p.Start = g.end
			p.addProblem(p.gapError(g), "starts the partition after them")
		} else {
			p.addProblem(p.gapError(g), "keeps the gap, which consumers cannot read until the object is back or the topic is trimmed")
		}
	}
}

func (p *Partition) gapError(g gap) error {
	return fmt.Errorf("no intact object has %s; the next one is %s", g.offsetRange, p.prefix+p.history[g.next].Name())
}

// Expired returns how many offsets the topic's retention deletes once the recovery is confirmed.
func (p *Partition) Expired(now env.Timestamp, topic config.TopicSettings) int64 {
	if !slices.Contains(topic.List("cleanup.policy"), "delete") {
		return 0
	}
	retentionMs, retentionBytes := topic.Milliseconds("retention.ms"), topic.Long("retention.bytes")
	start, bytes := p.Start, p.Bytes
	for _, o := range p.history {
		isOld := retentionMs >= 0 && int64(now)-o.MaxTimestamp > retentionMs
		isSurplus := retentionBytes >= 0 && bytes-o.Size >= retentionBytes
		if !isOld && !isSurplus {
			break
		}
		start, bytes = min(o.End, p.epochEnd(o.Epoch)), bytes-o.Size
	}
	return int64(start - p.Start)
}
