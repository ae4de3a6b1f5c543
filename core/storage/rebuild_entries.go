package storage

import (
	"encoding/binary"
	"slices"
	"sort"

	"barnabas/core/ordered"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
)

// Replay needs every entry, because each depends on the state that the previous ones have left. A
// rebuild uses only the facts in each single entry: a batch has these offsets, the log was this long,
// it was truncated here. Those facts hold whichever entries are missing.

// journaledLogs is what a damaged journal says about the logs.
type journaledLogs struct {
	byNumber ordered.Map[LogNumber, *journaledLog]
	// predecessors has, by directory name, the topic IDs of the earlier logs that may still have that
	// directory. An ID is zero if it is unknown.
	predecessors map[string][][16]byte
}

// journaledLog is what a damaged journal says about one log. The files may be further ahead.
type journaledLog struct {
	name      string // "" if the log's creation is lost
	topicID   [16]byte
	isDropped bool
	isPlaced  bool // a rebuilt log has taken its batches

	isCheckpointed bool // gapsEnd is from the checkpoint's segments; otherwise it is 0
	// discardedFiles has the paths of the checkpoint's trash that may still have their names, such as
	// the inputs of a compaction. gapsEnd does not cover them.
	discardedFiles []string
	// sizesWithGaps has the sizes of the checkpoint's segments that may have gaps, by base offset.
	sizesWithGaps map[record.Offset]int64

	start, end  record.Offset
	knowsStart  bool          // otherwise start is 0
	gapsEnd     record.Offset // below it, Apache Kafka may have compacted
	batches     logTail       // possibly with holes; their payloads may be corrupt
	moreCopies  []batchInfo   // relocated batches, and those that the checkpoint no longer needs
	epochFloors []EpochStart  // from each offset on, the batches of lower epochs were truncated
	lastBlock   savedLastBlock

	compactedEnd record.Offset // see logCompaction.offsetMapEnd
	txns         localTxns     // as of the checkpoint
	txnsEnd      record.Offset // txns describes the batches below it
}

// savedLastBlock is a copy of the partial block of a segment file, which a power loss may have torn.
type savedLastBlock struct {
	segmentBase record.Offset
	end, size   uint32 // end is a position in the segment file
	content     []byte // if nil, the copy is at location
	location    journal.Location
}

func (js *journaledLogs) load(d *Directory, remains journal.Remains) error {
	js.predecessors = make(map[string][][16]byte)
	checkpointed := &Directory{knobs: d.knobs}
	if err := checkpointed.decode(remains.State); err != nil {
		return err
	}
	for number, l := range checkpointed.logs.All {
		js.byNumber.Set(number, journaledLogOf(l))
	}
	for _, w := range checkpointed.trash.items {
		if w.isDir && !w.renamed {
			js.addPredecessor(w.from, [16]byte{})
		}
		if j := js.byNumber.At(w.log); j != nil && !w.isDir && !w.renamed {
			j.discardedFiles = append(j.discardedFiles, w.from)
		}
	}
	for _, e := range remains.Covered {
		j, b := js.byNumber.At(LogNumber(e.Log)), batchOfEntry(e)
		if j != nil && b.end <= j.end && b.epoch == j.epochFloor(b.end-1) {
			j.moreCopies = append(j.moreCopies, b)
		}
	}
	for _, e := range remains.Entries {
		number := LogNumber(e.Log)
		if js.byNumber.At(number) == nil && number > checkpointed.lastLogNumber {
			js.byNumber.Set(number, &journaledLog{})
		}
		if j := js.byNumber.At(number); j != nil {
			j.apply(e)
		}
	}
	return nil
}

func (js *journaledLogs) addPredecessor(name string, topicID [16]byte) {
	js.predecessors[name] = append(js.predecessors[name], topicID)
}

// mayBePredecessor reports whether a directory may belong to an earlier log of its name.
func (js *journaledLogs) mayBePredecessor(name string, topicID [16]byte, hasID bool) bool {
	return slices.ContainsFunc(js.predecessors[name], func(earlier [16]byte) bool {
		return !hasID || earlier == topicID || earlier == [16]byte{}
	})
}

func journaledLogOf(l *Log) *journaledLog {
	j := &journaledLog{
		name: l.Name, topicID: l.TopicID, start: l.LocalStart(), knowsStart: true, end: l.End(), batches: l.tail,
		epochFloors: slices.Clone(l.epochs.All()), compactedEnd: l.compaction.offsetMapEnd,
		txns: localTxnsOf(l), txnsEnd: l.End(), isCheckpointed: true, sizesWithGaps: map[record.Offset]int64{},
	}
	if s, end := l.positionOf(l.offsets.SyncedEnd()); s != nil {
		block := l.lastBlock.Synced()
		j.lastBlock = savedLastBlock{segmentBase: s.base, end: end, size: uint32(len(block)), content: block}
	}
	for _, s := range l.segments {
		if s.mayHaveGaps {
			j.gapsEnd, j.sizesWithGaps[s.base] = s.end, int64(s.size)
		}
	}
	return j
}

// apply applies an entry, which the checkpoint may already include.
func (j *journaledLog) apply(e journal.DroppedEntry) {
	end := record.Offset(e.End)
	switch e.Kind {
	case journal.Create:
		if len(e.Body) >= createEntryBytes {
			j.topicID, j.name, j.knowsStart = [16]byte(e.Body), string(e.Body[createEntryBytes:]), true
		}
	case journal.Append:
		j.addBatch(batchOfEntry(e))
	case journal.Relocated:
		j.moreCopies = append(j.moreCopies, batchOfEntry(e))
	case journal.Filed, journal.Written:
		j.addLargeAppend(e)
	case journal.Synced:
		j.end = max(j.end, end)
		if len(e.Body) == syncedEntryBytes {
			j.saveLastBlock(e, record.Offset(e.Base), binary.BigEndian.Uint32(e.Body))
		}
	case journal.Truncate:
		j.truncate(end)
	case journal.Reset, journal.Bootstrapped:
		j.truncate(end)
		j.start, j.knowsStart, j.batches, j.moreCopies = end, true, nil, nil
	case journal.StartMoved, journal.Evicted:
		j.start, j.knowsStart, j.end = max(j.start, end), true, max(j.end, end)
	case journal.EpochStart:
		j.truncate(end)
		j.setEpochFloor(record.LeaderEpoch(e.Epoch), end)
	case journal.Progress:
		j.end = max(j.end, end)
	case journal.Drop:
		j.isDropped = true
	case journal.Replaced: // the output may have Kafka's name by now
		if r, err := decodeReplacement(&e.Entry); err == nil {
			j.compactedEnd = max(j.compactedEnd, r.offsetMapEnd)
		}
	case journal.CorruptRange: // the files show it
	case journal.Vote, journal.BrokerEpoch, journal.DurabilityMode: // they belong to no log
	}
}

func (j *journaledLog) addLargeAppend(e journal.DroppedEntry) {
	large, err := decodeLargeAppendEntry(&e.Entry)
	if err != nil {
		return
	}
	for _, b := range large.batches {
		j.addBatch(b)
	}
	if last := &large.batches[len(large.batches)-1]; e.Kind == journal.Filed {
		j.saveLastBlock(e, large.segmentBase, last.position+last.bytes)
	}
}

func (j *journaledLog) saveLastBlock(e journal.DroppedEntry, segmentBase record.Offset, end uint32) {
	j.lastBlock = savedLastBlock{segmentBase: segmentBase, end: end, size: e.Bytes, location: e.At}
}

// addBatch appends a batch. One that starts below the end implies a truncation.
func (j *journaledLog) addBatch(b batchInfo) {
	j.truncate(b.base)
	j.setEpochFloor(b.epoch, b.base)
	j.batches, j.end = append(j.batches, b), b.end
}

// truncate ends the log at an offset. The truncated batches may remain in the segment files. Those
// that replace them have a higher epoch, because a leader never uses an offset twice (rule S5).
func (j *journaledLog) truncate(end record.Offset) {
	if end < j.end {
		j.batches = j.batches[:j.batches.search(end)]
		j.moreCopies = slices.DeleteFunc(j.moreCopies, func(b batchInfo) bool { return b.end > end })
		j.setEpochFloor(j.epochFloor(j.end-1)+1, end)
	}
	j.end, j.txnsEnd = end, min(j.txnsEnd, end)
}

func (j *journaledLog) setEpochFloor(epoch record.LeaderEpoch, from record.Offset) {
	j.epochFloors = j.epochFloors[:j.floorsUpTo(from-1)]
	if j.epochFloor(from) != epoch {
		j.epochFloors = append(j.epochFloors, EpochStart{Epoch: epoch, Start: from})
	}
}

// epochFloor returns the lowest leader epoch that the batch at an offset can have.
func (j *journaledLog) epochFloor(offset record.Offset) record.LeaderEpoch {
	if n := j.floorsUpTo(offset); n > 0 {
		return j.epochFloors[n-1].Epoch
	}
	return -1
}

func (j *journaledLog) floorsUpTo(offset record.Offset) int {
	return sort.Search(len(j.epochFloors), func(i int) bool { return j.epochFloors[i].Start > offset })
}

// outcomeBefore returns how a transaction has ended, or staysOpen if it was open at the offset. isKnown
// is false unless the checkpoint tells.
func (j *journaledLog) outcomeBefore(offset record.Offset, producer int64, first record.Offset) (_ record.Offset, isKnown bool) {
	if first >= j.txnsEnd {
		return 0, false
	}
	outcome := j.txns.outcomeOf(&record.Header{ProducerID: producer, BaseOffset: first})
	return outcome, outcome != staysOpen || offset <= j.txnsEnd
}

// copies returns the batches whose payloads were in the journal.
func (j *journaledLog) copies() (batches []abandonedBatch) {
	for _, b := range slices.Concat(j.batches, j.moreCopies) {
		if !b.bypassesJournal() && b.end > j.start {
			batches = append(batches, abandonedBatch{batchInfo: b})
		}
	}
	return batches
}
