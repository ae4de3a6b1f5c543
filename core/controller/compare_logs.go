package controller

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// When no verified replica can lead a partition, its replicas report their logs in heartbeats, and
// the controller elects the most complete one (rule S10, after KIP-966's unclean recovery). At most
// one replica is assumed to have lost records without noticing. So of two members of the ISR or the
// ELR, one has every committed record. Reports are not in the metadata: brokers repeat them.

// brokerLogReports is what one broker process has reported to this controller.
type brokerLogReports struct {
	brokerEpoch    int64
	firstHeartbeat task.Instant
	logs           map[partitionKey]*logReport
}

type partitionKey struct {
	topic     protocol.UUID
	partition int32
}

// logReport is the summary of one replica's log.
type logReport struct {
	Candidate
	broker     int32
	receivedAt task.Instant // when it was first received for this leader epoch
	announced  bool         // the wait has been logged

	requiredStart record.Offset // if it is the best log, the log start offset that its election needs
}

// CompareLogs takes the log summaries of an accepted heartbeat, and elects leaders for those of its
// partitions that can be decided now. An election waits at most timeout for more reports.
func (c *Controller) CompareLogs(
	log event.Logger, broker int32, summaries []metadata.LogSummary, now task.Instant, timeout time.Duration,
) (records []protocol.Record) {
	from := c.reporters[broker]
	if from == nil || from.brokerEpoch != c.brokerEpoch(broker) {
		from = &brokerLogReports{brokerEpoch: c.brokerEpoch(broker), firstHeartbeat: now}
		c.reporters[broker] = from
	}
	if len(summaries) == 0 {
		from.logs = nil
		return nil
	}
	var elected, waiting []string
	decided := make(map[partitionKey]bool)
	for _, s := range summaries {
		p, key := c.image.Partition(s.TopicID, s.Partition), partitionKey{s.TopicID, s.Partition}
		if p == nil || p.LeaderEpoch != s.LeaderEpoch || !p.AwaitsLogComparison() || decided[key] {
			continue
		}
		r := from.add(broker, s, now)
		reports := c.reportsOf(p)
		best := c.decideComparison(p, reports, now.Add(-timeout))
		requireDeletions(best, reports)
		if best != nil && best.Start < best.requiredStart {
			continue
		}
		if best != nil {
			decided[key] = true
			change, isOverruled := c.overruleComparison(p, best.broker)
			if isOverruled {
				records = append(records, change...)
				continue
			}
			records = append(records, c.electLog(p, best, reports)...)
			elected = append(elected, fmt.Sprintf("%s-%d continues at offset %d", p.Topic, p.ID, best.End))
		} else if now.Sub(r.receivedAt) > timeout && c.isComparisonMember(p, broker) && !r.announced {
			r.announced = true
			waiting = append(waiting, partitionName(p))
		}
	}
	if len(elected) > 0 {
		event.ControllerLogsCompared.Logf(log,
			"compared replica logs after an unclean shutdown and elected leaders: %s", summarizeList(elected))
	}
	if len(waiting) > 0 {
		event.ControllerAwaitingLogs.Logf(log, "no leader for %s: broker %d did not shut down cleanly and may lack committed records. "+
			"Start the other replicas, or accept the risk with barnabas cluster elect --unclean", summarizeList(waiting), broker)
	}
	return records
}

// summarizeList returns the first item, and how many more there are.
func summarizeList(items []string) string {
	if len(items) == 1 {
		return items[0]
	}
	return fmt.Sprintf("%s (and %d more)", items[0], len(items)-1)
}

func (from *brokerLogReports) add(broker int32, s metadata.LogSummary, now task.Instant) *logReport {
	key := partitionKey{s.TopicID, s.Partition}
	r := from.logs[key]
	if r == nil || r.LeaderEpoch != s.LeaderEpoch {
		if from.logs == nil {
			from.logs = make(map[partitionKey]*logReport)
		}
		r = &logReport{broker: broker, receivedAt: now}
		from.logs[key] = r
	}
	r.LogSummary = s
	return r
}

// reportsOf returns the current reports of the replicas that could lead, in the order of the
// replicas.
func (c *Controller) reportsOf(p *metadata.Partition) (reports []*logReport) {
	for _, id := range p.Replicas {
		from := c.reporters[id]
		if from == nil || from.brokerEpoch != c.brokerEpoch(id) || !c.isActive(id) {
			continue
		}
		if r := from.logs[partitionKey{p.TopicID, p.ID}]; r != nil && r.LeaderEpoch == p.LeaderEpoch {
			r.IsMember = c.isComparisonMember(p, id)
			reports = append(reports, r)
		}
	}
	return reports
}

// isComparisonMember reports whether the replica's disk has received every committed record. If the
// ISR and the ELR are empty, that is true of their last members' original disks.
func (c *Controller) isComparisonMember(p *metadata.Partition, id int32) bool {
	if len(p.ISR)+len(p.ELR) > 0 {
		return p.IsInISROrELR(id)
	}
	return slices.Contains(p.LastKnownELR, id) && c.newPartitionChange(p).hasOriginalDirectory(id)
}

// activeMembers returns the active replicas for which isComparisonMember holds.
func (c *Controller) activeMembers(p *metadata.Partition) []int32 {
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool {
		return !c.isActive(id) || !c.isComparisonMember(p, id)
	})
}

// decideComparison returns the log to elect, or nil if the partition has to wait for more reports.
// Waits that began before the deadline have timed out.
func (c *Controller) decideComparison(p *metadata.Partition, reports []*logReport, deadline task.Instant) *logReport {
	members := slices.DeleteFunc(slices.Clone(reports), func(r *logReport) bool { return !r.IsMember })
	if len(members) == 0 {
		return nil
	}
	best := bestReport(reports)
	// A corrupt member that yields to a lesser log confirms nothing, because it may have committed more.
	confirming := slices.DeleteFunc(slices.Clone(members), func(r *logReport) bool {
		return r.Corrupt && compareLogs(&r.Candidate, &best.Candidate) > 0
	})
	// Any absent replica may have the copy that such a member needs.
	needsAbsentReplica := hasAbsentMember(p, reports) || len(confirming) < len(members)
	if mutant.On(mutant.LoneMemberElected) {
		needsAbsentReplica = false
	}
	switch member := bestReport(members); {
	case len(reports) < len(c.activeBrokers(p.Replicas)) && member.receivedAt > deadline:
		return nil // a live replica is about to report
	case len(confirming) > 1, len(reports) == len(p.Replicas):
	case c.reporters[member.broker].firstHeartbeat > deadline:
		return nil // the other brokers may be starting too
	case needsAbsentReplica && !c.allowsUncleanElection(p.Topic):
		// The log of a replica that is no member confirms nothing: records may have been committed
		// since it left, and the one member that reported may have lost exactly those.
		return nil
	}
	return best
}

// hasAbsentMember reports whether a member of the ISR or the ELR has not reported. If both are
// empty, their last members count.
func hasAbsentMember(p *metadata.Partition, reports []*logReport) bool {
	members := slices.Concat(p.ISR, p.ELR)
	if len(members) == 0 {
		members = p.LastKnownELR
	}
	return slices.ContainsFunc(members, func(id int32) bool {
		return !slices.ContainsFunc(reports, func(r *logReport) bool { return r.broker == id })
	})
}

// bestReport applies BestLog to one or more reports.
func bestReport(reports []*logReport) *logReport { return reports[BestLog(candidatesOf(reports))] }

func candidatesOf(reports []*logReport) []Candidate {
	candidates := make([]Candidate, len(reports))
	for i, r := range reports {
		candidates[i] = r.Candidate
	}
	return candidates
}

// ComparisonObserver is a hook for checkers. It gets a partition as it will be if the result of a log
// comparison commits, and the members that took part.
type ComparisonObserver func(after *metadata.Partition, members []int32)

// electLog makes the best log's replica, and the members with an identical log, the verified ISR.
// Without an ISR or ELR, the election is recorded as unclean.
func (c *Controller) electLog(p *metadata.Partition, best *logReport, reports []*logReport) []protocol.Record {
	t := c.newPartitionChange(p)
	t.skipsVariant = true // see overruleComparison
	t.isr, t.recovering = nil, p.Recovering || len(p.ISR)+len(p.ELR) == 0
	lacksCopy := best.Corrupt && !isRepairable(&best.Candidate, candidatesOf(reports))
	var members []int32
	for _, r := range reports {
		isIdentical := compareLogs(&r.Candidate, &best.Candidate) == 0 && compareLastRecords(&r.Candidate, &best.Candidate) == 0
		if r == best || p.IsInISROrELR(r.broker) && isIdentical {
			t.isr = append(t.isr, r.broker)
			t.markVerified(r.broker)
		}
		if lacksCopy && r.lacksCommitted(&best.Candidate) {
			t.withdrawn = append(t.withdrawn, r.broker) // or else the leader would yield to it again and again
		}
		if r.IsMember {
			members = append(members, r.broker)
		}
		delete(c.reporters[r.broker].logs, partitionKey{p.TopicID, p.ID})
	}
	records, after := t.build()
	if observe := c.options.OnComparison; observe != nil {
		observe(&after, members)
	}
	return records
}

// bestReportedReplica returns the replica with the most complete reported log, for an unclean
// election. Unless a member has reported, all active replicas must have, and not all be empty.
func (c *Controller) bestReportedReplica(p *metadata.Partition) (broker int32, ok bool) {
	reports := c.reportsOf(p)
	if len(reports) == 0 {
		return 0, false
	}
	best, hasMember := bestReport(reports), slices.ContainsFunc(reports, func(r *logReport) bool { return r.IsMember })
	return best.broker, hasMember || best.End > 0 && len(reports) == len(c.activeBrokers(p.Replicas))
}
