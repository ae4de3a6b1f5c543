package storage

import (
	"fmt"
	"math"
	"slices"

	"barnabas/core/record"
)

// loose is what a power loss may take of a log at some moment, though the journal is durable: large appends that only the system's memory has.
type loose struct {
	log   *Log
	cuts  uint64
	end   record.Offset
	from  record.Offset // what was not durable then
	opens bool          // an epoch began at the end: it goes with the batch that follows
	held  modelLog
}

// looseFrom returns where the first batch begins that only a file has, and maybe not durably.
func looseFrom(l *Log) record.Offset {
	for i := l.firstUnsaved(); i < len(l.tail); i++ {
		if b := &l.tail[i]; b.isFiled() && !b.gap {
			return b.base
		}
	}
	return math.MaxInt64
}

// looseOf returns that of the logs of a directory, where there may be any.
func looseOf(d *Directory) (all []loose) {
	if d == nil || !d.isCached() || d.options.LargeBytes == 0 {
		return nil
	}
	for _, l := range d.Logs().All {
		starts := l.epochs.All()
		opens := len(starts) > 0 && starts[len(starts)-1].Start == l.end
		all = append(all, loose{log: l, cuts: l.cuts, end: l.end, from: looseFrom(l), opens: opens})
	}
	return all
}

// isSafe says whether a power loss leaves what the log had at that moment.
func (x *loose) isSafe() bool {
	if x.log.cuts != x.cuts || x.log.directory.logs.At(x.log.Number) != x.log {
		return x.from >= x.end && !x.opens
	}
	from := looseFrom(x.log)
	return from > x.end || from == x.end && !x.opens
}

func areSafe(all []loose) bool {
	return !slices.ContainsFunc(all, func(x loose) bool { return !x.isSafe() })
}

// leftovers returns what a power loss may leave of a single log.
func (x *loose) leftovers() (all []string) {
	from := x.from
	if x.log.cuts == x.cuts {
		from = looseFrom(x.log)
	}
	for _, b := range x.held.batches {
		if b.base >= from {
			left := modelLog{x.held.start, x.held.end, slices.Clone(x.held.batches)}
			left.cut(b.base)
			all = append(all, fmt.Sprintf("1: %v\n", &left))
		}
	}
	return all
}
