package controller

import (
	"slices"
	"strconv"

	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// A topic that was created on too few brokers grows to its goal as more of them join (rule S40).
// Growth is an ordinary reassignment that only adds replicas, so writes continue, any release can
// complete it, and an operator can replace it.

// GrowTopics starts reassignments for at most limit partitions that lack replicas. isPending
// reports that another call may find more to do, even if no broker joins.
func (c *Controller) GrowTopics(log event.Logger, limit int) (records []protocol.Record, isPending bool) {
	if mutant.On(mutant.TopicsNeverGrow) {
		return nil, false
	}
	var system, others []*metadata.Topic
	for _, name := range metadata.SystemTopics() {
		if t := c.image.Topics.At(name); t != nil {
			system = append(system, t)
		}
	}
	for _, id := range c.image.TopicsWithRecordedGoal() {
		t := c.image.Topic(id)
		switch {
		case slices.Contains(system, t):
		case t != nil && anyPartition(t, hasFewerReplicasThan(c.image.Goal(t))):
			others = append(others, t)
		case len(records) < limit: // the topic has reached its goal, or release 0.9 has deleted it
			records = append(records, metadata.GoalRecord(id, 0))
		}
	}
	// Users' topics can be large, so they wait for all other reassignments, and grow in batches.
	isBusy := len(c.reassigningPartitions()) > 0
	var brokers []BrokerLoad
	for i, t := range slices.Concat(system, others) {
		goal := c.image.CapReplicas(c.image.Goal(t))
		if !anyPartition(t, hasFewerReplicasThan(goal)) {
			continue
		}
		if len(records) >= limit || isBusy && i >= len(system) || anyPartition(t, (*metadata.Partition).IsMoving) {
			isPending = true
			continue
		}
		if brokers == nil {
			brokers = c.placementBrokers()
		}
		changes := c.growTopic(t, goal, brokers, limit-len(records))
		if len(changes) == 0 {
			continue
		}
		event.ControllerTopicGrowing.Logf(log, "topic %s: adding replicas to %d partitions, up to %d each", t.Name, len(changes), goal)
		// The minimum comes first, because a later controller takes the topic's replicas for its cap.
		records, isPending = slices.Concat(records, c.uncapMinISR(t), changes), true
	}
	return records, isPending
}

func anyPartition(t *metadata.Topic, matches func(*metadata.Partition) bool) bool {
	for _, p := range t.Partitions.All {
		if matches(p) {
			return true
		}
	}
	return false
}

func hasFewerReplicasThan(goal int) func(*metadata.Partition) bool {
	return func(p *metadata.Partition) bool { return len(p.Before()) < goal }
}

// growTopic returns the changes that add replicas to at most limit partitions of the topic.
func (c *Controller) growTopic(t *metadata.Topic, goal int, brokers []BrokerLoad, limit int) (records []protocol.Record) {
	var assignments [][]int32
	for _, p := range t.Partitions.All {
		assignments = append(assignments, p.Replicas)
	}
	placement := NewPlacement(brokers, assignments)
	for _, p := range t.Partitions.All {
		hasSource := p.Leader != metadata.NoLeader && c.healthOf(p, p.Leader) == healthIntact
		if !hasSource || len(records) >= limit {
			continue
		}
		if added := placement.Extend(p.Replicas, goal); len(added) > 0 {
			change := c.newPartitionChange(p)
			change.replicas, change.adding = slices.Concat(p.Replicas, added), added
			built, _ := change.build()
			records = append(records, built...)
		}
	}
	return records
}

// uncapMinISR returns the records that lift a min.insync.replicas which the topic's creator has
// capped for its few replicas. Leaders apply that cap too, until the new replicas are in sync.
func (c *Controller) uncapMinISR(t *metadata.Topic) []protocol.Record {
	if mutant.On(mutant.GrownTopicKeepsMinISR) {
		return nil
	}
	text, _ := c.image.Setting(t.Name, minISRConfig)
	current, _ := strconv.Atoi(text)
	set := func(value protocol.NullString) []protocol.Record {
		return []protocol.Record{versioned(0, &protocol.ConfigRecord{
			ResourceType: metadata.ResourceTopic, ResourceName: t.Name, Name: minISRConfig, Value: value,
		})}
	}
	factor := t.ReplicationFactor()
	if metadata.IsRegistryTopic(t.Name) && current == 1 { // as release 0.9 created it
		return set(protocol.NullString{})
	}
	for _, configs := range metadata.InternalTopics() {
		if configs.Topic != t.Name || configs.MinISR == "" {
			continue
		}
		if configured := c.image.LowestStaticConfig(configs.MinISR); current == factor && current < configured {
			return set(protocol.String(strconv.Itoa(configured)))
		}
	}
	return nil
}

// creationGoal returns the goal to record for a new topic that has got factor replicas, or 0.
func (c *Controller) creationGoal(request *protocol.CreatableTopic, factor int) int {
	isManual := len(request.Assignments) > 0
	if configured := c.image.ConfiguredGoal(request.Name); configured > 0 {
		// A broker that creates an internal topic names a factor too, from metadata that may be stale.
		isChosen := isManual || request.ReplicationFactor != -1 && !protocol.IsInternal(request.Name)
		if isChosen && factor < c.image.CapReplicas(configured) {
			return factor
		}
		return 0
	}
	followsBrokers := !isManual && request.ReplicationFactor == -1 && c.options.ReplicationFactor == 0
	if !followsBrokers || factor >= metadata.DefaultReplicas {
		return 0
	}
	return metadata.DefaultReplicas
}

// reassignmentGoalRecords returns the record, if any, that keeps growth from undoing an operator's
// change of a partition's replication factor. A factor that is low only for lack of brokers, as in a
// decommission, is no choice.
func (c *Controller) reassignmentGoalRecords(t *metadata.Topic, factor int) []protocol.Record {
	if mutant.On(mutant.GrowthUndoesChoice) {
		return nil
	}
	goal, configured := c.image.Goal(t), c.image.ConfiguredGoal(t.Name)
	switch {
	case factor < c.image.CapReplicas(goal), goal < factor && factor < c.image.CapReplicas(configured):
		return []protocol.Record{metadata.GoalRecord(t.ID, factor)}
	case goal < factor && goal < configured:
		return []protocol.Record{metadata.GoalRecord(t.ID, 0)}
	}
	return nil
}
