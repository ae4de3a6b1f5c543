package bench

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// newShareConsumers creates the members of the share group.
func (p *Plan) newShareConsumers() (all []*kgo.Client, err error) {
	for range p.Consumers {
		c, err := p.NewConsumer(kgo.ShareGroup(p.ShareGroup), kgo.ConsumeTopics(p.Topic))
		if err != nil {
			return all, err
		}
		all = append(all, c)
	}
	return all, nil
}

// readShared polls and acknowledges records until the run ends. A redelivered record is counted
// once.
func (r *consumeRun) readShared(ctx context.Context, c *kgo.Client, _ int) {
	for ctx.Err() == nil {
		fetches := c.PollFetches(ctx)
		var failed error
		fetches.EachError(func(_ string, _ int32, err error) { failed = err })
		records := fetches.Records()
		c.MarkAcks(kgo.AckAccept, records...)
		r.recordFetch(ctx, r.countNew(records), failed)
	}
	over, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	if err := errors.Join(c.FlushAcks(over), c.LeaveGroupContext(over)); err != nil {
		r.recordFetch(over, 0, err)
	}
}

// countNew returns how many of the records are delivered for the first time.
func (r *consumeRun) countNew(records []*kgo.Record) (n int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, one := range records {
		at := recordID{one.Partition, one.Offset}
		if !r.seen[at] {
			r.seen[at] = true
			n++
		}
	}
	return n
}

type recordID struct {
	partition int32
	offset    int64
}

// leaveTimeout bounds a member's final acknowledgements and its leaving the group.
const leaveTimeout = 10 * time.Second
