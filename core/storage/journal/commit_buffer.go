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
	inFlight ordered.Queue[*commit] // submitted
	free     []*commit              // completed, kept for reuse
}

// commit is one commit from its first entry until it is durable.
type commit struct {
	header      commitHeader
	at          Location
	chunk       *chunk
	start       int // in chunk.memory
	payload     int
	table       []byte
	entries     int
	checksummed []span // batches within the payload whose checksum is known
	mustSync    bool   // holds an entry that must be durable before it counts, whatever the setting (rule S9)
	written     bool
	submittedAt task.Instant // when its write was submitted first

	segment   *segment // where it is written
	result    *task.Pending[task.Done]
	onWritten func(task.Done, error)
}

// maxFreeCommits is how many commits are kept to be used again, and maxPooledTableBytes how large a table may be that is kept with one.
const (
	maxFreeCommits      = 64
	maxPooledTableBytes = 128 << 10
)

// newCommit returns a commit with nothing in it.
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

// recycle takes back a commit that nobody refers to any more. Nothing of it is left but memory, so a use after this shows.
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

// bytes is what the commit would take if it were sealed now.
func (c *commit) bytes(previousTable int) int {
	return roundUp(HeaderBytes + c.payload + len(c.table) + previousTable)
}
