package quota

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/task"
)

var (
	anyPart     = Part{}
	defaultPart = Part{Which: Each}
)

func named(name string) Part { return Part{One, name} }

// The first matching quota in Kafka's order applies, and all clients of its entity share it.
func TestTheMostExactLimitCounts(t *testing.T) {
	order := []Entity{
		{named("a"), named("c")}, {named("a"), defaultPart}, {named("a"), anyPart}, {defaultPart, named("c")}, {defaultPart, defaultPart}, {defaultPart, anyPart}, {anyPart, named("c")}, {anyPart, defaultPart},
	}
	shares := []Entity{
		{named("a"), named("c")},
		{named("a"), named("c")},
		{named("a"), anyPart},
		{named("a"), named("c")},
		{named("a"), named("c")},
		{named("a"), anyPart},
		{anyPart, named("c")},
		{anyPart, named("c")},
	}
	rapid.Check(t, func(t *rapid.T) {
		var l Limits
		l.Set(Produce, Entity{named("b"), named("c")}, 1)
		l.Set(Consume, Entity{named("a"), named("c")}, 1)
		first := len(order)
		for _, i := range rapid.SliceOf(rapid.IntRange(0, len(order)-1)).Draw(t, "set") {
			l.Set(Produce, order[i], Rate(i+10))
		}
		for _, i := range rapid.SliceOf(rapid.IntRange(0, len(order)-1)).Draw(t, "removed") {
			l.Remove(Produce, order[i])
		}
		for i := len(order) - 1; i >= 0; i-- {
			if _, ok := l.rates[limitKey{Produce, order[i]}]; ok {
				first = i
			}
		}
		shared, rate, found := l.find(Produce, "a", "c")
		if found != (first < len(order)) || found && (rate != Rate(first+10) || shared.entity != shares[first]) {
			t.Fatalf("got rate %d for %+v, want the quota at precedence %d", rate, shared, first)
		}
	})
}

// A client that honors its throttle times never exceeds the rate, apart from its burst credit and
// its last request.
func TestNoClientExceedsTheRate(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rate := Rate(rapid.Int64Range(1, 1<<40).Draw(t, "rate"))
		b := Tracker{Window: Window{rapid.IntRange(1, 11).Draw(t, "windows"), time.Second}}
		var l Limits
		l.Set(Produce, Entity{User: defaultPart}, rate)
		now, used, largest := task.Instant(time.Hour), Amount(0), Amount(0)
		started := now
		for range rapid.IntRange(1, 50).Draw(t, "requests") {
			now = now.Add(time.Duration(rapid.Int64Range(0, int64(3*time.Second)).Draw(t, "pause")))
			n := Amount(rapid.Int64Range(0, int64(min(rate.amountIn(time.Minute), 1<<50))).Draw(t, "amount"))
			used, largest = used+n, max(largest, n)
			now = now.Add(b.Record(&l, now, Produce, "a", "", n))
			if limit := rate.amountIn(now.Sub(started)+b.Window.maxBurst()) + 50; used > limit {
				t.Fatalf("used %d in %v, but only %d is allowed", used, now.Sub(started), limit)
			}
		}
	})
}

// A consumer whose fetches are limited to its remaining quota achieves the full rate, even if a
// single batch exceeds the quota.
func TestThrottledConsumerAchievesTheFullRate(t *testing.T) {
	for _, batch := range []int{10, 1000, 100_000} {
		b, now := Tracker{Window: Window{11, time.Second}}, task.Instant(time.Hour)
		var l Limits
		l.Set(Consume, Entity{Client: named("c")}, Rate(Of(1000)))
		got, started := 0, now
		for now.Sub(started) < 1000*time.Second {
			left, wait := b.Remaining(&l, now, Consume, "a", "c")
			if now = now.Add(wait + time.Millisecond); wait > 0 {
				continue
			}
			n := max(left.Whole()/batch, 1) * batch
			b.Record(&l, now, Consume, "a", "c", Of(n))
			got += n
		}
		if lowest, highest := 980*1000, 1010*1000+batch; got < lowest || got > highest {
			t.Errorf("batches of %d: got %d bytes in 1000 s at 1000 per second", batch, got)
		}
	}
}

// Existing debt is preserved, and is paid off at the new rate.
func TestAnotherRateHoldsAtOnce(t *testing.T) {
	b, now := Tracker{Window: Window{2, time.Second}}, task.Instant(time.Hour)
	var l Limits
	entity := Entity{User: named("a")}
	l.Set(Produce, entity, Rate(Of(100)))
	if wait := b.Record(&l, now, Produce, "a", "", Of(1100)); wait != 10*time.Second {
		t.Errorf("throttle time: got %v", wait)
	}
	l.Set(Produce, entity, Rate(Of(1000)))
	if wait := b.Record(&l, now, Produce, "a", "", 0); wait != time.Second {
		t.Errorf("throttle time at ten times the rate: got %v", wait)
	}
	l.Remove(Produce, entity)
	if wait := b.Record(&l, now, Produce, "a", "", Of(1100)); wait != 0 || l.Has(Produce) {
		t.Errorf("throttle time without a quota: got %v", wait)
	}
}

// Clients choose their own IDs, so the buckets of idle clients must be evicted.
func TestAccountsAreDropped(t *testing.T) {
	b, now := Tracker{Window: Window{11, time.Second}}, task.Instant(time.Hour)
	var l Limits
	l.Set(Produce, Entity{Client: defaultPart}, Rate(Of(1000)))
	for i := range 100_000 {
		now = now.Add(time.Second / 10)
		b.Record(&l, now, Produce, "a", fmt.Sprint(i), Of(1))
		if len(b.all) > 300 || len(b.all) != len(b.buckets) {
			t.Fatalf("%d buckets, %d in the index", len(b.all), len(b.buckets))
		}
	}
}
