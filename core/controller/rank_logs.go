package controller

import (
	"cmp"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/record"
)

// Candidate is a replica in a log comparison.
type Candidate struct {
	metadata.LogSummary
	// IsMember is set if the replica has received every committed record. It may have lost some since.
	IsMember bool
}

// BestLog returns the index of the candidate to elect, or -1 if there is none. It ranks logs by
// caught-up epoch and then by end offset. A log that ranks at least as high as a member that has
// lost nothing has every committed record (rule S27). Of equal candidates the first wins.
//
// A log that cannot be repaired yields to a member without corruption, because no follower could fetch
// past the damage. It does not yield if the winner would lack records that it knows to be committed.
func BestLog(candidates []Candidate) int {
	hasIntactMember := slices.ContainsFunc(candidates, func(c Candidate) bool { return c.IsMember && !c.Corrupt })
	best := -1
	for i := range candidates {
		c := &candidates[i]
		if c.Corrupt && hasIntactMember && !isRepairable(c, candidates) {
			continue
		}
		if best < 0 || compareLogs(c, &candidates[best]) > 0 {
			best = i
		}
	}
	for i := range candidates {
		c := &candidates[i]
		if best >= 0 && compareLogs(c, &candidates[best]) > 0 && candidates[best].lacksCommitted(c) {
			best = i
		}
	}
	return best
}

// lacksCommitted reports whether the log lacks records below the other log's high watermark.
func (c *Candidate) lacksCommitted(other *Candidate) bool {
	return other.HighWatermark > 0 && !c.mayShare(other, other.HighWatermark)
}

// mayShare reports whether the log may have the other log's records below end.
func (c *Candidate) mayShare(other *Candidate, end record.Offset) bool {
	ours, theirs := c.EpochAt(end-1), other.EpochAt(end-1)
	return c.End >= end && (ours == theirs || ours < 0 || theirs < 0)
}

// isRepairable reports whether another log may share a corrupt log's records up to the last corrupt
// one.
func isRepairable(c *Candidate, candidates []Candidate) bool {
	return slices.ContainsFunc(candidates, func(other Candidate) bool {
		return other.CorruptEnd != c.CorruptEnd && other.mayShare(c, c.CorruptEnd)
	})
}

// compareLogs orders logs from the least to the most complete. Every log, even an empty one, has
// reached the start of epoch 0.
func compareLogs(a, b *Candidate) int {
	byEpoch := cmp.Compare(max(a.CaughtUpEpoch, a.LastEpoch(), 0), max(b.CaughtUpEpoch, b.LastEpoch(), 0))
	return cmp.Or(byEpoch, compareEnds(a, b))
}

// compareLastRecords is compareLogs without caught-up epochs. An empty log without epochs is known
// by its offsets alone.
func compareLastRecords(a, b *Candidate) int {
	if a.LastEpoch() < 0 || b.LastEpoch() < 0 {
		return compareEnds(a, b)
	}
	return cmp.Or(cmp.Compare(a.LastEpoch(), b.LastEpoch()), compareEnds(a, b))
}

// compareEnds orders logs by end offset. Ties go to a log without corruption, then to a member, and
// then to the log that has applied more deletions.
func compareEnds(a, b *Candidate) int {
	return cmp.Or(cmp.Compare(a.End, b.End),
		compareBools(!a.Corrupt, !b.Corrupt), compareBools(a.IsMember, b.IsMember), cmp.Compare(a.Start, b.Start))
}

// compareBools orders false before true.
func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}
