package group

import (
	"bytes"
	"slices"

	"barnabas/core/ordered"
)

// assign makes a target for the present group epoch. A large group computes it in the background.
func (c *consumer) assign() {
	if !c.groups.mayAssign(c.group.id, c.bytes) {
		return
	}
	size := c.members.Len()
	c.allTopics(func(name string) {
		_, partitions := c.groups.options.Topics.Topic(name)
		size += int(partitions)
	})
	if c.targetEpoch == 0 || size <= c.groups.consumerSettings().AtOnceMax {
		c.scheduler.assignNow(c.groups, c, c.newAssignmentJob())
		return
	}
	c.scheduler.assignInBackground(c.groups, c)
}

func (c *consumer) newAssignmentJob() assignmentJob[place] {
	return c.puzzle().job((*puzzle).solve)
}

// isUpToDate also checks the member IDs, because a static member is replaced without a new group epoch.
func (c *consumer) isUpToDate(job assignmentJob[place]) bool {
	isGone := func(member string) bool { return c.members.At(member) == nil }
	return job.epoch > c.targetEpoch && job.epoch == c.epoch && !slices.ContainsFunc(job.members, isGone)
}

func (c *consumer) hasTarget(member string, target places) bool {
	m := c.members.At(member)
	return m.targetWritten && m.target.isSame(target)
}

// puzzle returns what has to be assigned now.
func (c *consumer) puzzle() *puzzle {
	p := &puzzle{assignor: c.assignor(), epoch: c.epoch}
	c.allTopics(func(name string) {
		id, partitions := c.groups.options.Topics.Topic(name)
		if partitions > 0 {
			p.topics = append(p.topics, puzzleTopic{name: name, id: id, partitions: partitions})
		}
	})
	for _, m := range c.members.All {
		p.members = append(p.members, puzzleMember{id: m.id, instance: m.instance(), before: m.target, topics: c.topicsOf(m.reads)})
	}
	slices.SortFunc(p.topics, func(a, b puzzleTopic) int { return bytes.Compare(a.id[:], b.id[:]) })
	return p
}

// assignor returns the name of the assignor that most members want. Those that name none want the first of the setting.
func (c *consumer) assignor() string {
	var votes ordered.Map[string, int]
	for _, m := range c.members.All {
		if m.metadata != nil && m.metadata.ServerAssignor.Valid {
			votes.Set(m.metadata.ServerAssignor.Value, votes.At(m.metadata.ServerAssignor.Value)+1)
		}
	}
	known := c.groups.consumerSettings().Assignors
	chosen, most := known[0], 0
	for name, n := range votes.All {
		if n > most && slices.Contains(known, name) {
			chosen, most = name, n
		}
	}
	return chosen
}
