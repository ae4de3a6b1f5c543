//go:build linux

package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"math"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"barnabas/fuzz/harness"
)

// The raw generator costs a fraction of a real client's CPU, so that the broker is the limit. Each
// producer patches one idempotent request, and consumers parse only batch headers.

// assignment is some partitions of one leader.
type assignment struct {
	address    string
	partitions []int32
}

// rawClients are the producers and consumers of a trial.
type rawClients struct {
	*trial
	leaders     []assignment
	members     []assignment // of one group, which has two per broker
	producerIDs []int64
	unsent      atomic.Int64 // bytes
}

// raw runs a load of the raw generator.
func (t *trial) raw(ctx context.Context) error {
	r, err := t.startRaw(ctx)
	if err != nil {
		return err
	}
	if t.megabytes == 0 {
		return r.atFixedRate(ctx)
	}
	stop := t.supplyProducers(t.fixedBytes())
	err = t.window(ctx, t.row, func() error {
		if err := r.produceAll(ctx, t.fixedBytes()); err != nil {
			return err
		}
		return poll(ctx, time.Millisecond, func() bool { return t.consumed.Load() == int64(t.groups)*t.completed.Load() })
	})
	stop()
	batches := t.completed.Load()
	for i := 0; i < len(t.passes) && err == nil; i++ {
		err = r.readAll(ctx, t.passes[i], batches)
	}
	return err
}

// startRaw prepares the producers, and starts the consumers that follow them.
func (t *trial) startRaw(ctx context.Context) (*rawClients, error) {
	m, err := t.admin.Metadata(ctx, t.topic)
	if err != nil {
		return nil, err
	}
	r := &rawClients{trial: t}
	for _, b := range m.Brokers {
		a := assignment{address: fmt.Sprintf("%s:%d", b.Host, b.Port)}
		for _, p := range m.Topics[t.topic].Partitions.Sorted() {
			if p.Leader == b.NodeID {
				a.partitions = append(a.partitions, p.Partition)
			}
		}
		if len(a.partitions) == 0 {
			return nil, fmt.Errorf("broker %d leads no partition", b.NodeID)
		}
		r.leaders = append(r.leaders, a)
		for half := range slices.Chunk(a.partitions, (len(a.partitions)+1)/2) {
			r.members = append(r.members, assignment{a.address, half})
		}
	}
	if err := r.initProducers(ctx); err != nil {
		return nil, err
	}
	for _, a := range slices.Repeat(r.members, t.groups) {
		go func() { t.fail(t.consume(ctx, a, true)) }()
	}
	return r, nil
}

func (r *rawClients) atFixedRate(ctx context.Context) error {
	all, rate := []*rawClients{r}, r.rate
	if r.beside != nil {
		t := r.newTrial(*r.beside, r.duration)
		t.bytes, t.fail = r.bytes, r.fail
		defer t.deleteTopic()
		if err := t.createTopic(ctx); err != nil {
			return err
		}
		other, err := t.startRaw(ctx)
		if err != nil {
			return err
		}
		all, rate = append(all, other), rate+t.rate
	}
	defer r.supplyProducers(int64(rate * 1e6 * (r.settleTime() + r.duration).Seconds()))()
	for _, each := range all {
		go func() { r.fail(each.produceAll(ctx, math.MaxInt64)) }()
	}
	err := r.steadyWindow(ctx)
	r.fail(err) // the clients stop before their topic is deleted
	return err
}

// readAll measures a pass over a topic with the given number of batches.
func (r *rawClients) readAll(ctx context.Context, p pass, batches int64) error {
	if p.evicts {
		if err := r.evict(r.topic); err != nil {
			return err
		}
	}
	if p.usesTLS && !r.encrypted {
		r.encrypted = true
		defer func() { r.encrypted = false }()
	}
	defer r.supplyPages(r.uncachedBytes(r.topic))()
	r.completed.Store(0)
	return r.window(ctx, p.row, func() error {
		err := r.concurrently(ctx, p.groups*len(r.members), func(i int) error {
			err := harness.Sleep(ctx, time.Duration(i/len(r.members))*p.stagger)
			for n := 0; n <= p.repeats && err == nil; n++ {
				err = r.consume(ctx, r.members[i%len(r.members)], false)
			}
			return err
		})
		if got, want := r.completed.Load(), batches*int64(p.groups*(p.repeats+1)); err == nil && got != want {
			return fmt.Errorf("consumed batches: got %d, want %d", got, want)
		}
		return err
	})
}

// dial returns a connection that is closed when ctx ends.
func (t *trial) dial(ctx context.Context, address string) (c net.Conn, err error) {
	if t.encrypted { // such loads have one broker
		c, err = (&tls.Dialer{Config: t.tls}).DialContext(ctx, "tcp", t.tlsAddress)
	} else {
		c, err = new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	if err == nil {
		context.AfterFunc(ctx, func() { c.Close() })
	}
	return c, err
}
