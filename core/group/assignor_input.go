package group

import (
	"slices"

	"barnabas/core/protocol"
)

// assignmentInput is what an assignor has to solve: who reads which topics, and had which partitions before. It is a copy.
type assignmentInput struct {
	assignor string
	epoch    int32 // of the group
	topics   []topicInput
	members  []memberInput // by id
}

type topicInput struct {
	name        string
	id          protocol.UUID
	partitions  int32
	subscribers []int        // places in the puzzle's members
	initialized partitionSet // of a share group: its partitions that have a state
}

type memberInput struct {
	id         string
	instanceID protocol.NullString
	previous   partitionSet
	topics     topicList
}

// findSubscribers fills in the readers of each topic. It takes members × topics steps, so it is part of
// solving, which a large group does off the loop.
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

// topicList is the topics of a subscription. Its slices are never changed, so it may leave the loop.
type topicList struct{ names, matched, denied []string }

// forEach calls f with each topic. A topic may come twice.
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
