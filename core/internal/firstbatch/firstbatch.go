package firstbatch

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

const (
	// MaxAge is how long a retry is awaited. A client may send it to another broker.
	MaxAge = 30 * time.Second
	// maxBatches bounds the memory of a connection.
	maxBatches = 1024
	// maxSuccessors bounds the retriable errors for a client that never retries. It is well above the
	// five batches that a producer keeps in flight.
	maxSuccessors = 32
)

// Key identifies a producer epoch in a partition.
type Key struct {
	producer  int64
	topic     uint32 // a checksum, so that a key has a fixed size and refers to no request
	partition int32
	epoch     int16
}

// NewKey returns the key for a topic that a request identifies by either its name or its ID.
func NewKey(name string, id protocol.UUID, partition int32, producer int64, epoch int16) Key {
	return Key{producer, record.Checksum(append(id[:], name...)), partition, epoch}
}

type rejection struct {
	sequence   int32 // the lowest that was rejected
	at         task.Instant
	last       int32 // the sequence number of the latest rejected batch
	successors int   // how many rejected batches in a row have each followed the previous one
}

// precedes reports whether sequence comes after the latest rejected batch. Sequence numbers wrap around.
func (j rejection) precedes(sequence int32) bool {
	distance := record.AddSequence(sequence, -j.last)
	return 0 < distance && distance < 1<<30
}

// Rejections has the lowest sequence number that each producer of a connection must retry. The zero
// value is empty.
type Rejections struct {
	byKey     map[Key]rejection
	clearedAt task.Instant
}

// IsEmpty reports whether no retry is awaited.
func (r *Rejections) IsEmpty() bool { return len(r.byKey) == 0 }

// Add records a batch that has got a retriable error.
func (r *Rejections) Add(key Key, sequence int32, now task.Instant) {
	if r.byKey == nil || len(r.byKey) == maxBatches && now.Sub(r.clearedAt) > MaxAge {
		r.byKey, r.clearedAt = make(map[Key]rejection), now
	}
	earlier, isKnown := r.byKey[key]
	if !isKnown && len(r.byKey) == maxBatches {
		return
	}
	j := rejection{sequence: sequence, at: now, last: sequence}
	if isKnown && sequence > earlier.sequence && now.Sub(earlier.at) <= MaxAge {
		j.sequence, j.at = earlier.sequence, earlier.at
	}
	if isKnown && earlier.precedes(sequence) {
		j.successors = earlier.successors + 1
	}
	r.byKey[key] = j
}

// IsPipelined reports whether the batch may have been sent before its client learned of the latest
// rejection. A client retries in order, so one that repeats a successor has given up the batch before it.
func (r *Rejections) IsPipelined(key Key, sequence int32) bool {
	j, isKnown := r.byKey[key]
	return isKnown && j.precedes(sequence) && j.successors < maxSuccessors
}

// Remove records that a batch was stored, so that no rejection has left a gap.
func (r *Rejections) Remove(key Key) { delete(r.byKey, key) }

// Settle records a batch that has failed for good.
func (r *Rejections) Settle(key Key, sequence int32) {
	if sequence <= r.byKey[key].sequence {
		delete(r.byKey, key)
	}
}

// Awaited returns the sequence number of a batch that was rejected after the given time.
func (r *Rejections) Awaited(key Key, after task.Instant) (sequence int32, isAwaited bool) {
	j, isKnown := r.byKey[key]
	return j.sequence, isKnown && j.at > after
}
