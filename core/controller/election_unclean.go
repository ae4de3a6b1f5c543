package controller

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// With unclean.leader.election.enable a partition would rather lose records than be without a leader. Kafka has another replica lead in the
// moment in which the last one in sync goes. Here that is decided a little later, and a broker that is only started anew keeps its lead: the
// caller asks when a broker was found dead, when settings have changed, and every few seconds.

// uncleanElectionConfig is a topic's, or of brokers for all topics.
const uncleanElectionConfig = "unclean.leader.election.enable"

// ElectUnclean has partitions that nobody leads be led by replicas that are there, where the settings allow the loss. It changes so many at
// most. A partition waits if all that are there have lost their disks.
func (c *Controller) ElectUnclean(limit int) (records []protocol.Record) {
	for name, topic := range c.image.Topics.All {
		isAllowed := false
		for id, p := range topic.Partitions.All {
			if p.Leader != metadata.NoLeader || len(c.activeBrokers(p.Unverified())) > 0 { // a log comparison decides these
				continue
			}
			if !isAllowed && !c.allowsUncleanElection(name) {
				break
			}
			isAllowed = true
			_, leader, err := c.electLeader(name, id, electionUnclean, true)
			if err != nil {
				continue
			}
			t := c.newPartitionChange(p)
			t.forcedLeader = leader
			change, _ := t.build()
			if records = append(records, change...); len(records) >= limit {
				return records
			}
		}
	}
	return records
}

// allowsUncleanElection says whether a topic's partitions may go on without records that only other replicas have.
func (c *Controller) allowsUncleanElection(topic string) bool {
	return c.options.Config.OfTopic(func(name string) (string, bool) {
		if text, ok := c.image.Setting(topic, name); ok {
			return text, true
		}
		return c.image.BrokerSetting("", name)
	}).Bool(uncleanElectionConfig)
}
