package records

import (
	"cmp"
	"context"
	"errors"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
)

// sender keeps an oversized record from failing other records, since a broker rejects a batch as a
// whole.
type sender struct {
	session        *client.Session // batches up to the size of the largest record
	smallBatches   *kgo.Client     // batches up to batchBytes; nil if no record is larger
	batchBytes     int             // --batch-bytes, or the topic's max.message.bytes if that is less
	ctx            context.Context // survives an interrupt, so that lines already read are sent
	needsDeadlines bool            // the clients have no delivery timeout
	deadlineCtx    context.Context
	deadlineSet    time.Time
	raw            *rawSender
	isSendingRaw   bool // the last record went to raw
}

func newSender(f *ProduceFlags, s *client.Session, topic *targetTopic, options []kgo.Opt) (*sender, error) {
	batchBytes := min(int(f.BatchBytes), cmp.Or(topic.maxMessageBytes(), math.MaxInt))
	producer := &sender{session: s, batchBytes: batchBytes, ctx: context.WithoutCancel(s.Ctx)}
	producer.needsDeadlines = f.isJSONInput()
	producer.raw = &rawSender{
		client: s.Client, ctx: producer.ctx, topic: topic.name, linger: f.Linger, partitioner: f.newPartitioner().ForTopic(topic.name),
		maxBytes: batchBytes,
	}
	if batchBytes >= int(f.maxRecordBytes()) {
		return producer, nil
	}
	var err error
	producer.smallBatches, err = f.NewClient(append(options, kgo.ProducerBatchMaxBytes(int32(max(batchBytes, minBatchBytes))))...)
	return producer, err
}

func (s *sender) close() {
	if s.smallBatches != nil {
		s.smallBatches.Close()
	}
}

// flush waits for the outcome of every record.
func (s *sender) flush() {
	s.raw.flush()
	_ = s.session.Flush(s.ctx)
	if s.smallBatches != nil {
		_ = s.smallBatches.Flush(s.ctx)
	}
}

// send produces a record. One that may be too large is sent alone, after all earlier ones: it may
// fit once compressed, which only the broker decides.
func (s *sender) send(r *kgo.Record, done func(*kgo.Record, error)) {
	produce := func(c *kgo.Client) {
		if !s.needsDeadlines {
			c.Produce(s.ctx, r, done)
			return
		}
		c.Produce(s.deadline(), r, func(r *kgo.Record, err error) {
			if errors.Is(err, context.Canceled) { // nothing else cancels s.ctx
				err = kgo.ErrRecordTimeout
			}
			done(r, err)
		})
	}
	isRaw := !r.Timestamp.IsZero() && !batches.FitsClient(r.Timestamp.UnixMilli())
	if isRaw != s.isSendingRaw { // the two producers keep no order between them
		s.flush()
		s.isSendingRaw = isRaw
	}
	switch {
	case isRaw:
		s.raw.send(r, done)
	case s.smallBatches == nil:
		produce(s.session.Client)
	case s.batchBytes >= minBatchBytes && maxBatchBytesFor(r) <= s.batchBytes:
		produce(s.smallBatches)
	default:
		_ = s.smallBatches.Flush(s.ctx)
		produce(s.session.Client)
		_ = s.session.Flush(s.ctx)
	}
}

// maxBatchBytesFor returns an upper bound on the size of an uncompressed batch that holds only r.
func maxBatchBytesFor(r *kgo.Record) int {
	const batch, record, header = 65, 40, 10 // maximum overhead in bytes
	n := batch + record + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		n += header + len(h.Key) + len(h.Value)
	}
	return n
}

// deadline returns the context that times out a record that is sent now. The records of one second
// share it, because a timer for each is expensive.
func (s *sender) deadline() context.Context {
	if time.Since(s.deadlineSet) >= time.Second {
		ctx, cancel := context.WithCancel(s.ctx)
		time.AfterFunc(client.RetryTimeout, cancel)
		s.deadlineCtx, s.deadlineSet = ctx, time.Now()
	}
	return s.deadlineCtx
}

// minBatchBytes is the smallest batch size limit that is passed to franz-go.
const minBatchBytes = 1 << 10
