package controller

import (
	"cmp"
	"slices"

	"barnabas/core/metadata"
)

// partitionSet is a set of partitions with constant-time updates. The zero value is empty.
type partitionSet struct {
	members map[partitionKey]*setMember
	list    []*setMember // includes removed members until the next compaction
}

type setMember struct {
	partition *metadata.Partition // nil once removed
}

func (s *partitionSet) len() int { return len(s.members) }

// put adds a partition, or replaces its earlier state.
func (s *partitionSet) put(key partitionKey, p *metadata.Partition) {
	if m := s.members[key]; m != nil {
		m.partition = p
		return
	}
	if s.members == nil {
		s.members = make(map[partitionKey]*setMember)
	}
	m := &setMember{p}
	s.members[key], s.list = m, append(s.list, m)
}

func (s *partitionSet) putIf(isMember bool, key partitionKey, p *metadata.Partition) {
	if isMember {
		s.put(key, p)
	} else {
		s.remove(key)
	}
}

func (s *partitionSet) remove(key partitionKey) {
	if m := s.members[key]; m != nil {
		m.partition = nil
		if delete(s.members, key); len(s.list) > 2*len(s.members) {
			s.compact()
		}
	}
}

func (s *partitionSet) compact() {
	s.list = slices.DeleteFunc(s.list, func(m *setMember) bool { return m.partition == nil })
}

// sorted returns the partitions in the order of the image. It keeps the list sorted, which makes
// the next call take linear time.
func (s *partitionSet) sorted() []*metadata.Partition {
	s.compact()
	slices.SortFunc(s.list, func(a, b *setMember) int {
		return cmp.Or(cmp.Compare(a.partition.Topic, b.partition.Topic), cmp.Compare(a.partition.ID, b.partition.ID))
	})
	all := make([]*metadata.Partition, len(s.list))
	for i, m := range s.list {
		all[i] = m.partition
	}
	return all
}

// equals reports whether the set has exactly these partitions, which are sorted. It does not change
// the set.
func (s *partitionSet) equals(want []*metadata.Partition) bool {
	return s.len() == len(want) && slices.Equal((&partitionSet{list: slices.Clone(s.list)}).sorted(), want)
}
