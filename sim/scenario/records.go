package scenario

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// Values returns a batch of keyless records with these values and the current time.
func (r *Run) Values(values ...string) *Batch {
	b := &Batch{}
	for _, value := range values {
		b.Records = append(b.Records, Record{Time: r.Wall(), Value: []byte(value)})
	}
	return b
}

// ProduceRequest returns an acks=all request for one partition of an existing topic. It is valid in
// every version.
func (r *Run) ProduceRequest(topic string, index int32, records []byte) *protocol.ProduceRequest {
	request := protocoltest.Produce(topic, index, records, changeTimeout)
	request.TopicData[0].TopicId = r.TopicID(topic)
	return request
}

// minProduceVersionForZstd is the first Produce version that allows zstd.
const minProduceVersionForZstd = 7

// Write produces a batch to the leader and returns its base offset. Any error is a violation.
func (r *Run) Write(topic string, index int32, b *Batch) int64 {
	request := r.ProduceRequest(topic, index, b.Bytes())
	response := Call[*protocol.ProduceResponse](r.To(r.Leader(topic, index)), request, r.Version(request, minProduceVersionForZstd, Latest))
	r.Expect(response)
	return response.Responses[0].PartitionResponses[0].BaseOffset
}

// FetchRequest returns a non-waiting request for one partition of an existing topic. It is valid in
// every version.
func (r *Run) FetchRequest(topic string, index int32, from int64) *protocol.FetchRequest {
	request := protocoltest.Fetch(topic, index, from)
	request.Topics[0].TopicId = r.TopicID(topic)
	return request
}

// minFetchVersionForZstd is the first Fetch version that allows zstd.
const minFetchVersionForZstd = 10

// Read returns the records of a partition from an offset up to the high watermark, without markers.
// If committed is set, it reads up to the last stable offset and omits aborted records, like a
// read_committed consumer.
func (r *Run) Read(topic string, index int32, from int64, committed bool) (records []Record) {
	for _, b := range r.ReadBatches(topic, index, from, committed) {
		for _, one := range b.Records {
			if one.Offset >= from && !b.Control {
				records = append(records, one)
			}
		}
	}
	return records
}

// ReadBatches returns the whole batches of a partition from an offset on, including markers, within
// the bounds that Read describes. It uses a random fetch size.
func (r *Run) ReadBatches(topic string, index int32, from int64, committed bool) (all []Batch) {
	bytesMax := Pick[int32](r, 1<<20, 1<<20, 2000, 300)
	for moved := r.Now(); ; {
		request := r.FetchRequest(topic, index, from)
		if request.Topics[0].Partitions[0].PartitionMaxBytes = bytesMax; committed {
			request.IsolationLevel = 1
		}
		response := CallWithRetry[*protocol.FetchResponse](func() *Conn { return r.To(r.Leader(topic, index)) }, request,
			r.Version(request, minFetchVersionForZstd, Latest), protocol.ErrOffsetNotAvailable)
		r.Expect(response)
		row := &response.Responses[0].Partitions[0]
		end := row.HighWatermark
		if committed {
			end = row.LastStableOffset
		}
		batches, err := ParseBatches(row.Records.Bytes)
		if err != nil {
			r.Wrong("%s-%d: %v", topic, index, err)
		}
		if n := len(batches); n > 0 {
			if last := batches[n-1].Last; batches[0].Last < from || last >= end {
				r.Wrong("%s-%d: a fetch from %d returned offsets %d to %d, but may read only up to %d", topic, index, from, batches[0].First, last, end-1)
			}
			from, moved = batches[n-1].Last+1, r.Now()
		}
		if all = append(all, WithoutAborted(batches, row)...); from >= end {
			return all
		}
		if r.Now().Sub(moved) > RecoveryTimeout {
			r.Missing("%s-%d ends at %d, but fetches from %d return no records", topic, index, end, from)
		}
		if len(batches) == 0 { // the broker is loading them from disk
			r.Sleep(5 * time.Millisecond)
		}
	}
}

// WithoutAborted removes the batches of the transactions that the response lists as aborted.
func WithoutAborted(batches []Batch, row *protocol.FetchPartitionData) (kept []Batch) {
	aborted := slices.Clone(row.AbortedTransactions)
	for _, b := range batches {
		begun := func(a protocol.FetchAbortedTransaction) bool {
			return b.Transactional && a.ProducerId == b.Producer.ID && a.FirstOffset <= b.Last
		}
		switch {
		case b.Control && len(b.Records) > 0 && !b.Commits():
			aborted = slices.DeleteFunc(aborted, begun)
		case !b.Control && slices.ContainsFunc(aborted, begun):
			continue
		}
		kept = append(kept, b)
	}
	return kept
}

// The ListOffsets timestamps for the start and the end of a partition.
const (
	Earliest = -2
	End      = -1
)

// Offset returns the leader's offset for a timestamp, or for Earliest or End.
func (r *Run) Offset(topic string, index int32, at int64, committed bool) int64 {
	request := protocoltest.ListOffsets(topic, index, at)
	if committed {
		request.IsolationLevel = 1
	}
	response := CallWithRetry[*protocol.ListOffsetsResponse](func() *Conn { return r.To(r.Leader(topic, index)) }, request,
		r.Version(request, 5, Latest), protocol.ErrOffsetNotAvailable)
	r.Expect(response)
	return response.Topics[0].Partitions[0].Offset
}
