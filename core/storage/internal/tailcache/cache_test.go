package tailcache

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/record"
	"barnabas/core/task"
	_ "barnabas/fuzz/seeded"
)

const chunkBytes = 1 << 20

type chunk struct{ evictions int }

func (c *chunk) Evict() { c.evictions++ }

type fixture struct {
	*Cache
	spare, emptied int
}

func newFixture(chunks int) *fixture {
	f := &fixture{spare: 1 << 30}
	f.Cache = New(task.NewLoop(0, nil), Options{
		MaxBytes: chunks * (chunkBytes + batchCostBytes), SpareBytes: func() int { return f.spare }, OnEmpty: func() { f.emptied++ },
	})
	return f
}

func (f *fixture) advance(d time.Duration) {
	for range d / sweepInterval {
		f.loop.Step(f.loop.Now().Add(sweepInterval), nil, nil)
	}
}

// offer offers a chunk with one batch, and returns nil if it is not admitted.
func (f *fixture) offer(r *Readers, end record.Offset) *chunk {
	c, contents := &chunk{}, NewContents(chunkBytes)
	contents.Add(r, end, chunkBytes)
	if !f.Admit(c, contents) {
		return nil
	}
	return c
}

func TestCacheKeepsItsLimitAndReturnsEveryChunkOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f, r := newFixture(rapid.IntRange(1, 8).Draw(t, "chunks")), &Readers{ExpectsConsumers: true}
		var admitted []*chunk
		var end, read record.Offset
		t.Repeat(map[string]func(*rapid.T){
			"offer": func(*rapid.T) {
				end++
				if c := f.offer(r, end); c != nil {
					admitted = append(admitted, c)
				}
			},
			"read": func(*rapid.T) { r.Consumer.Advance(f.loop.Now(), read, end); read = end },
			"wait": func(t *rapid.T) { f.advance(sweepInterval << rapid.IntRange(0, 8).Draw(t, "shift")) },
			"pressure": func(t *rapid.T) {
				f.spare = rapid.IntRange(-3, 9).Draw(t, "spare") * chunkBytes
				limit := max(f.Bytes()+f.spare, 0)
				f.advance(sweepInterval)
				if f.Bytes() > limit {
					t.Fatalf("bytes under pressure: got %d, want at most %d", f.Bytes(), limit)
				}
			},
			"": func(t *rapid.T) {
				held := 0
				for _, c := range admitted {
					held += (1 - c.evictions) * (chunkBytes + batchCostBytes)
				}
				if held != f.Bytes() || held > f.options.MaxBytes {
					t.Fatalf("bytes: %d held, %d counted, limit %d", held, f.Bytes(), f.options.MaxBytes)
				}
			},
		})
		f.advance(unreadLifetime + passedLifetime)
		if i := slices.IndexFunc(admitted, func(c *chunk) bool { return c.evictions != 1 }); i >= 0 {
			t.Fatalf("evictions of chunk %d: got %d, want 1", i, admitted[i].evictions)
		}
	})
}

func TestPassedChunksAreReplacedFirst(t *testing.T) {
	f, slow, fast := newFixture(8), &Readers{ExpectsConsumers: true}, &Readers{ExpectsConsumers: true}
	older, newer := f.offer(slow, 1), f.offer(fast, 1)
	fast.Consumer.Advance(0, 0, 1)
	f.advance(sweepInterval)
	f.offer(slow, 2)
	if older.evictions != 0 || newer.evictions != 1 {
		t.Errorf("evictions: got %d of the unread chunk and %d of the passed one", older.evictions, newer.evictions)
	}
}

func TestTheSlowestRecentReaderCounts(t *testing.T) {
	f, r := newFixture(8), &Readers{}
	if f.offer(r, 10) != nil {
		t.Error("a follower without readers caches records")
	}
	r.Consumer.Advance(0, 0, 5)
	r.Consumer.Advance(0, 9, 10)
	if f.offer(r, 5) != nil || f.offer(r, 10) == nil {
		t.Error("the cache does not start at the slower of two consumers")
	}
	f.advance(readerTimeout)
	r.Consumer.Advance(f.loop.Now(), 10, 20)
	if f.offer(r, 20) != nil {
		t.Error("a consumer that has stopped still counts")
	}
}

func TestExpiryIsSpreadOverSweeps(t *testing.T) {
	const chunks = 2 * maxSweepBytes / chunkBytes
	f := newFixture(chunks)
	for range chunks {
		f.offer(&Readers{ExpectsConsumers: true}, 1)
	}
	f.advance(unreadLifetime)
	first := len(f.unread)
	f.advance(time.Second)
	if first != chunks/2 || f.emptied != 1 {
		t.Errorf("got %d chunks after the first sweep and %d calls of OnEmpty, want %d and 1", first, f.emptied, chunks/2)
	}
}

func TestSmallUnreadLogsDoNotKeepAChunk(t *testing.T) {
	c := NewContents(chunkBytes)
	for range 2 * maxNeededChecks {
		c.Add(&Readers{ExpectsConsumers: true}, 1, 100)
	}
	c.Add(&Readers{}, 1, chunkBytes/2)
	if got := []bool{c.isNeeded(0), c.isNeeded(0), c.isNeeded(0)}; !got[0] || got[2] {
		t.Errorf("needed in three calls: got %v, want true at first and false at last", got)
	}
}
