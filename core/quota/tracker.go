package quota

import (
	"time"

	"barnabas/core/task"
)

// Window is the period over which a rate is averaged: quota.window.num and
// quota.window.size.seconds.
type Window struct {
	Count int
	Size  time.Duration
}

// maxBurst returns for how long a client may accumulate unused quota. The current window does not
// count.
func (w Window) maxBurst() time.Duration { return time.Duration(max(w.Count-1, 1)) * w.Size }

// Tracker has a token bucket for each recently active client with a quota.
//
// A bucket stores the time at which its usage so far is paid off at its rate. A time in the past
// means that the client has credit, and a time in the future that it has exceeded its quota.
type Tracker struct {
	Window  Window
	buckets map[bucketKey]*bucket
	all     []*bucket // in order of creation
	evictAt int       // the number of buckets that triggers the next eviction
}

type bucket struct {
	key       bucketKey
	rate      Rate
	paidUntil task.Instant
}

// minEvictionSize is the number of buckets below which none is evicted.
const minEvictionSize = 100

// bucketFor returns a client's bucket as of now, or nil if it has no quota.
func (b *Tracker) bucketFor(l *Limits, now task.Instant, kind Kind, user, client string) *bucket {
	shared, rate, found := l.find(kind, user, client)
	if !found {
		return nil
	}
	a := b.buckets[shared]
	if a == nil {
		b.evictIdle(now)
		a = &bucket{key: shared.clone(), rate: rate, paidUntil: now.Add(-b.Window.maxBurst())}
		if b.buckets == nil {
			b.buckets = make(map[bucketKey]*bucket)
		}
		b.buckets[a.key] = a
		b.all = append(b.all, a)
	}
	if a.rate != rate {
		a.setRate(now, rate)
	}
	a.paidUntil = max(a.paidUntil, now.Add(-b.Window.maxBurst()))
	return a
}

// setRate changes the rate, preserving the amount of debt or credit.
func (a *bucket) setRate(now task.Instant, rate Rate) {
	if a.paidUntil > now {
		a.paidUntil = now.Add(rate.durationFor(a.rate.amountIn(a.paidUntil.Sub(now))))
	} else {
		a.paidUntil = now.Add(-rate.durationFor(a.rate.amountIn(now.Sub(a.paidUntil))))
	}
	a.rate = rate
}

// evictIdle drops the buckets that are equivalent to new ones. Clients choose their own IDs, and
// may use a new one each time.
func (b *Tracker) evictIdle(now task.Instant) {
	if len(b.all) < max(b.evictAt, minEvictionSize) {
		return
	}
	kept := b.all[:0]
	for _, a := range b.all {
		if a.paidUntil > now.Add(-b.Window.maxBurst()) {
			kept = append(kept, a)
		} else {
			delete(b.buckets, a.key)
		}
	}
	clear(b.all[len(kept):])
	b.all, b.evictAt = kept, 2*len(kept)
}

// Record records a client's usage, and returns its throttle time.
func (b *Tracker) Record(l *Limits, now task.Instant, kind Kind, user, client string, n Amount) time.Duration {
	a := b.bucketFor(l, now, kind, user, client)
	if a == nil {
		return 0
	}
	a.paidUntil = a.paidUntil.Add(a.rate.durationFor(n))
	return max(a.paidUntil.Sub(now), 0)
}

// Remaining returns how much a client may use now. If that is nothing, wait is the time until it
// has accumulated one window's worth.
func (b *Tracker) Remaining(l *Limits, now task.Instant, kind Kind, user, client string) (left Amount, wait time.Duration) {
	a := b.bucketFor(l, now, kind, user, client)
	if a == nil {
		return Amount(Unlimited), 0
	}
	if a.paidUntil < now {
		return a.rate.amountIn(now.Sub(a.paidUntil)), 0
	}
	return 0, a.paidUntil.Sub(now) + b.Window.Size
}
