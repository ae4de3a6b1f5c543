package storage

import (
	"fmt"
	"math"
	"slices"

	"barnabas/core/record"
)

// unsyncedState is what a power loss may take of a log at some moment, though the journal is durable: large appends that only the system's memory has.
type unsyncedState struct {
	log        *Log
	version    uint64
	end        record.Offset
	from       record.Offset // what was not durable then
	epochAtEnd bool          // an epoch began at the end: it goes with the batch that follows
	contents   modelLog
}

// firstUnsyncedLargeAppend returns where the first batch begins that only a file has, and maybe not durably.
func firstUnsyncedLargeAppend(l *Log) record.Offset {
	for i := l.firstUnsynced(); i < len(l.tail); i++ {
		if b := &l.tail[i]; b.bypassesJournal() && !b.lost {
			return b.base
		}
	}
	return math.MaxInt64
}

// unsyncedStates returns that of the logs of a directory, where there may be any.
func unsyncedStates(d *Directory) (all []unsyncedState) {
	if d == nil || !d.acksFromPageCache() || d.options.LargeAppendBytes == 0 {
		return nil
	}
	for _, l := range d.Logs().All {
		starts := l.epochs.All()
		opens := len(starts) > 0 && starts[len(starts)-1].Start == l.end
		all = append(all, unsyncedState{log: l, version: l.version, end: l.end, from: firstUnsyncedLargeAppend(l), epochAtEnd: opens})
	}
	return all
}

// isSafe says whether a power loss leaves what the log had at that moment.
func (x *unsyncedState) isSafe() bool {
	if x.log.version != x.version || x.log.directory.logs.At(x.log.Number) != x.log {
		return x.from >= x.end && !x.epochAtEnd
	}
	from := firstUnsyncedLargeAppend(x.log)
	return from > x.end || from == x.end && !x.epochAtEnd
}

func areSafe(all []unsyncedState) bool {
	return !slices.ContainsFunc(all, func(x unsyncedState) bool { return !x.isSafe() })
}

// possibleOutcomes returns what a power loss may leave of a single log.
func (x *unsyncedState) possibleOutcomes() (all []string) {
	from := x.from
	if x.log.version == x.version {
		from = firstUnsyncedLargeAppend(x.log)
	}
	for _, b := range x.contents.batches {
		if b.base >= from {
			left := modelLog{x.contents.start, x.contents.end, slices.Clone(x.contents.batches)}
			left.truncate(b.base)
			all = append(all, fmt.Sprintf("1: %v\n", &left))
		}
	}
	return all
}
