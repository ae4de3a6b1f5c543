package group

import (
	"bytes"
	"slices"

	"barnabas/core/ordered"
)

// computeTarget computes the target assignment for the current group epoch, in the background if
// the group is large.
func (c *consumerGroup) computeTarget() {
	if !c.groups.assignmentFits(c.group.id, c.estimatedBytes) {
		return
	}
	size := c.members.Len()
	c.forEachSubscribedTopic(func(name string) {
		_, partitions := c.groups.options.Topics.Topic(name)
		size += int(partitions)
	})
	isInline := c.scheduler.reserveInline(c.groups, c, size, c.groups.consumerConfig().MaxInlineAssignment)
	if c.assignmentEpoch == 0 || isInline {
		c.scheduler.assignNow(c.groups, c, c.NewAssignmentJob())
		return
	}
	c.scheduler.assignInBackground(c.groups, c)
}

func (c *consumerGroup) NewAssignmentJob() assignmentJob[topicPartition] {
	return c.newAssignmentInput().job((*assignmentInput).assignConsumer)
}

// IsUpToDate also checks the member IDs, because a static member is replaced without a new group
// epoch.
func (c *consumerGroup) IsUpToDate(job assignmentJob[topicPartition]) bool {
	isGone := func(member string) bool { return c.members.At(member) == nil }
	return job.epoch > c.assignmentEpoch && job.epoch == c.epoch && !slices.ContainsFunc(job.members, isGone)
}

func (c *consumerGroup) HasTarget(member string, target partitionSet) bool {
	m := c.members.At(member)
	return m.hasTargetRecord && m.target.equal(target)
}

// newAssignmentInput returns a snapshot of the group for the assignor.
func (c *consumerGroup) newAssignmentInput() *assignmentInput {
	p := &assignmentInput{group: c.group.id, assignor: c.preferredAssignor(), variant: c.groups.consumerConfig().Variant, epoch: c.epoch}
	c.forEachSubscribedTopic(func(name string) {
		id, partitions := c.groups.options.Topics.Topic(name)
		if partitions > 0 {
			p.topics = append(p.topics, topicInput{name: name, id: id, partitions: partitions})
		}
	})
	for _, m := range c.members.All {
		input := memberInput{id: m.id, instanceID: m.instanceID(), previous: m.target, topics: c.topicsOf(m.subscription)}
		if m.metadata != nil {
			input.rack = m.metadata.RackId.Value
		}
		p.members = append(p.members, input)
	}
	slices.SortFunc(p.topics, func(a, b topicInput) int { return bytes.Compare(a.id[:], b.id[:]) })
	return p
}

// preferredAssignor returns the assignor with the most votes. Members without a preference vote for
// the first configured assignor.
func (c *consumerGroup) preferredAssignor() string {
	var votes ordered.Map[string, int]
	for _, m := range c.members.All {
		if m.metadata != nil && m.metadata.ServerAssignor.Valid {
			votes.Set(m.metadata.ServerAssignor.Value, votes.At(m.metadata.ServerAssignor.Value)+1)
		}
	}
	known := c.groups.consumerConfig().Assignors
	chosen, highest := known[0], 0
	for name, n := range votes.All {
		if n > highest && slices.Contains(known, name) {
			chosen, highest = name, n
		}
	}
	return chosen
}
