package client

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/plan"
)

// topicSpec returns the partition count and configs of the current incarnation.
func (c *Churn) topicSpec() plan.Incarnation {
	if at := (c.incarnation - 1) % (len(c.plan.Incarnations) + 1); at > 0 {
		return c.plan.Incarnations[at-1]
	}
	return plan.Incarnation{Partitions: 1, Settings: c.plan.Settings}
}

// partitions returns the partitions of the current incarnation. The churn's own clients use one of
// them; other clients may read all.
func (c *Churn) partitions(spec plan.Incarnation) (all []ledger.Partition) {
	for i := range spec.Partitions {
		all = append(all, ledger.Partition{Topic: c.plan.Topic, Incarnation: c.incarnation, Index: i})
	}
	return all
}

// checkConfigs checks that a newly created topic has the requested configs and has inherited none
// from earlier incarnations.
func (c *Churn) checkConfigs(t *task.Task, spec plan.Incarnation) {
	if len(c.plan.Incarnations) == 0 {
		return
	}
	hooks := c.client.Hooks()
	reply := c.send(t, protocoltest.DescribeConfigs(ResourceTopic, c.plan.Topic), 4)
	defer reply.Release()
	row := &reply.Message.(*protocol.DescribeConfigsResponse).Results[0]
	if row.ErrorCode != protocol.ErrNone {
		hooks.reportf("WrongAnswer", "DescribeConfigs of newly created topic %s: %v",
			violation.Topic(c.plan.Topic), row.ErrorCode)
		return
	}
	for _, got := range row.Configs {
		const ofTopic = 1
		at := slices.IndexFunc(spec.Settings, func(s plan.Setting) bool { return s.Name == got.Name })
		switch {
		case at < 0 && got.ConfigSource == ofTopic:
			hooks.reportf("WrongAnswer", "topic %s has %s=%s, but incarnation %d was created without that config",
				violation.Topic(c.plan.Topic), got.Name, got.Value.Value, c.incarnation)
		case at >= 0 && got.Value.Value != spec.Settings[at].Value:
			hooks.reportf("WrongAnswer", "topic %s has %s=%s, but incarnation %d was created with value %s",
				violation.Topic(c.plan.Topic), got.Name, got.Value.Value, c.incarnation, spec.Settings[at].Value)
		}
	}
	c.client.Hooks().Probe("topic-came-back-otherwise")
}
