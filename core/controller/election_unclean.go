package controller

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// With unclean.leader.election.enable a partition would rather lose records than be without a leader. Kafka has another replica lead in the
// moment in which the last one in sync goes. Here that is decided a little later, and a broker that is only started anew keeps its lead: the
// caller asks when a broker was found dead, when settings have changed, and every few seconds.

// uncleanSetting is a topic's, or of brokers for all topics.
const uncleanSetting = "unclean.leader.election.enable"

// ElectUnclean has partitions that nobody leads be led by replicas that are there, where the settings allow the loss. It changes so many at
// most. A partition waits if all that are there have lost their disks.
func (c *Controller) ElectUnclean(most int) (records []protocol.Record) {
	for name, topic := range c.image.Topics.All {
		asked := false
		for id, p := range topic.Partitions.All {
			if p.Leader != metadata.NoLeader || len(c.alive(p.Unverified())) > 0 { // a log comparison decides these
				continue
			}
			if !asked && !c.mayLose(name) {
				break
			}
			asked = true
			_, leader, err := c.electLeader(name, id, electionUnclean, true)
			if err != nil {
				continue
			}
			t := c.target(p)
			t.wish = leader
			change, _ := t.record()
			if records = append(records, change...); len(records) >= most {
				return records
			}
		}
	}
	return records
}

// mayLose says whether a topic's partitions may go on without records that only other replicas have.
func (c *Controller) mayLose(topic string) bool {
	return c.options.Settings.OfTopic(func(name string) (string, bool) {
		if text, ok := c.image.Setting(topic, name); ok {
			return text, true
		}
		return c.image.BrokerSetting("", name)
	}).Bool(uncleanSetting)
}
