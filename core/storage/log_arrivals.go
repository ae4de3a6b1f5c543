package storage

import (
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// The default retention also keeps a record for its period after the record's arrival (rule S66). Most
// records arrive at about their timestamp, so a log stores arrival times only for the late ones. The
// times belong to offsets, which compaction and eviction do not change.

const (
	// maxPunctualMs is the age up to which a record's timestamp stands for its arrival.
	maxPunctualMs = int64(time.Hour / time.Millisecond)
	// arrivalStepMs is how far an arrival time is rounded up, so that it covers later appends too.
	arrivalStepMs = 24 * maxPunctualMs
	// arrivalLifetimeMs is how long an arrival time is stored. It is at least the default retention.
	arrivalLifetimeMs = 7 * arrivalStepMs
	maxArrivals       = 16
)

// Arrival says that the late records from its offset to that of the next Arrival have reached the
// partition's leader by its time.
type Arrival = protocol.FetchArrival

// arrivalList ascends in both fields. It is never modified, because responses refer to it (rule A3).
type arrivalList []Arrival

// below returns the latest arrival time of the records below the offset, or 0.
func (list arrivalList) below(end record.Offset) int64 {
	for i := len(list) - 1; i >= 0; i-- {
		if list[i].Offset < int64(end) {
			return list[i].TimeMs
		}
	}
	return 0
}

// with returns a list in which no record from the arrival's offset on has an earlier time.
func (list arrivalList) with(a Arrival) (result arrivalList) {
	for _, other := range list {
		if other.Offset < a.Offset {
			result = append(result, other)
		}
	}
	result = append(result, a)
	for _, other := range list {
		if other.TimeMs > a.TimeMs {
			result = append(result, other)
		}
	}
	if len(result) > maxArrivals { // this only delays the expiry of the oldest records
		result[1].Offset = result[0].Offset
		result = result[1:]
	}
	return result
}

func (r logRetention) Arrivals() []Arrival { return r.log.cleanup.arrivals }

// AddArrivals needs no journal entry, because replay takes the time of the recovery, which is later.
func (r logRetention) AddArrivals(arrivals ...Arrival) {
	for _, a := range arrivals {
		if c := r.log.cleanup; a.Offset >= 0 && a.TimeMs > c.arrivals.below(record.Offset(a.Offset)+1) {
			c.arrivals = c.arrivals.with(a)
			r.log.markChanged()
		}
	}
}

// recordArrival records that the records from the offset on, whose max timestamp is given, have
// arrived by the time now.
func (r logRetention) recordArrival(base record.Offset, timestamp, now int64) {
	if now-timestamp > maxPunctualMs && now > r.log.cleanup.arrivals.below(base+1) {
		r.AddArrivals(Arrival{Offset: int64(base), TimeMs: now + arrivalStepMs})
	}
}

// recordFileArrivals takes the arrival times from the modification times of the segment files, which
// an import or a rebuild has read.
func (r logRetention) recordFileArrivals() {
	for _, s := range r.log.segments {
		if s.size > 0 {
			r.recordArrival(s.base, s.maxTimestamp, s.writeTimes.last)
		}
	}
}

func (r logRetention) PruneArrivals(wall env.Timestamp) {
	l := r.log
	if len(l.cleanup.arrivals) == 0 {
		return
	}
	_, now := r.agreed(wall)
	oldest := now - l.directory.UnconfirmedMsAt(now, arrivalLifetimeMs) - arrivalLifetimeMs
	latest := l.directory.stampTime() + arrivalStepMs
	var kept arrivalList
	for _, a := range l.cleanup.arrivals {
		if a.TimeMs > latest+arrivalStepMs { // a clock that was far ahead would keep the records for as long
			a.TimeMs = latest
		}
		if a.TimeMs >= oldest && a.TimeMs > kept.below(record.Offset(a.Offset)) {
			kept = append(kept, a)
		}
	}
	if !slices.Equal(kept, l.cleanup.arrivals) {
		l.cleanup.arrivals = kept
		l.markChanged()
	}
}

func (r logRetention) AgeBasis(end record.Offset, timestamp int64) int64 {
	l := r.log
	arrival := l.cleanup.arrivals.below(end)
	if mutant.On(mutant.ArrivalIgnored) {
		return timestamp
	}
	if arrival <= timestamp {
		return timestamp
	}
	// A longer retention of another replica may be its default (rule S28).
	agreed, _ := r.agreed(l.directory.env.Clock.Wall())
	if l.config.IsDefaultRetention || agreed.RetentionMs > l.config.CleanupLimits().RetentionMs {
		return arrival
	}
	return timestamp
}
