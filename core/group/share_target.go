package group

import (
	"bytes"
	"slices"
)

// assign makes a target for the present group epoch, of the partitions that have a state. A large group computes it in the background.
func (c *share) assign() {
	size := c.members.Len()
	c.allTopics(func(name string) { size += len(filterByTopic(c.states.begun, c.groups.options.Topics.ID(name))) })
	if c.targetEpoch == 0 || size <= c.settings().AtOnceMax {
		c.scheduler.assignNow(c.groups, c, c.newAssignmentJob())
		return
	}
	c.scheduler.assignInBackground(c.groups, c)
}

func (c *share) newAssignmentJob() assignmentJob[place] {
	return c.puzzle().job((*puzzle).share)
}

func (c *share) isUpToDate(job assignmentJob[place]) bool {
	return job.epoch > c.targetEpoch && job.epoch == c.epoch
}

func (c *share) hasTarget(member string, target places) bool {
	m := c.members.At(member)
	return m.targetWritten && m.target.isSame(target)
}

// puzzle returns what has to be assigned now.
func (c *share) puzzle() *puzzle {
	p := &puzzle{epoch: c.epoch}
	c.allTopics(func(name string) {
		topic := c.groups.options.Topics.ID(name)
		if begun := filterByTopic(c.states.begun, topic); len(begun) > 0 {
			p.topics = append(p.topics, puzzleTopic{name: name, id: topic, partitions: begun[len(begun)-1].partition + 1, begun: begun})
		}
	})
	for _, m := range c.members.All {
		p.members = append(p.members, puzzleMember{id: m.id, before: m.target, topics: topicList{names: m.topics()}})
	}
	slices.SortFunc(p.topics, func(a, b puzzleTopic) int { return bytes.Compare(a.id[:], b.id[:]) })
	return p
}
