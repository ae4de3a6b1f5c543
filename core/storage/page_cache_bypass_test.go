package storage

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// newSlowCacheLog returns a log under durability=replicated, on a machine where writing a block
// takes 4 ms and a sync takes the given time.
func newSlowCacheLog(sync time.Duration) (*harness, *Log) {
	p := simdisk.Plain(simdisk.Ordered)
	p.Sync, p.BytesPerMicrosecond, p.Jitter, p.SlowOneIn = sync, 1, 0, 1<<20
	r := newHarnessOn(simworld.New(env.NewRandom(1, 21)).Add(p), 1)
	r.options = newHarness(1, simdisk.Ordered).options
	r.options.Journal.SegmentBytes, r.options.Journal.BytesMax = 1<<20, 64<<20
	r.options.CheckpointBytes = 16 << 20
	r.limits = make(simhook.Knobs, simhook.KnobDirectPending+1)
	r.limits[simhook.KnobDirectPending] = 32 << 10
	l := r.openPageCacheLog()
	r.advance(20 * time.Second)
	return r, l
}

// produceFor appends large batches one at a time, with a pause after each acknowledgement, and
// reports whether the page cache was ever bypassed.
func (r *harness) produceFor(t *testing.T, l *Log, duration, pause time.Duration) (bypassed bool) {
	for end := r.kernel.Now().Add(duration); r.kernel.Now() < end; r.advance(pause) {
		r.step(func() {
			if err := appendBytes(l, 8000); err != nil {
				t.Fatal(err)
			}
		})
		for l.DurableEnd() < l.End() {
			r.advance(time.Millisecond)
		}
		bypassed = bypassed || r.directory.cachePolicy.mode == bypassCache
	}
	return bypassed
}

func TestOnlySustainedLoadBypassesThePageCache(t *testing.T) {
	r, l := newSlowCacheLog(time.Millisecond)
	defer r.kernel.End()
	p := &r.directory.cachePolicy
	if r.produceFor(t, l, 3*time.Second, 100*time.Millisecond) {
		t.Fatal("a light load bypassed the page cache")
	}
	r.produceFor(t, l, 1200*time.Millisecond, 0)
	before := p.cachedBytes
	if r.produceFor(t, l, 2*time.Second, 0); p.cachedBytes != before {
		t.Errorf("sustained load wrote %d bytes through the page cache, want 0", p.cachedBytes-before)
	}
	if r.produceFor(t, l, 2*time.Second, 100*time.Millisecond); p.mode != useCache || p.backoff != 0 {
		t.Errorf("after the load: mode %d, backoff %v; want the page cache and no backoff", p.mode, p.backoff)
	}
}

func TestASlowDeviceKeepsThePageCache(t *testing.T) {
	r, l := newSlowCacheLog(300 * time.Millisecond)
	defer r.kernel.End()
	if r.produceFor(t, l, 4*time.Second, 0) {
		t.Error("acknowledgements waited for a device that does not keep up")
	}
}

func TestDirectWritesEndWhenTheDeviceSlowsDown(t *testing.T) {
	r, l := newSlowCacheLog(time.Millisecond)
	defer r.kernel.End()
	if !r.produceFor(t, l, 1200*time.Millisecond, 0) {
		t.Fatal("the page cache was not bypassed")
	}
	r.machine.SlowDown(r.kernel.Now().Add(time.Minute), 4)
	r.produceFor(t, l, time.Second, 0)
	if p := &r.directory.cachePolicy; p.mode != useCache || p.backoff != minBypassBackoff {
		t.Errorf("mode %d, backoff %v; want the page cache for %v", p.mode, p.backoff, minBypassBackoff)
	}
}

// Direct writes keep the guarantees of cached ones: they survive a process crash at once, and a
// power loss after the sync interval.
func TestDirectWritesAreAsDurableAsCachedOnes(t *testing.T) {
	for _, crash := range []simdisk.Crash{simdisk.ProcessDeath, simdisk.PowerLoss} {
		r, l := newSlowCacheLog(time.Millisecond)
		defer r.kernel.End()
		if !r.produceFor(t, l, 2*time.Second, 0) {
			t.Fatal("the page cache was not bypassed")
		}
		want := string(readLogBytes(r, l))
		if crash == simdisk.PowerLoss {
			r.advance(2*largeAppendSyncInterval + 100*time.Millisecond)
		}
		r.crash(crash)
		if got := string(readLogBytes(r, r.mustOpen().Find(topic, 0))); got != want {
			t.Errorf("crash %v: got %d bytes, want %d", crash, len(got), len(want))
		}
	}
}
