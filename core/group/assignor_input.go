package group

import (
	"slices"

	"barnabas/core/protocol"
)

// assignmentInput is the input of a partition assignor: each member's subscription and previous
// assignment. It shares no mutable state with the group.
type assignmentInput struct {
	group    string
	assignor string
	variant  AssignorVariant // may be nil
	epoch    int32           // the group epoch
	topics   []topicInput
	members  []memberInput // sorted by ID
}

type topicInput struct {
	name        string
	id          protocol.UUID
	partitions  int32
	subscribers []int        // indexes into assignmentInput.members
	initialized partitionSet // share groups only: the partitions whose state is initialized
}

type memberInput struct {
	id         string
	instanceID protocol.NullString
	rack       string
	previous   partitionSet
	topics     topicList
}

// findSubscribers fills in the subscribers of each topic. It costs members × topics, so it runs as
// part of the assignor, which for a large group is off the event loop.
func (p *assignmentInput) findSubscribers() {
	at := make(map[string]*topicInput, len(p.topics))
	for i := range p.topics {
		at[p.topics[i].name] = &p.topics[i]
	}
	for number := range p.members {
		p.members[number].topics.forEach(func(name string) {
			if t := at[name]; t != nil && (len(t.subscribers) == 0 || t.subscribers[len(t.subscribers)-1] != number) {
				t.subscribers = append(t.subscribers, number)
			}
		})
	}
}

// topicList holds the topics of a subscription. Its slices are immutable, so it may be used off the
// event loop.
type topicList struct{ names, matched, denied []string }

// forEach calls f for each topic, possibly more than once.
func (l topicList) forEach(f func(name string)) {
	for _, name := range l.names {
		f(name)
	}
	for _, name := range l.matched {
		if _, isHidden := slices.BinarySearch(l.denied, name); !isHidden {
			f(name)
		}
	}
}

// job returns the job that runs the assignor on the input.
func (p *assignmentInput) job(assignor func(*assignmentInput) []partitionSet) assignmentJob[topicPartition] {
	job := assignmentJob[topicPartition]{epoch: p.epoch, compute: func() []partitionSet { return assignor(p) }}
	for i := range p.members {
		job.members = append(job.members, p.members[i].id)
	}
	return job
}
