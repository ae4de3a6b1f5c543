package client

import "math"

// A producer numbers its records up to the greatest number, and goes on with 0. Nobody writes 2^31 records here, but brokers take any first
// sequence of a producer that they do not know. So some producers begin so late that they come to the end soon.
//
// The arithmetic is the client's own: with the broker's, both would be wrong in the same way.

// FirstSequence draws the sequence of a producer's first record.
func (c *Client) FirstSequence(producer ...uint64) int32 {
	late := c.Random(300, streamSequence, producer...)
	if late >= 100 {
		return 0
	}
	return math.MaxInt32 - int32(late)
}

// SequenceAfter returns the sequence so many records later. Requires: count >= 0.
func SequenceAfter(sequence, count int32) int32 {
	if left := math.MaxInt32 - sequence; count > left {
		return count - left - 1
	}
	return sequence + count
}
