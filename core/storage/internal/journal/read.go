package journal

import (
	"errors"
	"fmt"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// ReadAheadBytes is the minimum size of a cold read, because neighboring batches are likely to be
// needed next.
const ReadAheadBytes = 256 << 10

// Pin keeps an arena chunk from being evicted. Each call of Bytes returns one, and pins of the same
// chunk are equal.
type Pin = *chunk

// Release drops the pin. A pin must not outlive the journal.
func (c *chunk) Release() { c.arena.unpin(c) }

// Bytes returns the batch at the location without copying it, its position within its chunk, and a
// pin of that chunk. The slice is read-only. Its capacity extends to the end of the chunk, so that
// adjacent batches can be merged. The pin is nil if the bytes are not in memory; call Load first.
// Bytes read from the file are verified before they are returned (rule A4), and an error means that
// they are corrupt.
func (j *Journal) Bytes(at Location, length uint32) (p []byte, from uint32, pin Pin, err error) {
	c := j.arena.find(at, length)
	if c == nil {
		return nil, 0, nil, nil
	}
	from = at.Position - c.base
	if p, err = c.Batch(at, length); err != nil {
		return nil, 0, nil, err
	}
	c.pins++
	return p, from, c, nil
}

// IsInMemory reports whether Bytes would find the bytes in memory.
func (j *Journal) IsInMemory(at Location, length uint32) bool { return j.arena.find(at, length) != nil }

// Batch returns the batch at the location, which must be in the pinned chunk. Bytes read from the
// file are verified (rule A4).
func (c *chunk) Batch(at Location, length uint32) ([]byte, error) {
	p := c.memory[at.Position-c.base:][:length]
	if c.cold {
		if _, err := record.Check(p); err != nil {
			return nil, fmt.Errorf("%s, position %d: %w", segmentName(at.Segment), at.Position, err)
		}
	}
	return p, nil
}

// Appended is Bytes for a caller that has pinned the chunk. ok is false unless the batch was
// appended to this chunk: bytes that were read from the file must be verified first (rule A4).
func (c *chunk) Appended(at Location, length uint32) (p []byte, from uint32, ok bool) {
	if c.cold || !c.covers(at, length) {
		return nil, 0, false
	}
	from = at.Position - c.base
	return c.memory[from:][:length], from, true
}

// ErrRecycled is returned by Load if the segment has been recycled. The data is then in a
// partition's segment file.
var ErrRecycled = errors.New("the journal segment was recycled")

// Load reads the bytes at the location, and some that follow, into the arena. It returns an I/O
// error, ErrOffline or ErrRecycled.
func (j *Journal) Load(at Location, length uint32) *task.Pending[task.Done] {
	pending := task.NewPending[task.Done](j.env.Loop)
	j.load(at, length, max(length, ReadAheadBytes), func(c *chunk, err error) {
		if err == nil {
			j.arena.adopt(c)
			// Keep the pin until the step ends, by which time all waiting continuations and tasks
			// have run.
			j.env.Loop.At(j.env.Loop.Now()+1, func() { j.arena.unpin(c) })
		}
		pending.Complete(task.Done{}, err)
	})
	return pending
}

// LoadDetached reads the bytes at the location into memory outside the arena, which the caller must
// release. That keeps one-time reads from evicting data that is needed next. It returns the same
// errors as Load.
func (j *Journal) LoadDetached(at Location, length uint32) *task.Pending[Pin] {
	pending := task.NewPending[Pin](j.env.Loop)
	j.load(at, length, length, func(c *chunk, err error) {
		if c != nil {
			c.detached = true
		}
		pending.Complete(c, err)
	})
	return pending
}

// load reads at least the given number of bytes into a new chunk and passes it, pinned, to done.
// The chunk is nil on an error.
func (j *Journal) load(at Location, length, want uint32, done func(*chunk, error)) {
	if j.closed {
		done(nil, ErrOffline)
		return
	}
	if at.IsExternal() { // the data was never in the journal file and is now in a partition's segment file
		done(nil, ErrRecycled)
		return
	}
	s := j.files.segment(at.Segment)
	if s == nil {
		assert.That(at.Segment < j.files.first, "a batch without a journal segment was recycled")
		done(nil, ErrRecycled)
		return
	}
	j.env.Probe.Hit(simhook.ProbeColdRead)
	base := at.Position &^ (env.BlockBytes - 1)
	end := min(int(s.bytes), roundUp(int(at.Position+want)))
	if at.Segment == j.writtenEnd.Segment {
		end = min(end, int(j.writtenEnd.Position)) // the rest is only in memory
	}
	assert.That(end >= int(at.Position+length), "journal data that is not in memory is in the file")
	c := j.arena.allocate(at.Segment, base, end-int(base))
	c.cold = true
	s.file.ReadAt(c.memory[:end-int(base)], int64(base)).Then(func(n int, err error) {
		if err == nil && n < int(at.Position-base+length) {
			// The file was truncated. Zeros fail verification, so that costs only the missing batches
			// (rule S11), without the retries that follow an I/O error.
			clear(c.memory[n : end-int(base)])
			n = end - int(base)
		}
		if err == nil && at.Segment < j.files.first {
			err = ErrRecycled // the segment may have been overwritten during the read
		}
		if err != nil {
			j.arena.free(c)
			if errors.Is(err, env.ErrIO) && want > length { // the bad block may be in the read-ahead
				j.load(at, length, length, done)
				return
			}
			done(nil, err)
			return
		}
		c.used = uint32(n)
		done(c, nil)
	})
}
