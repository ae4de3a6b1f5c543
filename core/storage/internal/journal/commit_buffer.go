package journal

import (
	"barnabas/core/ordered"
	"barnabas/core/task"
)

// commitPipeline holds the commits from their first entry until they are written.
//
// Invariant: sequences ascend without gaps through inFlight, queue and open.
type commitPipeline struct {
	open     *commit                // accepts entries, or nil
	queue    ordered.Queue[*commit] // sealed and not yet submitted
	inFlight ordered.Queue[*commit] // submitted to the disk
	free     []*commit              // completed, kept for reuse
}

// commit is a commit in memory, from its first entry until it is durable.
type commit struct {
	header      commitHeader
	at          Location
	chunk       *chunk
	start       int // position in chunk.memory
	payload     int
	table       []byte
	entries     int
	moments     uint32 // the entries that count in a Moment
	checksummed []span // batches in the payload whose checksum is already known
	mustSync    bool   // holds an entry that must be synced under any durability setting (rule S9)
	written     bool
	submittedAt task.Instant // when its write was first submitted

	segment   *segment // the segment it is written to
	result    *task.Pending[task.Done]
	onWritten func(task.Done, error)
}

// maxFreeCommits is the size of the commit pool. maxPooledTableBytes is the largest entry table
// that a pooled commit keeps.
const (
	maxFreeCommits      = 64
	maxPooledTableBytes = 128 << 10
)

// newCommit returns an empty commit.
func (j *Journal) newCommit() *commit {
	if last := len(j.commits.free) - 1; last >= 0 {
		c := j.commits.free[last]
		j.commits.free = j.commits.free[:last]
		return c
	}
	c := &commit{}
	c.onWritten = func(_ task.Done, err error) { j.onWritten(c, err) }
	return c
}

// recycle returns an unreferenced commit to the pool. It clears everything but the memory, to
// expose any use after release.
func (p *commitPipeline) recycle(c *commit) {
	if len(p.free) == maxFreeCommits {
		return
	}
	if cap(c.table) > maxPooledTableBytes {
		c.table = nil
	}
	*c = commit{table: c.table[:0], checksummed: c.checksummed[:0], onWritten: c.onWritten}
	p.free = append(p.free, c)
}

// bytes returns the size that the commit would have if it were sealed now.
func (c *commit) bytes(previousTable int) int {
	return roundUp(HeaderBytes + c.payload + len(c.table) + previousTable)
}
