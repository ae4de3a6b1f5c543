package group

import (
	"bytes"
	"slices"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// assign makes a target for the present group epoch. See planner for that of a large group.
func (c *consumer) assign() {
	if !c.groups.mayAssign(c.group.id, c.bytes) {
		return
	}
	size := c.members.Len()
	c.allTopics(func(name string) {
		_, partitions := c.groups.options.Topics.Topic(name)
		size += int(partitions)
	})
	var p *puzzle
	if c.targetEpoch == 0 || size <= c.groups.consumerSettings().AtOnceMax {
		p = c.puzzle()
		c.settle(p, p.solve())
		return
	}
	var solution []places
	c.planner.plan(c.groups, c.times().AssignmentInterval, func() func() {
		p = c.puzzle()
		return func() { solution = p.solve() }
	}, func() {
		switch {
		case !c.isCurrent():
		case p.epoch > c.targetEpoch && c.fits(p):
			c.settle(p, solution)
		default:
			c.update(false) // members or topics have changed meanwhile
		}
	})
}

// fits says whether the puzzle is still that of the group: no group epoch has begun since, and no static member has got another id.
func (c *consumer) fits(p *puzzle) bool {
	return p.epoch == c.epoch && !slices.ContainsFunc(p.members, func(m puzzleMember) bool { return c.members.At(m.id) == nil })
}

// settle writes down a target: of each member for whom it differs from the one before, and then its epoch.
func (c *consumer) settle(p *puzzle, solution []places) {
	c.planner.last = c.groups.host.Now()
	for i := range p.members {
		m := c.members.At(p.members[i].id)
		if !m.targetWritten || !m.target.isSame(solution[i]) {
			c.putTarget(m.id, solution[i])
		}
	}
	c.putTargetEpoch(p.epoch)
}

// puzzle is what an assignor has to solve: who reads which topics, and had which partitions before. It is a copy.
type puzzle struct {
	assignor string
	epoch    int32 // of the group
	topics   []puzzleTopic
	members  []puzzleMember // by id
}

type puzzleTopic struct {
	name       string
	id         protocol.UUID
	partitions int32
	readers    []int  // places in the puzzle's members
	begun      places // of a share group: its partitions that have a state
}

type puzzleMember struct {
	id       string
	instance protocol.NullString
	before   places
	topics   topicList
}

// findReaders fills in the readers of each topic. It takes members × topics steps, so it is part of
// solving, which a large group does off the loop.
func (p *puzzle) findReaders() {
	at := make(map[string]*puzzleTopic, len(p.topics))
	for i := range p.topics {
		at[p.topics[i].name] = &p.topics[i]
	}
	for number := range p.members {
		p.members[number].topics.each(func(name string) {
			if t := at[name]; t != nil && (len(t.readers) == 0 || t.readers[len(t.readers)-1] != number) {
				t.readers = append(t.readers, number)
			}
		})
	}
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

// solve returns the partitions that each member is to have.
func (p *puzzle) solve() []places {
	p.findReaders()
	var all [][]place
	if p.assignor == AssignorRange {
		all = p.inRanges()
	} else {
		all = p.evenly()
	}
	solution := make([]places, len(all))
	for i := range all {
		solution[i] = newSortedSet(all[i])
	}
	return solution
}

// The assignors.
const (
	AssignorUniform = "uniform" // everybody gets as many partitions as the others, and keeps what they have
	AssignorRange   = "range"   // everybody gets the same range of each topic, so that topics can be joined
)
