package records

import (
	"context"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/client"
)

// sender sends records so that one the topic does not take takes no other with it: a broker refuses a batch whole.
type sender struct {
	*client.Session                 // makes batches as large as the user allows
	smallBatches    *kgo.Client     // makes them as small as the topic wants; nil: they are small enough anyway
	maxMessageBytes int             // bytes of a batch that the topic takes
	ctx             context.Context // goes on when the operator asks for the end: what was read is still sent
}

func newSender(f *ProduceFlags, s *client.Session, topic string, options []kgo.Opt) (*sender, error) {
	producer := &sender{Session: s, maxMessageBytes: topicMaxMessageBytes(s, topic), ctx: context.WithoutCancel(s.Ctx)}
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

// send sends a record. One that may be too large goes alone, behind all before it: compressed it may still fit, and only the
// broker knows.
func (s *sender) send(r *kgo.Record, done func(*kgo.Record, error)) {
	switch {
	case s.smallBatches == nil:
		s.Produce(s.ctx, r, done)
	case s.maxMessageBytes >= minBatchBytes && maxBatchBytesFor(r) <= s.maxMessageBytes:
		s.smallBatches.Produce(s.ctx, r, done)
	default:
		_ = s.smallBatches.Flush(s.ctx)
		s.Produce(s.ctx, r, done)
		_ = s.Flush(s.ctx)
	}
}

// maxBatchBytesFor is at least what a batch of this record alone takes without compression.
func maxBatchBytesFor(r *kgo.Record) int {
	const batch, record, header = 65, 40, 10 // at most, beside the bytes of keys and values
	n := batch + record + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		n += header + len(h.Key) + len(h.Value)
	}
	return n
}

// topicMaxMessageBytes returns the topic's max.message.bytes. 0: it is not there yet, or we may not look.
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

// minBatchBytes is the least that the client takes as the bound of a batch.
const minBatchBytes = 1 << 10
