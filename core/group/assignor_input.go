package group

import (
	"slices"

	"barnabas/core/protocol"
)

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

// topicList is the topics of a subscription. Its slices are never changed, so it may leave the loop.
type topicList struct{ names, matched, hidden []string }

// each calls f with each topic. A topic may come twice.
func (l topicList) each(f func(name string)) {
	for _, name := range l.names {
		f(name)
	}
	for _, name := range l.matched {
		if _, isHidden := slices.BinarySearch(l.hidden, name); !isHidden {
			f(name)
		}
	}
}

// job returns the job that runs the assignor on the input.
func (p *puzzle) job(assignor func(*puzzle) []places) assignmentJob[place] {
	job := assignmentJob[place]{epoch: p.epoch, compute: func() []places { return assignor(p) }}
	for i := range p.members {
		job.members = append(job.members, p.members[i].id)
	}
	return job
}
