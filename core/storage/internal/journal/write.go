package journal

import (
	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/simhook"
)

// Flush submits the appended entries at the end of an event loop step. It starts a commit if none
// is in flight, and further commits only if they are large. Everything else is grouped into one
// write after the commit in flight.
func (j *Journal) Flush() {
	if j.failure != nil || j.closed {
		return
	}
	if j.env.Probe.Chance(simhook.BuggifyArenaDrop) {
		j.arena.shrink(0)
	}
	if c := j.commits.open; c != nil {
		busy := j.commits.inFlight.Len() + j.commits.queue.Len()
		large := busy == 1 && c.payload >= j.eagerCommitBytes
		if busy == 0 || large || j.env.Probe.Chance(simhook.BuggifyCommitEarly) {
			j.seal()
		}
	}
	j.submit()
}

// submit starts the writes of queued commits whose segment is ready.
func (j *Journal) submit() {
	for j.commits.queue.Len() > 0 && j.failure == nil {
		c := j.commits.queue.First()
		s := j.files.segment(c.at.Segment)
		if s == nil {
			j.prepareSegment(c.at.Segment)
			return
		}
		j.commits.inFlight.Push(j.commits.queue.Pop())
		c.submittedAt, c.segment = j.env.Loop.Now(), s
		j.write(c)
		if !j.exceedsLimit(c.at.Segment + 1) {
			j.prepareSegment(c.at.Segment + 1)
		}
	}
}

// write writes a commit as the durability setting requires.
func (j *Journal) write(c *commit) {
	defer ioclass.Enter(j.env.Loop, ioclass.Commit).Leave() // the caller may be a background task
	p := c.chunk.memory[c.start : c.start+int(c.header.total)]
	if j.options.Synced {
		c.result = c.segment.file.WriteSync(p, int64(c.at.Position))
	} else {
		c.result = c.segment.file.WriteCached(p, int64(c.at.Position))
	}
	if mutant.On(mutant.AckBeforeSync) {
		j.ackEarly(c.header.sequence)
	}
	c.result.Then(c.onWritten)
}

func (j *Journal) onWritten(c *commit, err error) {
	c.result.Release()
	if j.failure != nil {
		return
	}
	if retryable(err) {
		j.callbacks.notifyShortage(err)
		j.env.Loop.At(j.env.Loop.Now().Add(retryDelay), func() {
			if j.failure == nil {
				j.write(c)
			}
		})
		return
	}
	if mutant.On(mutant.SyncErrorIgnored) {
		err = nil
	}
	if err != nil {
		j.fail(err)
		return
	}
	c.written = true
	j.counts.Bytes += int64(c.header.total)
	j.counts.Took.Observe(j.env.Loop.Now().Sub(c.submittedAt))
	if !j.options.Synced {
		j.syncer.markDirty(c.segment)
		j.syncer.unsyncedBytes += int(c.header.total)
	}
	marks := j.marks
	for j.commits.inFlight.Len() > 0 && j.commits.inFlight.First().written {
		first := j.commits.inFlight.Pop()
		j.arena.unpin(first.chunk)
		marks.Written = first.header.sequence
		j.writtenEnd = Location{first.at.Segment, first.at.Position + first.header.total}
		if j.options.Synced {
			marks.Durable = first.header.sequence
		}
		if first.mustSync {
			j.syncer.target = max(j.syncer.target, first.header.sequence)
		}
		j.commits.recycle(first)
	}
	j.advanceMarks(marks)
	if !j.options.Synced {
		j.scheduleSync()
	}
	j.Flush()
}

func (j *Journal) advanceMarks(m Marks) {
	m.Written, m.Durable = max(m.Written, j.marks.Written), max(m.Durable, j.marks.Durable)
	if m == j.marks {
		return
	}
	j.marks, j.witness.progressAt = m, j.env.Loop.Now()
	j.env.Probe.Hit(simhook.ProbeCommitDurable)
	j.scheduleWitness()
	j.wakeDurableWaiters()
	if j.callbacks.onMarks != nil {
		j.callbacks.onMarks(m)
	}
}
