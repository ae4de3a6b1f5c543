package explore_test

import (
	"fmt"

	"barnabas/core/controller"
	"barnabas/core/metadata"
	"barnabas/core/record"
)

// maxRecords bounds the appends of the removal model.
const maxRecords = 3

// recordSet has one bit for each record that was ever appended.
type recordSet = byte

// entry is a record in a log. The zero value is a record of which the log knows nothing.
type entry struct {
	id        recordSet
	epoch     int32
	isCorrupt bool
}

// replicaLog is a log with a start offset and corrupt ranges. The entries below the start are
// deleted. They stand for what a log remembers of them: producer state, and the last leader epoch.
type replicaLog struct {
	entries        [maxRecords]entry
	start, end     int8
	caughtUp       int32
	restartedAfter int32 // the epoch before the offset of the last restart, plus one; 0 if unknown
}

func (l *replicaLog) append(e entry) { l.entries[l.end], l.end = e, l.end+1 }

// restart empties the log, which forgets its leader epochs and producers.
func (l *replicaLog) restart(offset int8) { *l = replicaLog{start: offset, end: offset} }

func (l *replicaLog) truncate(end int8) {
	switch {
	case end < l.start:
		l.restart(end)
	case end == l.start:
		*l = replicaLog{start: end, end: end, caughtUp: l.caughtUp, restartedAfter: l.epochBefore(end) + 1}
	default:
		clear(l.entries[end:])
		l.end = end
	}
}

func (l *replicaLog) advanceStart(to int8) {
	for ; l.start < to; l.start++ {
		l.entries[l.start].isCorrupt = false
	}
}

// knowsEpochBefore reports whether the log has the leader epoch of the record before the offset.
func (l *replicaLog) knowsEpochBefore(offset int8) bool {
	return offset > 0 && l.entries[offset-1].id != 0
}

// epochBefore returns the leader epoch of the record before an offset of the log, or -1.
func (l *replicaLog) epochBefore(offset int8) int32 {
	if l.knowsEpochBefore(offset) {
		return l.entries[offset-1].epoch
	}
	return l.restartedAfter - 1
}

// endOf returns the highest epoch up to the given one, and its end offset, as in KIP-279. It
// considers the entries from an offset on.
func (l *replicaLog) endOf(epoch int32, from int8) (found int32, end int8) {
	for found, end = epoch, from; end < l.end && l.entries[end].epoch <= epoch; end++ {
		found = l.entries[end].epoch
	}
	return found, end
}

// readable returns the records that the log can serve.
func (l *replicaLog) readable() (ids recordSet) {
	for _, e := range l.entries[l.start:l.end] {
		if !e.isCorrupt {
			ids |= e.id
		}
	}
	return ids
}

// candidate returns the log as a heartbeat reports it.
func (l *replicaLog) candidate(isMember bool) controller.Candidate {
	s := metadata.LogSummary{
		Start: record.Offset(l.start), End: record.Offset(l.end), CaughtUpEpoch: record.LeaderEpoch(l.caughtUp),
	}
	if l.restartedAfter > 0 && !l.knowsEpochBefore(l.start) {
		s.Epochs = []metadata.EpochStart{{Epoch: record.LeaderEpoch(l.restartedAfter - 1), Start: s.Start - 1}}
	}
	for offset := max(l.start-1, 0); offset < l.end; offset++ {
		e := l.entries[offset]
		if epoch := record.LeaderEpoch(e.epoch); e.id != 0 && epoch > s.LatestEpoch() {
			s.Epochs = append(s.Epochs, metadata.EpochStart{Epoch: epoch, Start: record.Offset(offset)})
		}
		if e.isCorrupt {
			s.Corrupt, s.CorruptEnd = true, record.Offset(offset+1)
		}
	}
	return controller.Candidate{LogSummary: s, IsMember: isMember}
}

func (l *replicaLog) key() uint64 {
	key := mix(1, int64(l.caughtUp)<<16|int64(l.start)<<8|int64(l.end), int64(l.restartedAfter))
	for _, e := range l.entries[:l.end] {
		key = mix(key, int64(e.epoch)<<16|int64(e.id)<<8|toInt(e.isCorrupt))
	}
	return key
}

// String lists each record as a letter and its leader epoch.
func (l replicaLog) String() string {
	words := make([]string, l.end)
	for offset, e := range l.entries[:l.end] {
		switch name := fmt.Sprintf("%c%d", 'a'+e.id/2, e.epoch); {
		case e.id == 0:
			words[offset] = "unknown"
		case offset < int(l.start):
			words[offset] = name + ":deleted"
		case e.isCorrupt:
			words[offset] = name + ":corrupt"
		default:
			words[offset] = name
		}
	}
	return fmt.Sprint(words)
}
