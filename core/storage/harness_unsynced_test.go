package storage

import (
	"math"
	"slices"

	"barnabas/core/record"
)

// unsyncedState describes what a power loss may take from a log although the journal is durable:
// the large appends that are only in the page cache.
type unsyncedState struct {
	guard
	end        record.Offset
	from       record.Offset // first offset that was not durable
	epochAtEnd bool          // a leader epoch began at the log end, and is lost with the next batch
}

// firstUnsyncedLargeAppend returns the base offset of the first batch that is only in a segment
// file and may not be durable.
func firstUnsyncedLargeAppend(l *Log) record.Offset {
	for i := l.syncer.firstUnsynced(); i < len(l.tail); i++ {
		if b := &l.tail[i]; b.bypassesJournal() && !b.lost {
			return b.base
		}
	}
	return math.MaxInt64
}

// unsyncedStates returns the unsyncedState of each log that may have one.
func unsyncedStates(d *Directory) (all []unsyncedState) {
	if d == nil || !d.acksFromPageCache() || d.options.LargeAppendBytes == 0 {
		return nil
	}
	for _, l := range d.Logs().All {
		starts := l.epochs.All()
		opens := len(starts) > 0 && starts[len(starts)-1].Start == l.End()
		all = append(all, unsyncedState{guard: l.guard(), end: l.End(), from: firstUnsyncedLargeAppend(l), epochAtEnd: opens})
	}
	return all
}

// isSafe reports whether the log's state, as of when x was recorded, survives a power loss.
func (x *unsyncedState) isSafe() bool {
	if x.isStale() {
		return x.from >= x.end && !x.epochAtEnd
	}
	from := firstUnsyncedLargeAppend(x.log)
	return from > x.end || from == x.end && !x.epochAtEnd
}

func areSafe(all []unsyncedState) bool {
	return !slices.ContainsFunc(all, func(x unsyncedState) bool { return !x.isSafe() })
}
