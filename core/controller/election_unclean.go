package controller

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// With unclean.leader.election.enable, a partition prefers data loss to having no leader. Kafka
// elects another replica as soon as the last ISR member is gone. Barnabas decides slightly later,
// so that a broker that merely restarts keeps its leadership. The caller invokes ElectUnclean when
// a broker's session expires, when configs change, and every few seconds.

// uncleanElectionConfig is a topic config with a broker-level default.
const uncleanElectionConfig = "unclean.leader.election.enable"

// ElectUnclean elects active replicas for at most limit leaderless partitions whose config allows
// unclean elections. A partition keeps waiting if a log comparison can decide it, or if only
// inactive replicas may have records.
func (c *Controller) ElectUnclean(limit int) (records []protocol.Record) {
	topic, isAllowed := "", false
	for _, p := range c.leaderlessPartitions() {
		if p.Topic != topic {
			topic, isAllowed = p.Topic, c.allowsUncleanElection(p.Topic)
		}
		if !isAllowed || p.AwaitsLogComparison() && len(c.activeMembers(p)) > 0 {
			continue
		}
		_, leader, err := c.electLeader(p.Topic, p.ID, electionUnclean, true)
		if err != nil {
			continue
		}
		t := c.newPartitionChange(p)
		t.forcedLeader = leader
		change, _ := t.build()
		if records = append(records, change...); len(records) >= limit {
			break
		}
	}
	return records
}

// allowsUncleanElection reports whether unclean elections are enabled for a topic.
func (c *Controller) allowsUncleanElection(topic string) bool {
	if mutant.On(mutant.UncleanElectionAlwaysOn) {
		return true
	}
	return c.options.Config.OfTopic(func(name string) (string, bool) {
		if text, ok := c.image.Setting(topic, name); ok {
			return text, true
		}
		return c.image.BrokerSetting("", name)
	}).Bool(uncleanElectionConfig)
}
