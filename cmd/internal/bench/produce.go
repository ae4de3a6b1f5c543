package bench

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// produce runs the produce and e2e modes.
func (p *Plan) produce(ctx context.Context) (Result, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	run := &produceRun{plan: p, result: Result{Window: p.Duration, Latency: newHistogram()}, payloads: p.generatePayloads()}
	clients, err := p.newProducers()
	defer closeAll(clients)
	if err != nil {
		return run.result, err
	}
	var readers sync.WaitGroup
	readersDone := func() {}
	if p.Mode == EndToEnd {
		consumers, err := p.newConsumers()
		defer closeAll(consumers)
		if err != nil {
			return run.result, err
		}
		reading, stop := context.WithCancel(ctx)
		readersDone = func() { stop(); readers.Wait() }
		defer readersDone()
		for _, c := range consumers {
			readers.Go(func() { run.read(reading, c) })
		}
	}
	send := run.send
	if p.Prepared != nil {
		batches, err := p.buildBatches(p.recordsPerBatch())
		if err != nil {
			return run.result, err
		}
		to, err := p.awaitLeaders(ctx, clients[0])
		if err != nil {
			return run.result, err
		}
		send = func(ctx context.Context, c *kgo.Client) { run.sendPrepared(ctx, c, &to, batches) }
	}
	run.window = p.newWindow()
	sent := p.signalWindow(ctx, run.window)
	var senders sync.WaitGroup
	for _, c := range clients {
		senders.Go(func() { send(ctx, c) })
	}
	p.reportProgress(&senders, &run.done)
	sent()
	run.drain(ctx, clients)
	readersDone()
	return run.finish(ctx)
}

// signalWindow calls OnWindowStart and OnWindowEnd at the bounds of the window. The returned
// function ends the window early and waits for both calls.
func (p *Plan) signalWindow(ctx context.Context, w window) (sent func()) {
	ctx, cancel := context.WithCancel(ctx)
	var notifier sync.WaitGroup
	notifier.Go(func() {
		sleepUntil(ctx, w.from)
		p.OnWindowStart()
		sleepUntil(ctx, w.to)
		p.OnWindowEnd()
	})
	return func() { cancel(); notifier.Wait() }
}

// produceRun is the state of a run in produce or e2e mode.
type produceRun struct {
	plan     *Plan
	window   window
	payloads [][]byte
	next     atomic.Int64 // next position in the schedule
	due      atomic.Int64 // records sent that are due within the measurement window
	seen     atomic.Int64 // due records that were acknowledged, or read in e2e mode
	done     atomic.Int64 // all acknowledged records

	mu     sync.Mutex
	result Result
}

// send produces records until the measurement window ends.
func (r *produceRun) send(ctx context.Context, c *kgo.Client) {
	unacknowledged := make(chan struct{}, r.plan.Outstanding)
	for {
		select {
		case <-r.plan.Stop:
			return
		default:
		}
		n := r.next.Add(1) - 1
		if r.plan.Rate == 0 {
			unacknowledged <- struct{}{} // wait before taking the due time, so that the wait is not latency
		}
		due := time.Now()
		if r.plan.Rate > 0 {
			due = r.window.start.Add(time.Duration(float64(n) / r.plan.Rate * float64(time.Second)))
			if !due.Before(r.window.to) || !sleepUntil(ctx, due) {
				return
			}
			unacknowledged <- struct{}{}
		}
		if !due.Before(r.window.to) || ctx.Err() != nil {
			return
		}
		value := r.payloads[n%int64(len(r.payloads))]
		if r.plan.Mode == EndToEnd {
			value = withDueTime(value, due)
		}
		if r.window.contains(due) {
			r.due.Add(1)
		}
		record := &kgo.Record{Topic: r.plan.Topic, Value: value, Partition: int32(n % int64(r.plan.Partitions))}
		c.Produce(ctx, record, func(_ *kgo.Record, err error) {
			r.recordAck(due, 1, err)
			<-unacknowledged
		})
	}
}

// sleepUntil waits until due. It returns false if ctx ends first.
func sleepUntil(ctx context.Context, due time.Time) bool {
	wait := time.Until(due)
	if wait <= 0 {
		return ctx.Err() == nil
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// recordAck records the outcome of records that share a due time.
func (r *produceRun) recordAck(due time.Time, records int64, err error) {
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		if r.result.FirstError == nil && !errors.Is(err, context.Canceled) {
			r.result.FirstError = err
		}
		return
	}
	r.done.Add(records)
	if r.plan.Mode == EndToEnd {
		return // counted on delivery
	}
	r.count(due, now, records)
}

// count adds completed records to the result. The caller must hold r.mu.
func (r *produceRun) count(due, now time.Time, records int64) {
	if r.window.contains(now) {
		r.result.Records += records
		r.result.Bytes += records * int64(r.plan.RecordBytes)
	}
	if r.window.contains(due) {
		r.seen.Add(records)
		observe(r.result.Latency, now.Sub(due), records)
	}
}

// read consumes the produced records until ctx ends.
func (r *produceRun) read(ctx context.Context, c *kgo.Client) {
	for ctx.Err() == nil {
		fetches := c.PollFetches(ctx)
		now := time.Now()
		r.mu.Lock()
		fetches.EachError(func(_ string, _ int32, err error) {
			if r.result.FirstError == nil && !errors.Is(err, context.Canceled) {
				r.result.FirstError = err
			}
		})
		fetches.EachRecord(func(record *kgo.Record) { r.count(dueTimeOf(record.Value), now, 1) })
		r.mu.Unlock()
	}
}

// drain waits up to drainTimeout until every record is acknowledged, and read in e2e mode.
func (r *produceRun) drain(ctx context.Context, clients []*kgo.Client) {
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	for _, c := range clients {
		_ = c.Flush(ctx) // unflushed records are counted as errors
	}
	for r.plan.Mode == EndToEnd && r.seen.Load() < r.due.Load() && sleepUntil(ctx, time.Now().Add(time.Millisecond)) {
	}
}

func (r *produceRun) finish(ctx context.Context) (Result, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.result.Errors = r.due.Load() - r.seen.Load()
	return r.result, ctx.Err()
}

// reportProgress calls Progress periodically until group is done.
func (p *Plan) reportProgress(group *sync.WaitGroup, done *atomic.Int64) {
	over := make(chan struct{})
	go func() { group.Wait(); close(over) }()
	ticker := time.NewTicker(200 * time.Millisecond)
	defer ticker.Stop()
	for {
		select {
		case <-over:
			return
		case <-ticker.C:
			p.Progress(done.Load(), string(p.Mode))
		}
	}
}

// newProducers creates the producers. Their buffers never fill, because send limits the outstanding
// records itself.
func (p *Plan) newProducers() ([]*kgo.Client, error) {
	var all []*kgo.Client
	for range p.Producers {
		c, err := p.NewProducer(kgo.MaxBufferedRecords(p.Outstanding + 1))
		if err != nil {
			return all, err
		}
		all = append(all, c)
	}
	return all, nil
}

func closeAll(clients []*kgo.Client) {
	for _, c := range clients {
		c.Close()
	}
}
