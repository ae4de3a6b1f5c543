package controller

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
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
	metadata.LogSummary
	broker     int32
	receivedAt task.Instant // when it was first received for this leader epoch
	announced  bool         // the wait has been logged
}

// ReportLogs takes the log summaries of an accepted heartbeat, and elects leaders for those of its
// partitions that can be decided now. An election waits at most timeout for more reports. It also
// returns lines for the controller's log.
func (c *Controller) ReportLogs(
	broker int32, summaries []metadata.LogSummary, now task.Instant, timeout time.Duration,
) (records []protocol.Record, lines []string) {
	from := c.reporters.At(broker)
	if from == nil || from.brokerEpoch != c.brokerEpoch(broker) {
		from = &brokerLogReports{brokerEpoch: c.brokerEpoch(broker), firstHeartbeat: now}
		c.reporters.Set(broker, from)
	}
	if len(summaries) == 0 {
		from.logs = nil
		return nil, nil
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
		if best := c.bestLog(p, reports, now.Add(-timeout)); best != nil {
			decided[key] = true
			records = append(records, c.electLog(p, best, reports)...)
			elected = append(elected, fmt.Sprintf("%s-%d continues at offset %d", p.Topic, p.ID, best.End))
		} else if now.Sub(r.receivedAt) > timeout && c.isComparisonMember(p, broker) && !r.announced {
			r.announced = true
			waiting = append(waiting, fmt.Sprintf("%s-%d", p.Topic, p.ID))
		}
	}
	if len(elected) > 0 {
		lines = append(lines, "compared replica logs after an unclean shutdown and elected leaders: "+summarizeList(elected))
	}
	if len(waiting) > 0 {
		lines = append(lines, fmt.Sprintf("no leader for %s: broker %d did not shut down cleanly and may lack committed records. "+
			"Start the other replicas, or accept the risk with barnabas cluster elect --unclean", summarizeList(waiting), broker))
	}
	return records, lines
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
		from := c.reporters.At(id)
		if from == nil || from.brokerEpoch != c.brokerEpoch(id) || !c.isActive(id) {
			continue
		}
		if r := from.logs[partitionKey{p.TopicID, p.ID}]; r != nil && r.LeaderEpoch == p.LeaderEpoch {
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

// bestLog returns the log to elect, or nil if the partition has to wait for more reports. Waits
// that began before the deadline have timed out.
func (c *Controller) bestLog(p *metadata.Partition, reports []*logReport, deadline task.Instant) *logReport {
	members := filterReports(reports, func(r *logReport) bool { return c.isComparisonMember(p, r.broker) })
	if len(members) == 0 {
		return nil
	}
	best := slices.MaxFunc(members, compareLogs)
	complete := len(reports) == len(p.Replicas)
	switch {
	case len(reports) < len(c.activeBrokers(p.Replicas)) && best.receivedAt > deadline:
		return nil // a live replica is about to report
	case len(members) > 1:
		return best
	case complete:
	case c.reporters.At(best.broker).firstHeartbeat > deadline:
		return nil // the other brokers may be starting too
	case c.allowsUncleanElection(p.Topic):
		complete = true
	case len(reports) == 1 && cmp.Or(len(p.ISR)+len(p.ELR), len(p.LastKnownELR)) > 1:
		return nil // nothing confirms this log, and an absent replica has every committed record
	}
	return compareWithNonMembers(best, reports, complete)
}

// compareWithNonMembers compares the log of the only member with those of replicas that had left
// the ISR. They may have what the member lost, but they may also have a divergent suffix that was
// never committed. It returns nil if only a replica that has not reported can tell which is the
// case.
func compareWithNonMembers(member *logReport, reports []*logReport, complete bool) *logReport {
	others := filterReports(reports, func(r *logReport) bool { return r != member && !r.Corrupt })
	extensions := filterReports(others, func(r *logReport) bool { return r.Covers(&member.LogSummary) })
	if len(extensions) > 0 {
		// A suffix from before the member's latest leader epoch was abandoned when that epoch
		// began.
		best := slices.MaxFunc(extensions, compareLogs)
		isAbandoned := best.LastEpoch() >= 0 && best.LastEpoch() < member.LatestEpoch()
		if best.End > member.End && !isAbandoned || best.End == member.End && member.Corrupt {
			return best
		}
	}
	// A divergent log wins if its records are from a leader epoch after all that the member's
	// history has seen. An empty log without epochs is known by its offsets alone.
	seen := member.LatestEpoch()
	if seen < 0 && member.End > 0 {
		return member
	}
	for _, r := range extensions {
		seen = max(seen, r.LatestEpoch())
	}
	switch newer := filterReports(others, func(r *logReport) bool { return r.LastEpoch() > seen }); {
	case len(newer) == 0:
		return member
	case complete:
		return slices.MaxFunc(newer, compareLogs)
	}
	return nil
}

// compareLogs orders logs from the least to the most complete.
func compareLogs(a, b *logReport) int {
	byEpoch := cmp.Compare(a.LastEpoch(), b.LastEpoch())
	switch {
	case a.Corrupt && !b.Corrupt:
		return -1
	case b.Corrupt && !a.Corrupt:
		return 1
	case a.LastEpoch() < 0 || b.LastEpoch() < 0: // an empty log is known by its offsets alone
		byEpoch = 0
	}
	return cmp.Or(byEpoch, cmp.Compare(a.End, b.End), cmp.Compare(a.Start, b.Start))
}

// electLog makes the best log's replica, and the members with an identical log, the verified ISR.
func (c *Controller) electLog(p *metadata.Partition, best *logReport, reports []*logReport) []protocol.Record {
	t := c.newPartitionChange(p)
	t.isr, t.recovering = nil, p.Recovering || len(p.ISR)+len(p.ELR) == 0
	for _, r := range reports {
		if r == best || p.IsInISROrELR(r.broker) && compareLogs(r, best) == 0 {
			t.isr = append(t.isr, r.broker)
			t.markVerified(r.broker)
		}
		delete(c.reporters.At(r.broker).logs, partitionKey{p.TopicID, p.ID})
	}
	records, _ := t.build()
	return records
}

// bestReportedReplica returns the replica with the most complete reported log, for an unclean
// election.
func (c *Controller) bestReportedReplica(p *metadata.Partition) (broker int32, ok bool) {
	reports := c.reportsOf(p)
	members := filterReports(reports, func(r *logReport) bool { return c.isComparisonMember(p, r.broker) })
	if len(members) == 0 {
		return 0, false
	}
	best := slices.MaxFunc(members, compareLogs)
	if len(members) == 1 {
		best = compareWithNonMembers(best, reports, true)
	}
	return best.broker, true
}

func filterReports(reports []*logReport, keep func(*logReport) bool) []*logReport {
	return slices.DeleteFunc(slices.Clone(reports), func(r *logReport) bool { return !keep(r) })
}
