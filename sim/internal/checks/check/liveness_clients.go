package check

import (
	"fmt"
	"slices"

	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
)

// PendingProducers describes an unfinished producer or topic change.
func (c *Liveness) PendingProducers() string {
	for _, one := range c.env.Clients {
		for _, p := range one.Producers {
			if !p.Settled() {
				return p.Pending()
			}
		}
		for _, churn := range one.Churns {
			if !churn.Settled() {
				return churn.Pending()
			}
		}
	}
	return ""
}

// PendingConsumers describes a consumer that has not reached the log end.
func (c *Liveness) PendingConsumers() string {
	for _, one := range c.env.Clients {
		for _, consumer := range one.Consumers {
			if consumer.Stopped() {
				continue
			}
			if reason := c.env.describeLag(consumer, "consumer"); reason != "" && !consumer.MayWait(c.env.Ledger.End(consumer.Partition())) {
				return reason
			}
		}
	}
	return ""
}

// PendingFinalReader describes what the final reader has not covered yet.
func (c *Liveness) PendingFinalReader() string {
	for _, consumer := range c.env.FinalReader.Consumers {
		if !consumer.FinalChecksDone() {
			return c.env.Subjects.Sprintf("the final reader of %s has not finished its timestamp lookups and spot fetches",
				consumer.Partition())
		}
		if c.env.IsBlackBox && consumer.AtEnd() {
			continue // without the ledger, the broker's log end is all that is known
		}
		if reason := c.env.describeLag(consumer, "final reader"); reason != "" {
			return reason
		}
	}
	return ""
}

func (e *Env) describeLag(c *client.Consumer, who string) string {
	if end := e.Ledger.End(c.Partition()); c.Position() < end {
		return e.Subjects.Sprintf("%s of %s is at offset %d of %d", who, c.Partition(), violation.Offset(c.Position()), end)
	}
	return ""
}

// PendingTransaction describes a hanging transaction.
func (c *Liveness) PendingTransaction() string {
	for _, b := range c.env.Brokers {
		for p := range b.Replicas {
			if stable := p.Log.LastStableOffset(p.HighWatermark()); p.IsLeader() && stable < p.HighWatermark() {
				return c.env.Subjects.Sprintf("%s has a transaction open since %d, below its high watermark %d",
					violation.Partition(p.Log.Name), violation.Offset(stable), p.HighWatermark())
			}
		}
	}
	return ""
}

// PendingGroups describes a group that is not stable or has not consumed everything.
func (c *Liveness) PendingGroups() string {
	for _, name := range c.env.Plan.Groups() {
		generations, owned := make(map[int32]bool), make(map[ledger.Partition]bool)
		var reads []ledger.Partition
		for _, m := range c.env.MembersOf(name) {
			if reason := m.Pending(); reason != "" {
				return reason
			}
			reads, generations[m.Generation()] = m.SubscribedPartitions(), true
			for _, p := range m.OwnedPartitions() {
				owned[p] = true
			}
		}
		if len(generations) > 1 {
			return c.env.Subjects.Sprintf("the members of group %s are in %d different generations",
				violation.Group(name), len(generations))
		}
		if i := slices.IndexFunc(reads, func(p ledger.Partition) bool { return !owned[p] }); i >= 0 && c.topicExists(reads[0].Topic) {
			return c.env.Subjects.Sprintf("%s is not assigned to any member of group %s", reads[i], violation.Group(name))
		}
	}
	return ""
}

// topicExists reports whether any broker that is up knows the topic. It may be that no producer has
// auto-created it.
func (c *Liveness) topicExists(topic string) bool {
	return slices.ContainsFunc(c.env.Brokers, func(b *view.Broker) bool { return b.Up && b.Process.Image().Topics.At(topic) != nil })
}

func (c *Liveness) streamsThreads() (all []*client.StreamsThread) {
	for _, one := range c.env.Clients {
		all = append(all, one.Threads...)
	}
	return all
}

// PendingStreamsTask describes a task without an owner or a thread that has not settled.
func (c *Liveness) PendingStreamsTask() string {
	owned, threads := make(map[ledger.Partition]bool), c.streamsThreads()
	var all []ledger.Partition
	for _, thread := range threads {
		if !c.topicExists(thread.Source()) {
			return ""
		}
		if reason := thread.Pending(); reason != "" {
			return reason
		}
		for _, at := range thread.Tasks() {
			owned[at] = true
		}
		all = thread.AllTasks()
	}
	for _, at := range all {
		if !owned[at] {
			return fmt.Sprintf("none of the %d streams threads owns task %s", len(threads), at)
		}
	}
	return ""
}

// PendingStreamsEndpoint describes a thread that has stale endpoints of another thread. Interactive
// queries depend on these endpoints.
func (c *Liveness) PendingStreamsEndpoint() string {
	all := c.streamsThreads()
	for _, one := range all {
		for _, other := range all {
			if reason := one.StaleEndpoint(other); reason != "" {
				return reason
			}
		}
	}
	return ""
}
