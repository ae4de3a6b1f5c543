package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// newConsumers creates clients that divide the partitions and read them from the start.
func (p *Plan) newConsumers() ([]*kgo.Client, error) {
	if p.ShareGroup != "" {
		return p.newShareConsumers()
	}
	count := min(p.Consumers, p.Partitions)
	var all []*kgo.Client
	for i := range count {
		from := make(map[int32]kgo.Offset)
		for n := i; n < p.Partitions; n += count {
			from[int32(n)] = kgo.NewOffset().AtStart()
		}
		c, err := p.NewConsumer(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{p.Topic: from}))
		if err != nil {
			return all, err
		}
		all = append(all, c)
	}
	return all, nil
}

// Prefill produces the records to consume and returns their number.
func (p *Plan) Prefill(ctx context.Context) (int64, error) {
	if p.Prepared != nil {
		return p.prefillPrepared(ctx)
	}
	c, err := p.NewProducer(kgo.MaxBufferedRecords(p.Outstanding))
	if err != nil {
		return 0, err
	}
	defer c.Close()
	payloads, records := p.generatePayloads(), max(1, p.PrefillBytes/int64(p.RecordBytes))
	failed := make(chan error, 1)
	var done atomic.Int64
	last := time.Now()
	for n := range records {
		record := &kgo.Record{Topic: p.Topic, Value: payloads[n%int64(len(payloads))], Partition: int32(n % int64(p.Partitions))}
		c.Produce(ctx, record, func(_ *kgo.Record, err error) {
			if err == nil {
				done.Add(1)
				return
			}
			select {
			case failed <- err:
			default:
			}
		})
		if now := time.Now(); now.Sub(last) > 200*time.Millisecond {
			last = now
			p.Progress(done.Load(), "prefilled")
		}
	}
	err = c.Flush(ctx)
	select {
	case reason := <-failed:
		err = fmt.Errorf("could not prefill the topic: %w", reason)
	default:
	}
	return records, err
}

// consume runs the consume mode: it reads the prefilled records once. There is no warm-up, because
// it would use up most of them.
func (p *Plan) consume(ctx context.Context) (Result, error) {
	run := &consumeRun{plan: p, seen: make(map[recordID]bool)}
	read := run.read
	if p.ShareGroup != "" {
		read = run.readShared
	}
	if p.Prepared != nil {
		read = run.readPrepared
	}
	var err error
	if run.records, err = p.Prefill(ctx); err != nil {
		return run.result, err
	}
	consumers, err := p.newConsumers()
	defer closeAll(consumers)
	if err != nil {
		return run.result, err
	}
	reading, stop := context.WithTimeout(ctx, p.Duration)
	defer stop()
	run.stop = stop
	var group sync.WaitGroup
	p.OnWindowStart()
	start := time.Now()
	run.last = start
	for i, c := range consumers {
		group.Go(func() { read(reading, c, i) })
	}
	p.reportProgress(&group, &run.done)
	p.OnWindowEnd()
	if p.ShareGroup != "" { // joining the group takes seconds
		start = run.first
	}
	run.result.Window = run.last.Sub(start)
	if ctx.Err() == nil && run.result.FirstError != nil {
		run.result.Errors = run.records - run.result.Records
	}
	return run.result, ctx.Err()
}

// consumeRun is the state of a run in consume mode.
type consumeRun struct {
	plan    *Plan
	records int64  // number of prefilled records
	stop    func() // ends the run
	done    atomic.Int64

	mu     sync.Mutex
	first  time.Time // arrival of the first records
	last   time.Time // arrival of the latest records
	result Result
	seen   map[recordID]bool // share groups only, which may redeliver records
}

// read polls until the run ends.
func (r *consumeRun) read(ctx context.Context, c *kgo.Client, _ int) {
	for ctx.Err() == nil {
		fetches := c.PollFetches(ctx)
		var failed error
		fetches.EachError(func(_ string, _ int32, err error) { failed = err })
		r.recordFetch(ctx, int64(fetches.NumRecords()), failed)
	}
}

// readPrepared fetches batches and counts their records without decoding them.
func (r *consumeRun) readPrepared(ctx context.Context, c *kgo.Client, number int) {
	at, err := r.plan.awaitLeaders(ctx, c)
	if err != nil {
		r.recordFetch(ctx, 0, err)
		return
	}
	led := make(map[int32][]int32) // this client's partitions, by leader
	for n := number; n < r.plan.Partitions; n += min(r.plan.Consumers, r.plan.Partitions) {
		led[at.leaders[n]] = append(led[at.leaders[n]], int32(n))
	}
	var group sync.WaitGroup
	for leader, partitions := range led {
		group.Go(func() {
			err := r.plan.fetchPrepared(ctx, c, &at, leader, partitions, func(records int64) { r.recordFetch(ctx, records, nil) })
			r.recordFetch(ctx, 0, err)
		})
	}
	group.Wait()
}

// recordFetch adds a fetch to the result. It ends the run after the last record or on an error.
func (r *consumeRun) recordFetch(ctx context.Context, records int64, err error) {
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil && r.result.FirstError == nil && ctx.Err() == nil && !errors.Is(err, context.Canceled) {
		r.result.FirstError = err
	}
	if records > 0 {
		if r.first.IsZero() {
			r.first = now
		}
		r.last = now
		r.result.Records += records
		r.result.Bytes += records * int64(r.plan.RecordBytes)
	}
	if r.result.Records >= r.records || r.result.FirstError != nil {
		r.stop()
	}
	r.done.Store(r.result.Records)
}
