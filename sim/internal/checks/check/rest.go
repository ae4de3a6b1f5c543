package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/metadata"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

// RestTimeout is how long an idle cluster may take to come to rest. It exceeds the five minutes after
// which any healthy broker regains its leaderships (rule S20).
const RestTimeout = 6 * time.Minute

// Rest finds how an idle cluster without faults differs from what the manual describes. All nodes
// must be up, and Liveness.PendingReplication must have found nothing.
type Rest struct {
	env     *Env
	garbage Garbage // without any expiry
}

// Find describes the first difference in the metadata or in a broker's state, or returns "".
func (c *Rest) Find() string {
	found := cmp.Or(c.findPartition(), c.findConfig())
	for _, b := range c.env.Brokers {
		found = cmp.Or(found, c.findBlocked(b), c.findThrottle(b))
	}
	return found
}

// findPartition describes a partition that has traces of a failure or of a reassignment.
func (c *Rest) findPartition() string {
	for _, t := range c.garbage.image().Topics.All {
		for _, p := range t.Partitions.All {
			var found string
			switch {
			case slices.ContainsFunc(p.Replicas, func(id int32) bool { return c.env.Broker(id).IsHeldAsSlow }):
			case len(p.ELR)+len(p.LastKnownELR) > 0:
				found = fmt.Sprintf("has a full ISR, but the ELR %d and the last known ELR %d", p.ELR, p.LastKnownELR)
			case p.Recovering:
				found = "is still recovering from an unclean election"
			case p.Leader != p.Replicas[0] && c.regainsLeaderships(p.Replicas[0]):
				found = fmt.Sprintf("is led by broker %d instead of its preferred replica %d", p.Leader, p.Replicas[0])
			}
			if found != "" {
				return c.env.Subjects.Sprintf("%s-%d %s", violation.Topic(p.Topic), violation.Index(p.ID), found)
			}
		}
	}
	return ""
}

// regainsLeaderships reports whether the controller must run the broker's preferred elections within
// RestTimeout. After a handover that takes an hour (rule S30). The active controller's own configs apply,
// and any node may have had that role.
func (c *Rest) regainsLeaderships(id int32) bool {
	return !c.env.AnyBroker(func(b *view.Broker) bool {
		interval := time.Duration(b.Config.Int("leader.imbalance.check.interval.seconds")) * time.Second
		isHeld := b.Process != nil && b.Process.IsHeldAfterHandover(id)
		return !b.Config.Bool("auto.leader.rebalance.enable") || interval >= RestTimeout || isHeld
	})
}

// findConfig describes configs, such as throttles, that have outlived their topic.
func (c *Rest) findConfig() string {
	image := c.garbage.image()
	for _, resource := range image.Configs.Keys() {
		if name, isOfTopic := resource.Name(metadata.ResourceTopic); isOfTopic && image.Topics.At(name) == nil {
			return c.env.Subjects.Sprintf("the metadata has configs of the deleted topic %s", violation.Topic(name))
		}
	}
	return ""
}

// findBlocked describes a broker that is out of service, or that reports a blocked state (rule S32).
func (c *Rest) findBlocked(b *view.Broker) string {
	if c.env.AnyBroker(func(b *view.Broker) bool { return b.IsHeldAsSlow }) {
		return "" // its partitions may be under min ISR
	}
	if registered := c.garbage.image().Brokers.At(b.ID); registered != nil && (registered.Fenced || registered.Stopping) {
		return c.env.Subjects.Sprintf("broker %d is running, but is fenced or marked as stopping", violation.Node(b.ID))
	}
	for _, blocked := range b.Process.Blocked(nil) {
		if blocked.State != "cleanup" || !c.haveDifferentCleanupConfigs() {
			return c.env.Subjects.Sprintf("broker %d is in the state %s: %s", violation.Node(b.ID), blocked.State, blocked.Cause)
		}
	}
	return ""
}

// haveDifferentCleanupConfigs reports whether the plan gives a node its own limit of retention or
// compaction. The brokers then hold back their cleanup for good (rule S28).
func (c *Rest) haveDifferentCleanupConfigs() bool {
	return slices.ContainsFunc(c.env.Plan.Settings, func(s plan.Setting) bool {
		node, name := planinfo.SplitNodeConfig(s.Name)
		isLimit := strings.Contains(name, "retention") || strings.Contains(name, "compaction.lag") || name == "log.cleanup.policy"
		return node != 0 && isLimit
	})
}

// findThrottle describes a replica whose replication throttle differs from its topic's configs.
func (c *Rest) findThrottle(b *view.Broker) string {
	for p := range b.Replicas {
		isListed := func(item string) bool {
			item = strings.TrimSpace(item)
			return item == "*" || item == fmt.Sprintf("%d:%d", p.ID, b.ID)
		}
		asLeader, asFollower := p.Throttled()
		for _, side := range []string{"leader", "follower"} {
			list, _ := b.Process.Image().Setting(p.Topic, side+".replication.throttled.replicas")
			got := side == "leader" && asLeader || side == "follower" && asFollower
			if got != slices.ContainsFunc(strings.Split(list, ","), isListed) {
				return c.env.Subjects.Sprintf("broker %d throttles %s as %s: %t, but the topic lists the replicas %q",
					violation.Node(b.ID), violation.Partition(p.Log.Name), side, got, list)
			}
		}
	}
	return ""
}

// FindFile describes a file that no log needs, or returns "". It does not ask whether records have
// expired, so it depends on no periodic cleanup. Only a single broker is cheap enough to simulate for
// the delay of its deletions.
func (c *Rest) FindFile() string {
	c.garbage.sparesDelayed = c.env.IsCluster() || c.env.Config().Duration("log.segment.delete.delay.ms") > GarbageTimeout
	for _, b := range c.env.Brokers {
		if found := c.garbage.findFile(b); found != "" {
			return c.env.Subjects.Sprintf("broker %d keeps %s", violation.Node(b.ID), found)
		}
	}
	return ""
}
