//go:build unix

package main

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"barnabas/fuzz/harness"
)

// inject applies a fault and ends it: all brokers are ready when it returns nil.
func (r *runner) inject(ctx context.Context, f fault) error {
	c := r.cluster
	one := c.brokers[f.broker]
	switch f.kind {
	case pauseShort, pauseLong:
		return r.pause(ctx, one, f)
	case flipBits:
		return r.flipBits(one, f.killPoints[0])
	case removeFiles:
		return r.removeFiles(ctx, one, f.killPoints[0])
	}

	signal, targets := syscall.SIGKILL, c.brokers
	if f.kind == terminateAll || f.kind == terminateOne {
		signal = syscall.SIGTERM
	}
	if slices.Contains([]faultKind{killOne, killOneFailover, killOneInRecovery, terminateOne}, f.kind) {
		targets = []*broker{one}
	}
	if err := c.stop(ctx, signal, targets...); err != nil {
		return err
	}

	switch f.kind {
	case killAllInRecovery, killOneInRecovery:
		for _, b := range targets {
			for _, point := range f.killPoints {
				if err := r.killInRecovery(ctx, b, point); err != nil {
					return err
				}
			}
		}
	case killAllTwoReturn, killOneFailover:
		if err := c.start(slices.DeleteFunc(slices.Clone(c.brokers), func(b *broker) bool { return b == one })...); err != nil {
			return err
		}
		if err := r.awaitFailover(ctx); err != nil {
			return err
		}
	}
	return c.startAll(ctx)
}

// pause stops a broker with SIGSTOP. In a cluster, a long pause lasts until the failover is
// complete, so that the broker's return cannot hide a failover that never happens.
func (r *runner) pause(ctx context.Context, b *broker, f fault) error {
	r.cluster.setPaused(b, true)
	err := harness.Sleep(ctx, f.pause)
	if err == nil && f.kind == pauseLong && len(r.cluster.brokers) > 1 {
		err = r.awaitFailover(ctx)
	}
	if err == nil {
		r.cluster.setPaused(b, false)
	}
	return err
}

// awaitFailover waits until the running brokers have acknowledged a new record on every partition.
func (r *runner) awaitFailover(ctx context.Context) error {
	since := time.Now()
	return poll(ctx, recoveryLimit, "with two of three brokers", func() error { return r.stalls.progressedSince(since) })
}

// killInRecovery starts a broker and kills it at the given fraction of its expected recovery time.
// If recovery finishes first, it tries again with an earlier kill.
func (r *runner) killInRecovery(ctx context.Context, b *broker, point float64) error {
	delay := time.Duration(point * float64(b.recoveryTime.Load()))
	for range 10 {
		if err := r.cluster.start(b); err != nil {
			return err
		}
		p := b.Process
		err := harness.Poll(ctx, 200*time.Microsecond, recoveryLimit, func() error {
			if p.Log() == "" {
				return fmt.Errorf("%s has logged nothing", b.Name)
			}
			return nil
		})
		if err != nil {
			return err
		}
		if err := harness.Sleep(ctx, delay); err != nil {
			return err
		}
		if err := r.cluster.stop(ctx, syscall.SIGKILL, b); err != nil {
			return err
		}
		if !recoveredLine.MatchString(p.Log()) {
			r.log.Printf("  killed broker %d after %v of recovery", b.ID, delay.Round(time.Millisecond))
			return nil
		}
		delay = min(delay, time.Duration(b.recoveryTime.Load())) / 2
	}
	return fmt.Errorf("broker %d finished recovery before every attempt to kill it during recovery", b.ID)
}
