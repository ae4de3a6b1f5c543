package group

import (
	"cmp"
	"slices"
)

// The server-side assignors of consumer groups.
const (
	AssignorUniform = "uniform" // balances partition counts, and is sticky
	AssignorRange   = "range"   // gives a member the same range of each topic, which joins need
)

// AssignorShare is Kafka's name for the assignor of share groups.
const AssignorShare = "simple"

// assignConsumer returns the target assignment of each member.
func (p *assignmentInput) assignConsumer() []partitionSet {
	p.findSubscribers()
	var all [][]topicPartition
	if p.assignor == AssignorRange {
		all = p.assignRange()
	} else {
		all = p.assignUniform()
	}
	if p.variant != nil {
		all = p.assignByVariant(all)
	}
	targets := make([]partitionSet, len(all))
	for i := range all {
		targets[i] = newSortedSet(all[i])
	}
	return targets
}

// assignRange gives each subscriber of a topic one contiguous range of its partitions. Topics with
// the same subscribers are divided in the same way.
func (p *assignmentInput) assignRange() [][]topicPartition {
	all := make([][]topicPartition, len(p.members))
	for i := range p.topics {
		t := &p.topics[i]
		subscribers := slices.Clone(t.subscribers)
		slices.SortStableFunc(subscribers, func(a, b int) int { return p.compareMembers(a, b) })
		next := int32(0)
		for n, subscriber := range subscribers {
			left := int32(len(subscribers) - n)
			for end := next + (t.partitions-next+left-1)/left; next < end; next++ {
				all[subscriber] = append(all[subscriber], topicPartition{topic: t.id, partition: next})
			}
		}
	}
	return all
}

// compareMembers orders members so that static members keep their position across restarts: first
// by group.instance.id, then the dynamic members by member ID.
func (p *assignmentInput) compareMembers(a, b int) int {
	x, y := &p.members[a], &p.members[b]
	switch {
	case x.instanceID.Valid && y.instanceID.Valid:
		return cmp.Compare(x.instanceID.Value, y.instanceID.Value)
	case x.instanceID.Valid:
		return -1
	case y.instanceID.Valid:
		return 1
	}
	return cmp.Compare(x.id, y.id)
}

// uniformAssignor holds the working state of a uniform assignment.
type uniformAssignor struct {
	input  *assignmentInput
	load   []int   // partition count of each member
	owners [][]int // topic → partition → member index, if assigned
}

const noMember = -1

// assignUniform balances the partition counts as far as the subscriptions allow. Members keep their
// partitions unless balance requires a move.
func (p *assignmentInput) assignUniform() [][]topicPartition {
	s := &uniformAssignor{input: p, load: make([]int, len(p.members)), owners: make([][]int, len(p.topics))}
	for i := range p.topics {
		s.owners[i] = slices.Repeat([]int{noMember}, int(p.topics[i].partitions))
	}
	s.keepPrevious()
	for i := range p.topics {
		for partition, owner := range s.owners[i] {
			if owner == noMember {
				if subscriber := s.leastLoaded(p.topics[i].subscribers); subscriber != noMember {
					s.assign(i, partition, subscriber)
				}
			}
		}
	}
	for moved := true; moved; {
		moved = false
		for i := range p.topics {
			for s.moveOne(i) {
				moved = true
			}
		}
	}
	all := make([][]topicPartition, len(p.members))
	for i := range p.topics {
		for partition, owner := range s.owners[i] {
			if owner != noMember {
				all[owner] = append(all[owner], topicPartition{topic: p.topics[i].id, partition: int32(partition)})
			}
		}
	}
	return all
}

// keepPrevious gives each member its previous partitions, if it still subscribes to their topics.
func (s *uniformAssignor) keepPrevious() {
	p := s.input
	at := make(map[topicPartition]int, len(p.topics))
	for i := range p.topics {
		at[topicPartition{topic: p.topics[i].id}] = i
	}
	for member := range p.members {
		for _, had := range p.members[member].previous {
			i, exists := at[topicPartition{topic: had.topic}]
			if !exists || had.partition >= p.topics[i].partitions || s.owners[i][had.partition] != noMember {
				continue
			}
			if _, reads := slices.BinarySearch(p.topics[i].subscribers, member); reads {
				s.assign(i, int(had.partition), member)
			}
		}
	}
}

func (s *uniformAssignor) assign(topic, partition, member int) {
	if old := s.owners[topic][partition]; old != noMember {
		s.load[old]--
	}
	s.owners[topic][partition] = member
	s.load[member]++
}

// leastLoaded returns the first of the members with the fewest partitions.
func (s *uniformAssignor) leastLoaded(members []int) int {
	best := noMember
	for _, m := range members {
		if best == noMember || s.load[m] < s.load[best] {
			best = m
		}
	}
	return best
}

// moveOne moves one partition of a topic from the most loaded member to the least loaded one, if
// that improves the balance.
func (s *uniformAssignor) moveOne(topic int) bool {
	to, from := s.leastLoaded(s.input.topics[topic].subscribers), noMember
	for partition, owner := range s.owners[topic] {
		if owner != noMember && (from == noMember || s.load[owner] >= s.load[s.owners[topic][from]]) {
			from = partition
		}
	}
	if from == noMember || s.load[s.owners[topic][from]]-s.load[to] < 2 {
		return false
	}
	s.assign(topic, from, to)
	return true
}

// assignShare returns the target assignment of each member of a share group. It first assigns each
// partition to one member. Members left without a partition then share the partitions with the
// fewest members, so that no member is idle and the member counts of partitions differ by at most
// one.
func (p *assignmentInput) assignShare() []partitionSet {
	p.findSubscribers()
	all := p.assignUniform()
	memberCount, initialized := make(map[topicPartition]int), make(map[topicPartition]bool)
	for i := range p.topics {
		for _, at := range p.topics[i].initialized {
			initialized[at] = true
		}
	}
	for i := range all {
		all[i] = slices.DeleteFunc(all[i], func(at topicPartition) bool { return !initialized[at] })
		for _, at := range all[i] {
			memberCount[at]++
		}
	}
	counts := make([][]int, len(p.topics))   // the member count of each initialized partition
	choices := make([][]int, len(p.members)) // the topics of each idle member
	for i := range p.topics {
		for _, at := range p.topics[i].initialized {
			counts[i] = append(counts[i], memberCount[at])
		}
		for _, subscriber := range p.topics[i].subscribers {
			if len(all[subscriber]) == 0 {
				choices[subscriber] = append(choices[subscriber], i)
			}
		}
	}
	for i := range p.members {
		var best topicPartition
		var fewest *int
		had := func(at topicPartition) bool {
			_, found := slices.BinarySearchFunc(p.members[i].previous, at, topicPartition.compare)
			return found
		}
		for _, topic := range choices[i] {
			for k, at := range p.topics[topic].initialized {
				if count := &counts[topic][k]; fewest == nil || *count < *fewest || *count == *fewest && had(at) {
					best, fewest = at, count
				}
			}
		}
		if fewest != nil {
			all[i] = append(all[i], best)
			*fewest++
		}
	}
	targets := make([]partitionSet, len(all))
	for i := range all {
		targets[i] = newSortedSet(all[i])
	}
	return targets
}
