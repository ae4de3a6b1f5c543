package client

import "math"

// Sequence numbers wrap around to 0 after math.MaxInt32. No run writes 2^31 records, but brokers
// accept any first sequence from an unknown producer, so some producers start just before the
// wraparound.
//
// The client has its own arithmetic so that it cannot share a bug with the broker's.

// FirstSequence returns a random first sequence for the producer that the keys identify: either 0
// or a value near the wraparound.
func (c *Client) FirstSequence(producer ...uint64) int32 {
	late := c.Random(300, streamSequence, producer...)
	if late >= 100 {
		return 0
	}
	return math.MaxInt32 - int32(late)
}

// SequenceAfter returns sequence+count, with wraparound. count must not be negative.
func SequenceAfter(sequence, count int32) int32 {
	if left := math.MaxInt32 - sequence; count > left {
		return count - left - 1
	}
	return sequence + count
}
