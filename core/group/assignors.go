package group

import (
	"cmp"
	"slices"
)

// The assignors.
const (
	AssignorUniform = "uniform" // everybody gets as many partitions as the others, and keeps what they have
	AssignorRange   = "range"   // everybody gets the same range of each topic, so that topics can be joined
)

// AssignorShare is the assignor of share groups, as Kafka calls it.
const AssignorShare = "simple"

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

// inRanges gives the readers of a topic one range of its partitions each. Readers of the same topics get the same ranges of them.
func (p *puzzle) inRanges() [][]place {
	all := make([][]place, len(p.members))
	for i := range p.topics {
		t := &p.topics[i]
		readers := slices.Clone(t.readers)
		slices.SortStableFunc(readers, func(a, b int) int { return p.compare(a, b) })
		next := int32(0)
		for n, reader := range readers {
			left := int32(len(readers) - n)
			for end := next + (t.partitions-next+left-1)/left; next < end; next++ {
				all[reader] = append(all[reader], place{topic: t.id, partition: next})
			}
		}
	}
	return all
}

// compare orders members by what outlives a restart: by group.instance.id, and those without one behind, by member id.
func (p *puzzle) compare(a, b int) int {
	x, y := &p.members[a], &p.members[b]
	switch {
	case x.instance.Valid && y.instance.Valid:
		return cmp.Compare(x.instance.Value, y.instance.Value)
	case x.instance.Valid:
		return -1
	case y.instance.Valid:
		return 1
	}
	return cmp.Compare(x.id, y.id)
}

// sharing is a uniform assignment in the making.
type sharing struct {
	puzzle *puzzle
	load   []int   // partitions of each member
	owners [][]int // topic → partition → member, or nobody
}

const nobody = -1

// evenly gives all members as many partitions as the others, as far as they read the same topics. They keep what they have, unless others
// have less.
func (p *puzzle) evenly() [][]place {
	s := &sharing{puzzle: p, load: make([]int, len(p.members)), owners: make([][]int, len(p.topics))}
	for i := range p.topics {
		s.owners[i] = slices.Repeat([]int{nobody}, int(p.topics[i].partitions))
	}
	s.keep()
	for i := range p.topics {
		for partition, owner := range s.owners[i] {
			if owner == nobody {
				if reader := s.least(p.topics[i].readers); reader != nobody {
					s.give(i, partition, reader)
				}
			}
		}
	}
	for moved := true; moved; {
		moved = false
		for i := range p.topics {
			for s.even(i) {
				moved = true
			}
		}
	}
	all := make([][]place, len(p.members))
	for i := range p.topics {
		for partition, owner := range s.owners[i] {
			if owner != nobody {
				all[owner] = append(all[owner], place{topic: p.topics[i].id, partition: int32(partition)})
			}
		}
	}
	return all
}

// keep lets members have what they had before, if they still read it.
func (s *sharing) keep() {
	p := s.puzzle
	at := make(map[place]int, len(p.topics))
	for i := range p.topics {
		at[place{topic: p.topics[i].id}] = i
	}
	for member := range p.members {
		for _, had := range p.members[member].before {
			i, exists := at[place{topic: had.topic}]
			if !exists || had.partition >= p.topics[i].partitions || s.owners[i][had.partition] != nobody {
				continue
			}
			if _, reads := slices.BinarySearch(p.topics[i].readers, member); reads {
				s.give(i, int(had.partition), member)
			}
		}
	}
}

func (s *sharing) give(topic, partition, member int) {
	if old := s.owners[topic][partition]; old != nobody {
		s.load[old]--
	}
	s.owners[topic][partition] = member
	s.load[member]++
}

// least returns the first of the members with the fewest partitions.
func (s *sharing) least(members []int) int {
	least := nobody
	for _, m := range members {
		if least == nobody || s.load[m] < s.load[least] {
			least = m
		}
	}
	return least
}

// even moves one partition of a topic from the member with the most partitions to the one with the fewest, if that makes them more alike.
func (s *sharing) even(topic int) bool {
	least, from := s.least(s.puzzle.topics[topic].readers), nobody
	for partition, owner := range s.owners[topic] {
		if owner != nobody && (from == nobody || s.load[owner] >= s.load[s.owners[topic][from]]) {
			from = partition
		}
	}
	if from == nobody || s.load[s.owners[topic][from]]-s.load[least] < 2 {
		return false
	}
	s.give(topic, from, least)
	return true
}

// share returns the partitions that each member is to have. First each partition gets one member, as if the others could not read it too. Then
// everybody who has got none joins where the fewest are, so that no member idles, and no partition has two members more than another one.
func (p *puzzle) share() []places {
	p.findReaders()
	all := p.evenly()
	crowd, begun := make(map[place]int), make(map[place]bool)
	for i := range p.topics {
		for _, at := range p.topics[i].begun {
			begun[at] = true
		}
	}
	for i := range all {
		all[i] = slices.DeleteFunc(all[i], func(at place) bool { return !begun[at] })
		for _, at := range all[i] {
			crowd[at]++
		}
	}
	choices := make([][]place, len(p.members))
	for i := range p.topics {
		for _, reader := range p.topics[i].readers {
			if len(all[reader]) == 0 {
				choices[reader] = append(choices[reader], p.topics[i].begun...)
			}
		}
	}
	for i := range p.members {
		var best place
		for n, at := range choices[i] {
			_, had := slices.BinarySearchFunc(p.members[i].before, at, place.compare)
			if n == 0 || crowd[at] < crowd[best] || had && crowd[at] == crowd[best] {
				best = at
			}
		}
		if len(choices[i]) > 0 {
			all[i] = append(all[i], best)
			crowd[best]++
		}
	}
	solution := make([]places, len(all))
	for i := range all {
		solution[i] = newSortedSet(all[i])
	}
	return solution
}
