package api

import (
	"time"
)

// A partition whose records are being read from the object store is treated like an empty one: it
// delays no other partition, and wakes the parked fetch when its load ends (rule R6).

// remoteFetchWait is how long a fetch that would not wait at all may wait for the object store, like
// Kafka's remote.fetch.max.wait.ms. Its client would otherwise poll in a tight loop, or conclude
// that there are no records.
const remoteFetchWait = 500 * time.Millisecond

// maxWait returns how long the fetch may be parked.
func (f *fetchOp) maxWait() time.Duration {
	switch wait := time.Duration(f.message.MaxWaitMs) * time.Millisecond; {
	case wait <= 0:
		return remoteFetchWait
	case f.message.MinBytes <= 0:
		return min(wait, remoteFetchWait)
	default:
		return wait
	}
}

// skipsWait reports whether the fetch must complete now although its deadline has not passed.
func (f *fetchOp) skipsWait(minBytes int) bool {
	return (minBytes <= 0 || f.message.MaxWaitMs <= 0) && (f.found.bytes > 0 || !f.found.awaitsStore)
}
