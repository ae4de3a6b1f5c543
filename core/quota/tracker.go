package quota

import (
	"time"

	"barnabas/core/task"
)

// Window is over which time a rate is an average, as the settings quota.window.num and quota.window.size.seconds say.
type Window struct {
	Count int
	Each  time.Duration
}

// whole is how long somebody may save up what it does not use. The last window is the one that goes on.
func (w Window) whole() time.Duration { return time.Duration(max(w.Count-1, 1)) * w.Each }

// Book has an account for each client that has a limit and has done something lately.
//
// In an account stands until when the rate needs for what was done. Before now there is something saved up, and after now it was too much.
type Book struct {
	Window   Window
	accounts map[account]*balance
	all      []*balance // in the order in which they began
	sweepAt  int        // so many
}

type balance struct {
	of   account
	rate Rate
	even task.Instant
}

// sweepLeast is how many accounts there are at least before any is dropped.
const sweepLeast = 100

// balance returns the account of a client at this moment, or nil if it has no limit.
func (b *Book) balance(l *Limits, now task.Instant, kind Kind, user, client string) *balance {
	shared, rate, found := l.find(kind, user, client)
	if !found {
		return nil
	}
	a := b.accounts[shared]
	if a == nil {
		b.sweep(now)
		a = &balance{of: shared.clone(), rate: rate, even: now.Add(-b.Window.whole())}
		if b.accounts == nil {
			b.accounts = make(map[account]*balance)
		}
		b.accounts[a.of] = a
		b.all = append(b.all, a)
	}
	if a.rate != rate {
		a.change(now, rate)
	}
	a.even = max(a.even, now.Add(-b.Window.whole()))
	return a
}

// change has another rate hold. What was too much, or is saved up, stays the same amount.
func (a *balance) change(now task.Instant, rate Rate) {
	if a.even > now {
		a.even = now.Add(rate.takes(a.rate.gives(a.even.Sub(now))))
	} else {
		a.even = now.Add(-rate.takes(a.rate.gives(now.Sub(a.even))))
	}
	a.rate = rate
}

// sweep drops accounts that say no more than a new one would: clients choose their ids, and may have a new one each time.
func (b *Book) sweep(now task.Instant) {
	if len(b.all) < max(b.sweepAt, sweepLeast) {
		return
	}
	kept := b.all[:0]
	for _, a := range b.all {
		if a.even > now.Add(-b.Window.whole()) {
			kept = append(kept, a)
		} else {
			delete(b.accounts, a.of)
		}
	}
	clear(b.all[len(kept):])
	b.all, b.sweepAt = kept, 2*len(kept)
}

// Use notes what a client has done, and returns how long it should do nothing now.
func (b *Book) Use(l *Limits, now task.Instant, kind Kind, user, client string, n Amount) time.Duration {
	a := b.balance(l, now, kind, user, client)
	if a == nil {
		return 0
	}
	a.even = a.even.Add(a.rate.takes(n))
	return max(a.even.Sub(now), 0)
}

// Left returns how much a client may do now. If it is nothing, wait says how long it should do nothing, so that it may do something worth
// while then: as much as in one window.
func (b *Book) Left(l *Limits, now task.Instant, kind Kind, user, client string) (left Amount, wait time.Duration) {
	a := b.balance(l, now, kind, user, client)
	if a == nil {
		return Amount(Unlimited), 0
	}
	if a.even < now {
		return a.rate.gives(now.Sub(a.even)), 0
	}
	return 0, a.even.Sub(now) + b.Window.Each
}
