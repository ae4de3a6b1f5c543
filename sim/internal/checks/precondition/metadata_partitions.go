package precondition

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file checks the changes of a partition against what the controller has been told (rules S10,
// S16 and S27). The replication model checks them against what the replicas have.

func (p *Process) describe(m *metadata.Partition) string {
	return p.run.env.Subjects.Sprintf("%s-%d with leader %d, replicas %d, ISR %d, ELR %d and unverified %d",
		violation.Topic(m.Topic), violation.Index(m.ID), m.Leader, m.Replicas, m.ISR, m.ELR, m.Unverified())
}

func isActive(image *metadata.Image, id int32) bool {
	b := image.Brokers.At(id)
	return b != nil && !b.Fenced && !b.Stopping
}

// controllerConfig returns a topic's configs as the active controller must apply them.
func (p *Process) controllerConfig(image *metadata.Image, topic string) config.TopicSettings {
	return p.broker.RunningConfig.OfTopic(func(name string) (string, bool) {
		if value, ok := image.Setting(topic, name); ok {
			return value, true
		}
		return image.BrokerSetting("", name)
	})
}

// checkPartitionChange checks one batch's change of a partition. The image includes that batch.
func (p *Process) checkPartitionChange(image *metadata.Image, before, after *metadata.Partition) {
	if decidingOn[*protocol.AlterPartitionReassignmentsRequest](&p.controller) != nil {
		p.controller.reassignments[view.KeyOf(after)] = p.run.next()
	}
	fault := cmp.Or(faultOfMembers(image, before, after),
		p.faultOfElection(image, before, after), p.faultOfRemoval(image, before, after))
	if !p.require(unjustifiedMetadataChange, fault == "") {
		p.reportf(unjustifiedMetadataChange,
			"changes a partition although %s: %s becomes %s", fault, p.describe(before), p.describe(after))
	}
}

// faultOfMembers describes what is wrong with the brokers that a change relies on, or returns "".
func faultOfMembers(image *metadata.Image, before, after *metadata.Partition) string {
	if after.Leader != metadata.NoLeader && !isActive(image, after.Leader) {
		return "its leader is not active"
	}
	for _, id := range after.ISR {
		if !before.IsInISR(id) && !isActive(image, id) {
			return fmt.Sprintf("new ISR member %d is not active", id)
		}
	}
	if len(after.Directories) > 0 && len(after.Directories) != len(after.Replicas) {
		return "its directories do not match its replicas"
	}
	return ""
}

// faultOfElection describes why a leader that was not known to be complete may not be elected, or
// returns "".
func (p *Process) faultOfElection(image *metadata.Image, before, after *metadata.Partition) string {
	c, leader := &p.controller, after.Leader
	wasComplete := before.IsInISROrELR(leader) && !before.IsUnverified(leader)
	// The request that completes a reassignment may add the next leader to the ISR.
	isProposed := decidingOn[*protocol.AlterPartitionRequest](c) != nil
	if leader == metadata.NoLeader || wasComplete || isProposed || isOnlyReplicaOnItsDisk(image, before) {
		return ""
	}
	mayLose := p.controllerConfig(image, after.Topic).Bool("unclean.leader.election.enable")
	if decidingOn[*protocol.BrokerHeartbeatRequest](c) != nil && before.AwaitsLogComparison() {
		return c.faultOfComparison(image, before, after, mayLose)
	}
	const unclean = 1
	if m := decidingOn[*protocol.ElectLeadersRequest](c); mayLose || m != nil && m.ElectionType == unclean {
		return ""
	}
	return "neither a request nor a config allows an unclean election"
}

// isOnlyReplicaOnItsDisk reports whether the partition has one replica, whose broker is registered
// with the directory that holds it.
func isOnlyReplicaOnItsDisk(image *metadata.Image, p *metadata.Partition) bool {
	b := image.Brokers.At(p.Replicas[0])
	return len(p.Replicas) == 1 && b != nil && len(p.Directories) == 1 && slices.Contains(b.LogDirs, p.Directories[0])
}

// logReports are the logs that one process has reported for comparisons.
type logReports struct {
	brokerEpoch int64
	logs        map[view.LogKey]metadata.LogSummary
}

// recordReports records the summaries of an accepted heartbeat. One without any withdraws them all.
func (c *controllerState) recordReports(image *metadata.Image, m *protocol.BrokerHeartbeatRequest) {
	summaries := summariesOf(m)
	if len(summaries) == 0 {
		delete(c.reports, m.BrokerId)
		return
	}
	if old := c.reports[m.BrokerId]; old == nil || old.brokerEpoch != m.BrokerEpoch {
		c.reports[m.BrokerId] = &logReports{m.BrokerEpoch, map[view.LogKey]metadata.LogSummary{}}
	}
	for _, s := range summaries {
		if known := image.Partition(s.TopicID, s.Partition); known != nil && known.LeaderEpoch == s.LeaderEpoch {
			c.reports[m.BrokerId].logs[view.KeyOf(known)] = s
		}
	}
}

// reportOf returns the log that the active process of a broker has reported in the current leader epoch.
func (c *controllerState) reportOf(image *metadata.Image, partition *metadata.Partition, id int32) (metadata.LogSummary, bool) {
	from := c.reports[id]
	if from == nil || !isActive(image, id) || from.brokerEpoch != image.Brokers.At(id).Epoch {
		return metadata.LogSummary{}, false
	}
	s, ok := from.logs[view.KeyOf(partition)]
	return s, ok && s.LeaderEpoch == partition.LeaderEpoch
}

// compareRanks orders logs by caught-up epoch and then by end offset.
func compareRanks(a, b *metadata.LogSummary) int {
	byEpoch := cmp.Compare(max(a.CaughtUpEpoch, a.LastEpoch(), 0), max(b.CaughtUpEpoch, b.LastEpoch(), 0))
	return cmp.Or(byEpoch, cmp.Compare(a.End, b.End))
}

// faultOfComparison describes why the reports do not justify the result of a log comparison, or returns "".
func (c *controllerState) faultOfComparison(image *metadata.Image, before, after *metadata.Partition, mayLose bool) string {
	best, hasReported := c.reportOf(image, before, after.Leader)
	if !hasReported {
		return "the winner of its log comparison has not reported its log"
	}
	members := slices.Concat(before.ISR, before.ELR)
	if len(members) == 0 {
		members = before.LastKnownELR
	}
	reported, better := 0, int32(-1)
	for _, id := range before.Replicas {
		s, ok := c.reportOf(image, before, id)
		if after.IsInISR(id) && !after.IsUnverified(id) && (!ok || compareRanks(&s, &best) != 0) {
			return fmt.Sprintf("broker %d is verified without having reported the winner's log", id)
		}
		if !ok {
			continue
		}
		if slices.Contains(members, id) {
			reported++
		}
		if !s.Corrupt && compareRanks(&s, &best) > 0 {
			better = id
		}
		missesDeletion := s.Start > best.Start && s.Start <= best.End && s.EpochAt(s.Start-1) >= 0 &&
			s.EpochAt(s.Start-1) == best.EpochAt(s.Start-1)
		if before.IsInISROrELR(id) && missesDeletion && id != after.Leader && len(after.ISR) == 1 {
			return fmt.Sprintf("the winner has not applied the deletion below offset %d that broker %d has reported", s.Start, id)
		}
	}
	switch {
	case better >= 0 && !best.Corrupt:
		return fmt.Sprintf("broker %d has reported a better log (rule S27)", better)
	case reported == 0 || reported < min(2, len(members)) && !mayLose:
		return fmt.Sprintf("only %d of the members %d have reported their logs (rule S10)", reported, members)
	}
	return ""
}

// faultOfRemoval describes why a reassignment may not drop its old replicas yet, or returns "".
func (p *Process) faultOfRemoval(image *metadata.Image, before, after *metadata.Partition) string {
	c, removed := &p.controller, metadata.Except(before.Replicas, after.Replicas)
	if len(removed) == 0 {
		return ""
	}
	if missing := metadata.Except(metadata.Except(after.Replicas, before.Before()), after.ISR); len(missing) > 0 {
		return fmt.Sprintf("the new replicas %d are not in sync (rule S16)", missing)
	}
	if len(after.ISR) == 0 || slices.ContainsFunc(after.ISR, after.IsUnverified) {
		return "the remaining ISR is not verified (rule S16)"
	}
	for _, id := range after.ISR {
		if slices.ContainsFunc(removed, before.IsInISR) && c.heartbeats[id] <= c.reassignments[view.KeyOf(after)] {
			return fmt.Sprintf("broker %d has sent no heartbeat since the reassignment was requested (rule S16)", id)
		}
	}
	least := view.MinISR(image, p.broker.RunningConfig, after.Topic, len(after.Replicas))
	if len(after.ISR) < least && slices.ContainsFunc(removed, func(id int32) bool { return c.wouldStayInSync(before, id) }) {
		return fmt.Sprintf("that shrinks its ISR below %d members (rule S16)", least)
	}
	return ""
}

// wouldStayInSync reports whether the current request is known to leave the replica in the ISR.
func (c *controllerState) wouldStayInSync(partition *metadata.Partition, id int32) bool {
	m := decidingOn[*protocol.AlterPartitionRequest](c)
	if m == nil {
		return partition.IsInISR(id) && decidingOn[*protocol.AlterPartitionReassignmentsRequest](c) != nil
	}
	for _, topic := range m.Topics {
		for _, row := range topic.Partitions {
			if topic.TopicId == partition.TopicID && row.PartitionIndex == partition.ID {
				return slices.ContainsFunc(row.NewIsrWithEpochs, func(b protocol.BrokerState) bool { return b.BrokerId == id })
			}
		}
	}
	return false
}
