package quota

import (
	"time"

	"barnabas/core/task"
)

// Window is over which time a rate is an average, as the settings quota.window.num and quota.window.size.seconds say.
type Window struct {
	Count int
	Size  time.Duration
}

// maxBurst is how long somebody may save up what it does not use. The last window is the one that goes on.
func (w Window) maxBurst() time.Duration { return time.Duration(max(w.Count-1, 1)) * w.Size }

// Tracker has an account for each client that has a limit and has done something lately.
//
// In an account stands until when the rate needs for what was done. Before now there is something saved up, and after now it was too much.
type Tracker struct {
	Window  Window
	buckets map[bucketKey]*bucket
	all     []*bucket // in the order in which they began
	evictAt int       // so many
}

type bucket struct {
	key       bucketKey
	rate      Rate
	paidUntil task.Instant
}

// minEvictionSize is how many accounts there are at least before any is dropped.
const minEvictionSize = 100

// bucketFor returns the account of a client at this moment, or nil if it has no limit.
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

// setRate has another rate hold. What was too much, or is saved up, stays the same amount.
func (a *bucket) setRate(now task.Instant, rate Rate) {
	if a.paidUntil > now {
		a.paidUntil = now.Add(rate.durationFor(a.rate.amountIn(a.paidUntil.Sub(now))))
	} else {
		a.paidUntil = now.Add(-rate.durationFor(a.rate.amountIn(now.Sub(a.paidUntil))))
	}
	a.rate = rate
}

// evictIdle drops accounts that say no more than a new one would: clients choose their ids, and may have a new one each time.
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

// Record notes what a client has done, and returns how long it should do nothing now.
func (b *Tracker) Record(l *Limits, now task.Instant, kind Kind, user, client string, n Amount) time.Duration {
	a := b.bucketFor(l, now, kind, user, client)
	if a == nil {
		return 0
	}
	a.paidUntil = a.paidUntil.Add(a.rate.durationFor(n))
	return max(a.paidUntil.Sub(now), 0)
}

// Remaining returns how much a client may do now. If it is nothing, wait says how long it should do nothing, so that it may do something worth
// while then: as much as in one window.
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
