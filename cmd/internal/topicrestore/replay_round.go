package topicrestore

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/core/compress"
	"barnabas/core/record"
)

// roundBytes limits the uncompressed records of a round, unless it has only one.
const roundBytes = 16 << 20

// round is consecutive records of the merged source, as at most one batch for each partition of the target.
type round struct {
	batches     []*roundBatch
	byPartition map[int32]*roundBatch

	records, bytes int64
	keyless        int64
	timestamps     []int64
}

type roundBatch struct {
	partition int32
	builder   *record.Builder
	bytes     int            // an upper bound of the uncompressed size
	codec     compress.Codec // the highest among its source batches
	first     origin
}

func (r *round) fits(partition int32, size, maxBatchBytes int) bool {
	b := r.byPartition[partition]
	return r.records == 0 || r.bytes+int64(size) <= roundBytes && (b == nil || b.bytes+size <= maxBatchBytes)
}

func (r *round) add(partition int32, from *fetchedRecord, timestamp int64) {
	b := r.byPartition[partition]
	if b == nil {
		if r.byPartition == nil {
			r.byPartition = map[int32]*roundBatch{}
		}
		b = &roundBatch{partition: partition, builder: record.NewBuilder(nil, 0, -1), first: origin{from.partition, from.offset}}
		r.batches, r.byPartition[partition] = append(r.batches, b), b
	}
	b.builder.AppendWith(timestamp, from.Key, from.Value, from.Headers)
	b.bytes, b.codec = b.bytes+from.size(), max(b.codec, from.codec)
	r.records, r.bytes, r.timestamps = r.records+1, r.bytes+int64(from.size()), append(r.timestamps, timestamp)
	if from.Key == nil {
		r.keyless++
	}
}

// appendOnce appends a batch to a partition that others write to, unless the partition has a batch with
// the same producer ID and epoch.
type appendOnce struct {
	*partition
	data        []byte
	bound       int64 // no such batch is below this offset
	mayBeStored bool  // it may have been sent before

	mayRepeat bool // records were deleted before they could be searched
}

// attempt searches the log before it repeats a batch, because the broker may have forgotten the producer.
// A batch that is still in flight or uncommitted is recent, so the broker recognizes it.
func (a *appendOnce) attempt(ctx context.Context) error {
	h, err := record.ParseHeader(a.data)
	if err != nil {
		return permanentError{err}
	}
	return a.onLeader(ctx, func(leader int32) error {
		if a.mayBeStored {
			if isStored, err := a.search(ctx, leader, &h); isStored || err != nil {
				return err
			}
		}
		a.mayBeStored = true
		base, err := a.produce(ctx, leader, a.data)
		switch {
		case errors.Is(err, kerr.OutOfOrderSequenceNumber):
			// The stored batch has records that the source has removed since. The next search finds it.
			return errors.New(err.Error())
		case errors.Is(err, kerr.InvalidProducerEpoch):
			return errSuperseded
		case err == nil:
			a.bound = max(a.bound, base+int64(h.Count))
		}
		return err
	})
}

// search reports whether the committed log has the batch, and raises a.bound up to it.
func (a *appendOnce) search(ctx context.Context, leader int32, want *record.Header) (isFound bool, err error) {
	start, err := a.listOffset(ctx, leader, earliestTimestamp)
	if err != nil {
		return false, err
	}
	end, err := a.listOffset(ctx, leader, latestTimestamp)
	if err != nil {
		return false, err
	}
	if start > a.bound {
		a.bound, a.mayRepeat = start, true
	}
	for a.bound < end {
		fetched, err := a.fetch(ctx, leader, a.bound, maxFetchBytes, false)
		if err != nil {
			return false, err
		}
		before := a.bound
		for h := range headersOf(fetched.Batches) {
			a.bound = max(a.bound, int64(h.EndOffset()))
			if h.ProducerID == want.ProducerID && h.ProducerEpoch == want.ProducerEpoch {
				a.mayRepeat = false
				return true, nil
			}
		}
		if a.bound == before {
			return false, errNoBatch
		}
	}
	return false, nil
}
