package group

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// A topology comes from a client and is evaluated on the event loop, so nothing in this file may
// take quadratic time in its size.

// repartitionTopic is an internal topic that connects subtopologies.
type repartitionTopic struct {
	info    protocol.StreamsGroupTopologyTopicInfo
	readers []int // indexes of subtopologies
	count   int32 // the partition count; 0 if unknown

	// Co-partitioned topics form a union-find set, whose root holds the set's constraints.
	parent     *repartitionTopic
	required   int32  // the count of a source topic or an explicit count in the set; 0 if none
	requiredBy string // the topic that has the required count
	largest    int32  // the largest count in the set
}

// isExplicit reports whether the application has set the partition count.
func (t *repartitionTopic) isExplicit() bool { return t.info.Partitions > 0 }

func (t *repartitionTopic) root() *repartitionTopic {
	for t.parent != t {
		t.parent = t.parent.parent
		t = t.parent
	}
	return t
}

// repartitioning decides the partition counts of a topology's repartition topics.
type repartitioning struct {
	topology *protocol.StreamsGroupTopologyValue
	existing func(topic string) int32 // the partition count in the cluster; 0 if the topic is missing
	topics   ordered.Map[string, *repartitionTopic]
}

// newRepartitioning derives the counts from the source topics, without co-partitioning.
//
// A new topic gets the largest count upstream of it. If the counts upstream differ, Kafka's streams
// protocol and the classic Kafka Streams client can choose differently, so an existing topic keeps
// any count in their range.
func newRepartitioning(topology *protocol.StreamsGroupTopologyValue, existing func(string) int32) *repartitioning {
	r := &repartitioning{topology: topology, existing: existing}
	for i := range topology.Subtopologies {
		for _, info := range topology.Subtopologies[i].RepartitionSourceTopics {
			t := r.topics.At(info.Name)
			if t == nil {
				t = &repartitionTopic{}
				t.parent = t
				r.topics.Set(info.Name, t)
			}
			t.info, t.count, t.readers = info, max(info.Partitions, 0), append(t.readers, i)
		}
	}
	var inputs []topologyInput
	for i := range topology.Subtopologies {
		for _, name := range sourceTopicsOf(&topology.Subtopologies[i]) {
			if count := r.partitionsOf(name); count > 0 {
				inputs = append(inputs, topologyInput{i, count})
			}
		}
	}
	slices.SortStableFunc(inputs, func(a, b topologyInput) int { return cmp.Compare(a.count, b.count) })
	smallest := r.propagate(inputs)
	slices.Reverse(inputs)
	largest := r.propagate(inputs)
	for name, t := range r.topics.All {
		if t.isExplicit() {
			continue
		}
		t.count = largest[name]
		if count := existing(name); smallest[name] <= count && count <= largest[name] {
			t.count = count
		}
	}
	return r
}

// topologyInput is the partition count of a subtopology's source topic, or an explicit count.
type topologyInput struct {
	subtopology int
	count       int32
}

// propagate returns, for each topic without an explicit count, the count of the first input that
// is upstream of it.
func (r *repartitioning) propagate(inputs []topologyInput) map[string]int32 {
	counts, visited := make(map[string]int32), make([]bool, len(r.topology.Subtopologies))
	for _, input := range inputs {
		for queue := []int{input.subtopology}; len(queue) > 0; queue = queue[1:] {
			if visited[queue[0]] {
				continue
			}
			visited[queue[0]] = true
			for _, name := range r.topology.Subtopologies[queue[0]].RepartitionSinkTopics {
				if t := r.topics.At(name); t != nil && !t.isExplicit() && counts[name] == 0 {
					counts[name], queue = input.count, append(queue, t.readers...)
				}
			}
		}
	}
	return counts
}

// partitionsOf returns the partition count that a topic has or must have, or 0 if that is unknown.
func (r *repartitioning) partitionsOf(name string) int32 {
	if t := r.topics.At(name); t != nil {
		return t.count
	}
	return r.existing(name)
}

// checkDerived returns an error if a repartition topic has no count.
func (r *repartitioning) checkDerived() error {
	for name, t := range r.topics.All {
		if t.count == 0 {
			return fmt.Errorf("repartition topic %s has no partition count, and no source topic is upstream of it", name)
		}
	}
	return nil
}

// copartition gives co-partitioned topics the same count: that of a source topic or an explicit
// count among them, or else the largest. As in Kafka, this does not change the topics downstream.
func (r *repartitioning) copartition() error {
	for i := range r.topology.Subtopologies {
		s := &r.topology.Subtopologies[i]
		for _, g := range s.CopartitionGroups {
			set := &repartitionTopic{}
			set.parent = set
			for _, k := range g.SourceTopics {
				if err := r.union(set, s.SourceTopics[k]); err != nil {
					return err
				}
			}
			for _, k := range g.RepartitionSourceTopics {
				if err := r.union(set, s.RepartitionSourceTopics[k].Name); err != nil {
					return err
				}
			}
		}
	}
	for _, t := range r.topics.All {
		t.count = cmp.Or(t.root().required, t.root().largest, t.count)
	}
	return nil
}

// union adds a topic, and all that are co-partitioned with it already, to the set with this root.
func (r *repartitioning) union(set *repartitionTopic, name string) error {
	required, by := r.partitionsOf(name), name
	if t := r.topics.At(name); t != nil && !t.isExplicit() {
		other := t.root()
		other.parent = set
		set.largest = max(set.largest, other.largest, cmp.Or(r.existing(name), t.count))
		required, by = other.required, other.requiredBy
	}
	switch {
	case set.required == 0:
		set.required, set.requiredBy = required, by
	case required != 0 && required != set.required:
		return fmt.Errorf("co-partitioned topics have different partition counts: %s has %d, and %s has %d",
			set.requiredBy, set.required, by, required)
	}
	return nil
}
