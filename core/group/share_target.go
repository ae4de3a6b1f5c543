package group

import (
	"bytes"
	"slices"
)

// computeTarget computes the target assignment of the initialized partitions for the current group
// epoch, in the background if the group is large.
func (c *shareGroup) computeTarget() {
	size := c.members.Len()
	c.forEachSubscribedTopic(func(name string) {
		size += len(filterByTopic(c.stateMetadata.initialized, c.groups.options.Topics.ID(name)))
	})
	isInline := c.scheduler.reserveInline(c.groups, c, size, c.config().MaxInlineAssignment)
	if c.assignmentEpoch == 0 || isInline {
		c.scheduler.assignNow(c.groups, c, c.NewAssignmentJob())
		return
	}
	c.scheduler.assignInBackground(c.groups, c)
}

func (c *shareGroup) NewAssignmentJob() assignmentJob[topicPartition] {
	return c.newAssignmentInput().job((*assignmentInput).assignShare)
}

func (c *shareGroup) IsUpToDate(job assignmentJob[topicPartition]) bool {
	return job.epoch > c.assignmentEpoch && job.epoch == c.epoch
}

func (c *shareGroup) HasTarget(member string, target partitionSet) bool {
	m := c.members.At(member)
	return m.hasTargetRecord && m.target.equal(target)
}

// newAssignmentInput returns a snapshot of the group for the assignor.
func (c *shareGroup) newAssignmentInput() *assignmentInput {
	p := &assignmentInput{epoch: c.epoch}
	c.forEachSubscribedTopic(func(name string) {
		topic := c.groups.options.Topics.ID(name)
		if initialized := filterByTopic(c.stateMetadata.initialized, topic); len(initialized) > 0 {
			p.topics = append(p.topics, topicInput{name: name, id: topic, partitions: initialized[len(initialized)-1].partition + 1, initialized: initialized})
		}
	})
	for _, m := range c.members.All {
		p.members = append(p.members, memberInput{id: m.id, previous: m.target, topics: topicList{names: m.topics()}})
	}
	slices.SortFunc(p.topics, func(a, b topicInput) int { return bytes.Compare(a.id[:], b.id[:]) })
	return p
}
