package batches

import (
	"math"
	"time"
)

// franz-go converts timestamps to and from nanoseconds in an int64, which ends in the year 2262. A
// producer that mistakes the unit writes later ones, and they wrap around.

const maxNanosecondMillis = math.MaxInt64 / int64(time.Millisecond)

// FitsClient reports whether franz-go can produce and consume this timestamp.
func FitsClient(ms int64) bool { return -maxNanosecondMillis <= ms && ms <= maxNanosecondMillis }

// MayHaveWrapped reports whether franz-go's timestamp of a record must be read again from its batch.
// Wrapping leaves a fraction of a millisecond or a negative time, except for a timestamp that is less
// than 2^44 above a multiple of 2^58.
func MayHaveWrapped(t time.Time) bool {
	return t.Nanosecond()%int(time.Millisecond) != 0 || t.Unix() < 0
}

// Timestamps returns the exact timestamps of the records by offset.
func (f Fetched) Timestamps(deadline time.Time) (map[int64]int64, error) {
	byOffset := make(map[int64]int64)
	_, err := f.Scan(deadline, func(r *Record) bool {
		byOffset[r.Offset] = r.Timestamp
		return len(byOffset) < maxTimestamps
	})
	return byOffset, err
}

// maxTimestamps bounds the memory of Timestamps, which omits the records after that many.
const maxTimestamps = 1 << 20
