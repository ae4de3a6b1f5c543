package records

import (
	"context"
	"errors"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/client"
)

// sender keeps an oversized record from failing other records, since a broker rejects a batch as a
// whole.
type sender struct {
	session         *client.Session // batches up to --batch-bytes
	smallBatches    *kgo.Client     // batches up to maxMessageBytes; nil if --batch-bytes is within it
	maxMessageBytes int             // the topic's max.message.bytes; 0 if unknown
	ctx             context.Context // survives an interrupt, so that lines already read are sent
	needsDeadlines  bool            // the clients have no delivery timeout
}

func newSender(f *ProduceFlags, s *client.Session, topic string, options []kgo.Opt) (*sender, error) {
	producer := &sender{session: s, maxMessageBytes: topicMaxMessageBytes(s, topic), ctx: context.WithoutCancel(s.Ctx)}
	producer.needsDeadlines = f.isJSONInput()
	if producer.maxMessageBytes == 0 || producer.maxMessageBytes >= int(f.BatchBytes) {
		return producer, nil
	}
	var err error
	producer.smallBatches, err = f.NewClient(append(options, kgo.ProducerBatchMaxBytes(int32(max(producer.maxMessageBytes, minBatchBytes))))...)
	return producer, err
}

func (s *sender) close() {
	if s.smallBatches != nil {
		s.smallBatches.Close()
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
		ctx, cancel := context.WithTimeout(s.ctx, client.RetryTimeout)
		c.Produce(ctx, r, func(r *kgo.Record, err error) {
			cancel()
			if errors.Is(err, context.DeadlineExceeded) {
				err = kgo.ErrRecordTimeout
			}
			done(r, err)
		})
	}
	switch {
	case s.smallBatches == nil:
		produce(s.session.Client)
	case s.maxMessageBytes >= minBatchBytes && maxBatchBytesFor(r) <= s.maxMessageBytes:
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

// topicMaxMessageBytes returns the topic's max.message.bytes, or 0 if the topic does not exist yet
// or cannot be described.
func topicMaxMessageBytes(s *client.Session, topic string) int {
	response, err := s.Admin.DescribeTopicConfigs(s.Ctx, topic)
	if err != nil || len(response) != 1 || response[0].Err != nil {
		return 0
	}
	for _, c := range response[0].Configs {
		if maximum, err := strconv.Atoi(c.MaybeValue()); c.Key == "max.message.bytes" && err == nil {
			return maximum
		}
	}
	return 0
}

// minBatchBytes is the smallest batch size limit that is passed to franz-go.
const minBatchBytes = 1 << 10
