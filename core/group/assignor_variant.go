package group

import "barnabas/core/protocol"

// AssignorVariant replaces the assignor of consumer groups, for experiments in the simulator
// (docs/RESEARCH.md). It returns one of each partition's subscribers.
type AssignorVariant func(AssignmentProposal) (owners []int)

// AssignmentProposal is the input of an AssignorVariant. Members are named by their index.
type AssignmentProposal struct {
	Group      string
	Members    []ProposedMember
	Partitions []ProposedPartition // those that have a subscriber
}

// ProposedMember is a member in an AssignmentProposal.
type ProposedMember struct{ ID, InstanceID, Rack string }

// ProposedPartition is a partition in an AssignmentProposal.
type ProposedPartition struct {
	Topic       string
	TopicID     protocol.UUID
	Partition   int32
	Subscribers []int
	Previous    int // its owner in the previous target assignment, or -1
	Standard    int // the standard assignor's choice
}

// assignByVariant returns the partitions of each member as the variant assigns them.
func (p *assignmentInput) assignByVariant(standard [][]topicPartition) [][]topicPartition {
	proposal := AssignmentProposal{Group: p.group}
	previous, chosen := make(map[topicPartition]int), make(map[topicPartition]int)
	for i, m := range p.members {
		proposal.Members = append(proposal.Members, ProposedMember{m.id, m.instanceID.Value, m.rack})
		for _, partition := range m.previous {
			previous[partition.key()] = i
		}
		for _, partition := range standard[i] {
			chosen[partition.key()] = i
		}
	}
	for _, t := range p.topics {
		for index := range t.partitions {
			key := topicPartition{topic: t.id, partition: index}
			owner, isAssigned := chosen[key]
			before, wasAssigned := previous[key]
			if !wasAssigned {
				before = -1
			}
			if isAssigned {
				proposal.Partitions = append(proposal.Partitions, ProposedPartition{t.name, t.id, index, t.subscribers, before, owner})
			}
		}
	}
	all := make([][]topicPartition, len(p.members))
	for i, owner := range p.variant(proposal) {
		assigned := &proposal.Partitions[i]
		all[owner] = append(all[owner], topicPartition{topic: assigned.TopicID, partition: assigned.Partition})
	}
	return all
}
