package storage

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

func TestArrivalsAreBoundedAndNeverEarly(t *testing.T) {
	if ms := config.Defaults().OfTopic(func(string) (string, bool) { return "", false }).Milliseconds("retention.ms"); ms > arrivalLifetimeMs {
		t.Fatalf("the default retention of %d ms outlasts the arrival times", ms)
	}
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	r.step(func() {
		l := logRetention{d.Create(topic, 0, "orders-0")}
		if l.recordArrival(0, 0, maxPunctualMs); len(l.Arrivals()) > 0 {
			t.Errorf("arrivals of a punctual record: got %v", l.Arrivals())
		}
		timeOf := func(offset record.Offset) int64 { return int64(offset+1) * arrivalStepMs / 2 }
		for offset := range record.Offset(5 * maxArrivals) {
			l.recordArrival(offset, 0, timeOf(offset))
		}
		for offset := range record.Offset(5 * maxArrivals) {
			if got := l.log.cleanup.arrivals.below(offset + 1); got < timeOf(offset) {
				t.Errorf("arrival of offset %d: got %d, want at least %d", offset, got, timeOf(offset))
			}
		}
		if n := len(l.Arrivals()); n != maxArrivals {
			t.Errorf("arrivals: got %d, want %d", n, maxArrivals)
		}
		// All of these times are far ahead of the clock.
		l.PruneArrivals(r.clock.Wall())
		if want := []Arrival{{Offset: 0, TimeMs: int64(r.clock.Wall()) + arrivalStepMs}}; !slices.Equal(l.Arrivals(), want) {
			t.Errorf("arrivals from a wrong clock: got %v, want %v", l.Arrivals(), want)
		}
		if l.PruneArrivals(r.clock.Wall() + env.Timestamp(arrivalStepMs+arrivalLifetimeMs+1)); len(l.Arrivals()) > 0 {
			t.Errorf("arrivals after their lifetime: got %v", l.Arrivals())
		}
	})
	r.advance(time.Second)
}
