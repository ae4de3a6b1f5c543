package campaign

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// checkShardComplete reports a shard that was stopped before it ran out of seeds or time.
func (r *Report) checkShardComplete(state shardState) {
	if !state.Finished {
		r.addIncomplete("shard %v was interrupted", state.Shard)
	}
}

// checkComplete finds what is missing. A campaign with a number of seeds needs all of them. One
// without needs every shard to have used its time, and all blocks that the shards completed.
func (r *Report) checkComplete(m *merger) {
	if r.Spec.Seeds > 0 {
		next := uint64(0)
		for _, number := range slices.Sorted(maps.Keys(m.complete)) {
			if m.complete[number] {
				r.addMissing(next, number)
				next = number + 1
			}
		}
		if r.addMissing(next, r.Spec.blockCount()); len(r.MissingBlocks) == 0 {
			return
		}
		r.addIncomplete("%d of %d seeds have not run", r.Spec.Seeds-r.Seeds, r.Spec.Seeds)
	} else {
		r.findLostBlocks(m)
	}
	if len(r.MissingBlocks) > 0 {
		r.addIncomplete("missing blocks: %s", abbreviate(r.MissingBlocks))
	}
	if unfinished := m.unfinishedShards(); len(unfinished) == 1 && unfinished[0].Count == 1 {
		r.addIncomplete("the campaign is running or was interrupted")
	} else if len(unfinished) > 0 {
		r.addIncomplete("shards that are absent, running or interrupted: %s", abbreviate(unfinished))
	}
	if r.Seeds == 0 && len(r.Incomplete) == 0 {
		r.addIncomplete("no seed has run")
	}
}

// maxLostBlocks bounds the blocks that findLostBlocks lists. A corrupt shard file may claim any number.
const maxLostBlocks = 100_000

// findLostBlocks adds the blocks that a shard completed, but that no directory contains.
func (r *Report) findLostBlocks(m *merger) {
	lost := map[uint64]bool{}
	byName := func(a, b Shard) int { return strings.Compare(a.String(), b.String()) }
	for _, shard := range slices.SortedFunc(maps.Keys(m.shards), byName) {
		for number := shard.Index; number < m.shards[shard].NextBlock; number += shard.Count {
			if len(lost) == maxLostBlocks {
				r.addIncomplete("at least %d blocks are missing; the list ends at block %d of shard %v", maxLostBlocks, number, shard)
				break
			}
			if !m.complete[number] {
				lost[number] = true
			}
		}
	}
	for _, number := range slices.Sorted(maps.Keys(lost)) {
		r.addMissing(number, number+1)
	}
}

// addMissing adds the blocks from first up to, but not including, end.
func (r *Report) addMissing(first, end uint64) {
	if first == end {
		return
	}
	if last := len(r.MissingBlocks) - 1; last >= 0 && r.MissingBlocks[last].Last+1 == first {
		first, r.MissingBlocks = r.MissingBlocks[last].First, r.MissingBlocks[:last]
	}
	firstSeed, _ := r.Spec.blockSeeds(first)
	lastStart, count := r.Spec.blockSeeds(end - 1)
	r.MissingBlocks = append(r.MissingBlocks, BlockRange{first, end - 1, firstSeed, lastStart + count - 1})
}

func (b BlockRange) String() string {
	switch {
	case b.FirstSeed == b.LastSeed:
		return fmt.Sprintf("%d (seed %d)", b.First, b.FirstSeed)
	case b.First == b.Last:
		return fmt.Sprintf("%d (seeds %d-%d)", b.First, b.FirstSeed, b.LastSeed)
	}
	return fmt.Sprintf("%d-%d (seeds %d-%d)", b.First, b.Last, b.FirstSeed, b.LastSeed)
}

// unfinishedShards returns the shards that have not finished. If the campaign was run with several
// shard counts, one whole set of finished shards is enough.
func (m *merger) unfinishedShards() (unfinished []Shard) {
	counts := map[uint64]bool{}
	for shard := range m.shards {
		counts[shard.Count] = true
	}
	if len(counts) == 0 {
		counts[1] = true
	}
	for _, count := range slices.Sorted(maps.Keys(counts)) {
		before := len(unfinished)
		for index := range count {
			if shard := (Shard{index, count}); !m.shards[shard].Finished {
				unfinished = append(unfinished, shard)
			}
		}
		if len(unfinished) == before {
			return nil
		}
	}
	return unfinished
}

// abbreviate lists the first few items.
func abbreviate[T fmt.Stringer](items []T) string {
	const maxListed = 10
	var names []string
	for _, item := range items[:min(len(items), maxListed)] {
		names = append(names, item.String())
	}
	if len(items) > maxListed {
		names = append(names, fmt.Sprintf("and %d more", len(items)-maxListed))
	}
	return strings.Join(names, ", ")
}
