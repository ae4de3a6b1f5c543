package campaign

import (
	"slices"
	"time"

	"barnabas/sim"
)

// seedQueue hands out the unfinished seeds of a shard in order, and records their results.
type seedQueue struct {
	dir       *directory
	shard     Shard
	nextBlock uint64   // the first block whose seeds have not been queued
	queued    []uint64 // of the block before it

	complete map[uint64]bool   // blocks that earlier invocations completed
	open     map[uint64]*block // blocks that are incomplete or unsaved
	unsaved  map[uint64]bool

	finished uint64
	virtual  time.Duration
	cpu      time.Duration
	findings tally // only its Findings are used
}

func newSeedQueue(dir *directory, shard Shard) (*seedQueue, error) {
	q := &seedQueue{
		dir: dir, shard: shard, nextBlock: shard.Index, findings: newTally(),
		complete: map[uint64]bool{}, open: map[uint64]*block{}, unsaved: map[uint64]bool{},
	}
	return q, dir.eachBlock(shard, func(b *block) {
		q.count(&b.tally)
		if dir.isComplete(b) {
			q.complete[b.Number] = true
		} else {
			q.open[b.Number] = b
		}
	})
}

func (q *seedQueue) count(t *tally) {
	for _, record := range t.Seeds {
		q.finished++
		q.virtual += record.Virtual
		q.cpu += record.CPU
	}
	for _, found := range t.Findings {
		q.findings.addFinding(found)
	}
}

func (q *seedQueue) hasNext() bool {
	for ; len(q.queued) == 0 && q.nextBlock < q.dir.Spec.blockCount(); q.nextBlock += q.shard.Count {
		if q.complete[q.nextBlock] {
			continue
		}
		b := q.open[q.nextBlock]
		if b == nil {
			b = q.dir.newBlock(q.nextBlock)
			q.open[b.Number] = b
		}
		first, count := q.dir.Spec.blockSeeds(b.Number)
		for i := range count {
			if !slices.ContainsFunc(b.Seeds, func(r seedRecord) bool { return r.Seed == first+i }) {
				q.queued = append(q.queued, first+i)
			}
		}
	}
	return len(q.queued) > 0
}

// take returns the next seed. hasNext must be true.
func (q *seedQueue) take() uint64 {
	seed := q.queued[0]
	q.queued = q.queued[1:]
	return seed
}

// record adds the result of a seed, and reports whether its signature is the shard's first.
func (q *seedQueue) record(out *response) (isFirst bool) {
	result, record := out.Coverage, out.Record
	if v := out.Violation; v != nil {
		_, seen := q.findings.Findings[v.Signature]
		isFirst, record.Invariant = !seen, v.Invariant
		result.Findings = map[string]Occurrences{v.Signature: {Violation: *v, FirstSeed: record.Seed, Count: 1}}
		if record.Verdict = sim.VerdictViolated; v.Class == sim.Harness {
			record.Verdict = sim.VerdictHarness
		}
	}
	result.Seeds = []seedRecord{record}
	q.count(&result)
	number := q.dir.Spec.blockOf(record.Seed)
	q.open[number].merge(&result)
	q.unsaved[number] = true
	return isFirst
}

func (q *seedQueue) save() error {
	for number := range q.unsaved {
		b := q.open[number]
		b.sortSeeds()
		if err := writeJSON(q.dir.blockPath(number), b); err != nil {
			return err
		}
		delete(q.unsaved, number)
		if q.dir.isComplete(b) {
			delete(q.open, number)
		}
	}
	return nil
}

// firstIncomplete returns the shard's lowest block that is not completely saved.
func (q *seedQueue) firstIncomplete() uint64 {
	q.hasNext() // skips the blocks that earlier invocations completed
	first := q.nextBlock
	for number := range q.open {
		first = min(first, number)
	}
	return first
}
