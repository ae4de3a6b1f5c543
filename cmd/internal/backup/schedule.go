package backup

import (
	"cmp"
	"slices"

	"barnabas/core/protocol"
)

const (
	// maxGroupSize limits the partitions in one fetch request.
	maxGroupSize = 250
	// minBytesPerOffset stands in for the size of records that are only in tiered storage.
	minBytesPerOffset = 16
)

// risk is how likely the cluster is to remove a topic's records before they are copied.
type risk int

const (
	lowRisk       risk = iota
	trimmedRisk        // a log start offset has passed the copy since the last backup
	compactedRisk      // compaction can overtake the copy even if it is nearly complete
	overtakenRisk      // the topic has invalidated an earlier cut
)

// schedule returns the partitions that need to be copied, those at most risk first. Partitions of one
// leader that lack little form a group, which shares its requests.
func (j *job) schedule(c *cut) (groups [][]*partition) {
	risks := map[protocol.UUID]risk{}
	for _, p := range c.partitions {
		risks[p.TopicID] = max(risks[p.TopicID], j.riskOf(p))
	}
	due := slices.DeleteFunc(slices.Clone(c.partitions), (*partition).isCopied)
	slices.SortStableFunc(due, func(a, b *partition) int { return cmp.Compare(risks[b.TopicID], risks[a.TopicID]) })

	type key struct {
		leader int32
		risk   risk
	}
	type openGroup struct{ at, bytes int }
	open := map[key]*openGroup{}
	for _, p := range due {
		k, bytes := key{p.Leader, risks[p.TopicID]}, int(min(p.backlogBytes(), float64(j.chunkBytes)))
		if bytes == j.chunkBytes {
			groups = append(groups, []*partition{p})
			continue
		}
		if g := open[k]; g == nil || g.bytes+bytes > j.chunkBytes || len(groups[g.at]) == maxGroupSize {
			open[k], groups = &openGroup{at: len(groups)}, append(groups, nil)
		}
		g := open[k]
		groups[g.at], g.bytes = append(groups[g.at], p), g.bytes+bytes
	}
	return groups
}

func (j *job) riskOf(p *partition) risk {
	switch {
	case j.overtaken[p.TopicID]:
		return overtakenRisk
	case p.isCompacted():
		return compactedRisk
	case p.start > 0 && len(p.log.Chunks) == 0:
		return trimmedRisk
	}
	return lowRisk
}

// backlogBytes estimates what the copy lacks.
func (p *partition) backlogBytes() float64 {
	bytesPerOffset := float64(p.atCut.LocalBytes) / float64(max(p.atCut.HighWatermark-p.start, 1))
	return max(bytesPerOffset, minBytesPerOffset) * float64(max(p.atCut.HighWatermark-p.log.End, 0))
}
