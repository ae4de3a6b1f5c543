package main

import (
	"context"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
)

// sender sends records so that one the topic does not take takes no other with it: a broker refuses a batch whole.
type sender struct {
	*session                 // makes batches as large as the user allows
	small    *kgo.Client     // makes them as small as the topic wants; nil: they are small enough anyway
	most     int             // bytes of a batch that the topic takes
	ctx      context.Context // goes on when the operator asks for the end: what was read is still sent
}

func newSender(f *produceFlags, s *session, topic string, options []kgo.Opt) (*sender, error) {
	to := &sender{session: s, most: mostOf(s, topic), ctx: context.WithoutCancel(s.ctx)}
	if to.most == 0 || to.most >= int(f.batchBytes) {
		return to, nil
	}
	var err error
	to.small, err = f.client(append(options, kgo.ProducerBatchMaxBytes(int32(max(to.most, batchBytesLeast))))...)
	return to, err
}

func (to *sender) release() {
	if to.small != nil {
		to.small.Close()
	}
}

// send sends a record. One that may be too large goes alone, behind all before it: compressed it may still fit, and only the
// broker knows.
func (to *sender) send(r *kgo.Record, done func(*kgo.Record, error)) {
	switch {
	case to.small == nil:
		to.Produce(to.ctx, r, done)
	case to.most >= batchBytesLeast && batchBytesOf(r) <= to.most:
		to.small.Produce(to.ctx, r, done)
	default:
		_ = to.small.Flush(to.ctx)
		to.Produce(to.ctx, r, done)
		_ = to.Flush(to.ctx)
	}
}

// batchBytesOf is at least what a batch of this record alone takes without compression.
func batchBytesOf(r *kgo.Record) int {
	const batch, record, header = 65, 40, 10 // at most, beside the bytes of keys and values
	n := batch + record + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		n += header + len(h.Key) + len(h.Value)
	}
	return n
}

// mostOf returns the topic's max.message.bytes. 0: it is not there yet, or we may not look.
func mostOf(s *session, topic string) int {
	answer, err := s.admin.DescribeTopicConfigs(s.ctx, topic)
	if err != nil || len(answer) != 1 || answer[0].Err != nil {
		return 0
	}
	for _, c := range answer[0].Configs {
		if most, err := strconv.Atoi(c.MaybeValue()); c.Key == "max.message.bytes" && err == nil {
			return most
		}
	}
	return 0
}

// batchBytesLeast is the least that the client takes as the bound of a batch.
const batchBytesLeast = 1 << 10
