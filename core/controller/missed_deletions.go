package controller

import (
	"barnabas/core/metadata"
	"barnabas/core/record"
)

// The best log of a comparison may have missed a deletion, and no other log can replace it, because
// its last records may be committed. The controller therefore has its broker apply the deletion, and
// elects it once it reports the new log start offset (rule S10).

// RequiredStart returns the log start offset that the candidate needs in order to be elected over
// another. A deletion does not apply to records that replaced the deleted ones after an unclean
// election, which a restored member may not know of.
func (c *Candidate) RequiredStart(other *Candidate) record.Offset {
	if !other.IsMember || other.Start <= c.Start || other.Start > c.End || len(c.Epochs) == 0 {
		return c.Start
	}
	ours, theirs := c.EpochAt(other.Start-1), other.EpochAt(other.Start-1)
	isDeleted := ours == theirs
	if ours < 0 || theirs < 0 {
		// An intact member has caught up with the epoch of every committed record.
		isDeleted = max(ours, c.Epochs[0].Epoch) <= max(other.CaughtUpEpoch, other.LastEpoch(), 0)
	}
	if isDeleted {
		return other.Start
	}
	return c.Start
}

// requireDeletions sets the log start offset that the best log needs.
func requireDeletions(best *logReport, reports []*logReport) {
	for _, r := range reports {
		r.requiredStart = 0
	}
	if best == nil {
		return
	}
	for _, r := range reports {
		best.requiredStart = max(best.requiredStart, best.RequiredStart(&r.Candidate))
	}
}

// MissedDeletions returns those of a heartbeat's summaries whose election waits for a deletion, each
// with the log start offset that it needs.
func (c *Controller) MissedDeletions(broker int32, summaries []metadata.LogSummary) (missed []metadata.LogSummary) {
	from := c.reporters[broker]
	if from == nil || from.brokerEpoch != c.brokerEpoch(broker) {
		return nil
	}
	for _, s := range summaries {
		r := from.logs[partitionKey{s.TopicID, s.Partition}]
		if r != nil && r.LeaderEpoch == s.LeaderEpoch && r.requiredStart > s.Start {
			s.Start = r.requiredStart
			missed = append(missed, s)
		}
	}
	return missed
}
