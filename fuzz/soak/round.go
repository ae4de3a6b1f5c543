//go:build unix

package main

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"barnabas/fuzz/harness"
)

const (
	partitions = 6
	// The last transactionalPartitions take transactions too. The others must not: only a log
	// without transactions has large batches acknowledged from the page cache (rule S24).
	transactionalPartitions = partitions / 2

	// recoveryLimit is the time after a fault by which every broker is ready, every producer has
	// resumed and every ISR is complete (C6 in docs/CLAIMS.md).
	recoveryLimit = 30 * time.Second

	// A round injects no further fault once it has this much data. Partition 0 gets more than half
	// of the bytes, so it passes the default segment size of 1 GiB.
	roundBytes   = 3 << 30
	roundRecords = 2_000_000
)

// topic returns the topic of the current round.
func (r *runner) topic() string { return fmt.Sprint("soak-", r.rounds) }

// runRound creates a topic, injects at least one fault under load, verifies the topic and deletes
// it.
func (r *runner) runRound(ctx context.Context) (err error) {
	r.rounds++
	topic := r.topic()
	if err := r.cluster.createTopic(ctx, topic); err != nil {
		return err
	}

	// Any error cancels ctx, which ends the producers and consumers.
	var clients sync.WaitGroup
	spawn := func(f func() error) {
		clients.Go(func() {
			if err := f(); err != nil {
				r.fail(err)
			}
		})
	}
	defer func() {
		if err != nil {
			r.fail(err)
			r.log.Printf("state of %s: %s", topic, r.cluster.describe(topic))
		}
		clients.Wait()
	}()

	l := newLoad(r, topic)
	var views views
	r.stalls.watch(time.Now())
	l.start(ctx, spawn)
	spawn(func() (err error) {
		views.live, err = consume(ctx, r.cluster, topic, readCommitted, l.finished)
		return err
	})
	if err := r.injectFaults(ctx, l); err != nil {
		return err
	}
	r.stalls.unwatch(time.Now())
	if err := l.finish(ctx); err != nil {
		return err
	}

	if err := r.countEvicted(ctx, topic); err != nil {
		return err
	}
	began := time.Now()
	spawn(func() (err error) {
		views.uncommitted, err = consume(ctx, r.cluster, topic, readUncommitted, l.finished)
		return err
	})
	spawn(func() (err error) {
		views.committed, err = consume(ctx, r.cluster, topic, readCommitted, l.finished)
		return err
	})
	clients.Wait()
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := verify(l.history, views); err != nil {
		return fmt.Errorf("topic %s: %w", topic, err)
	}
	t := l.history.totals()
	r.verified.add(t)
	r.log.Printf("%s: verified %v in %.1f s", topic, t, time.Since(began).Seconds())
	return r.cluster.deleteTopic(ctx, topic)
}

func (r *runner) injectFaults(ctx context.Context, l *load) error {
	if err := r.awaitRecovery(ctx, l); err != nil {
		return err
	}
	for {
		f := r.schedule.next()
		if err := harness.Sleep(ctx, f.delay); err != nil {
			return err
		}
		// Any two brokers are enough to serve a partition only if its ISR is complete at the fault.
		if err := r.cluster.awaitFullISR(ctx, l.topic); err != nil {
			return err
		}
		r.faults++
		r.log.Printf("fault %d: %v", r.faults, f)
		began := time.Now()
		if err := r.inject(ctx, f); err != nil {
			return err
		}
		ended := time.Now()
		if err := r.awaitRecovery(ctx, l); err != nil {
			return err
		}
		t, disk := l.history.totals(), r.resources.disk.Load()
		r.log.Printf("  lasted %.1f s, recovered %.1f s later; longest stall so far %.1f s; %s acknowledged, %s on disk",
			ended.Sub(began).Seconds(), time.Since(ended).Seconds(), r.stalls.longestStall().Seconds(),
			mib(t.bytes), mib(disk))
		if !r.needsFault() || t.bytes > roundBytes || t.records > roundRecords || disk > r.diskLimit/8*5 {
			return nil
		}
	}
}

// awaitRecovery waits, under load, until every partition and every producer makes progress and
// every ISR is complete. All brokers must be running.
func (r *runner) awaitRecovery(ctx context.Context, l *load) error {
	since := time.Now()
	logged := since
	return poll(ctx, recoveryLimit, "after all brokers were ready", func() error {
		err := cmp.Or(r.stalls.progressedSince(since), l.progressedSince(since))
		if err == nil {
			err = r.cluster.checkISR(ctx, l.topic)
		}
		if err != nil && time.Since(logged) > 5*time.Second {
			r.log.Printf("  waiting: %v", err)
			logged = time.Now()
		}
		return err
	})
}
