package controller

import (
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// ReturnLeaderships runs the preferred elections that the broker would win, for at most limit
// partitions. A broker that has handed over (rule S30) gets none until its hold has expired.
func (c *Controller) ReturnLeaderships(broker int32, limit int, now task.Instant) (records []protocol.Record) {
	hosted := c.index.byBroker.At(broker)
	if hosted == nil || c.isHeldAfterHandover(broker, now) {
		return nil
	}
	for _, p := range c.visit(&hosted.displaced) {
		if len(records) >= limit {
			break
		}
		if !p.IsEligible(broker) { // the usual case while it catches up, for which no error is built
			continue
		}
		if _, leader, err := c.electLeader(p.Topic, p.ID, electionPreferred, true); err == nil && leader == broker {
			t := c.newPartitionChange(p)
			t.forcedLeader = broker
			change, _ := t.build()
			records = append(records, change...)
		}
	}
	return records
}
