package chaos

import (
	"crypto/sha256"
	"fmt"
	"hash/maphash"
)

// topicPartition names a partition.
type topicPartition struct {
	topic     string
	partition int32
}

func (p topicPartition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.partition) }

// position is the place of a record.
type position struct {
	topicPartition
	offset int64
}

func (p position) String() string {
	return fmt.Sprintf("offset %d of %v", p.offset, p.topicPartition)
}

// output is a record that the service has written.
type output struct {
	position
	digest uint64 // of the topic, the key and the value
}

// entry holds the records that have one ID.
type entry struct {
	id      string
	key     string // of the first input; "" if it has none
	inputs  []position
	outputs []output
}

// snapshot holds the inputs and outputs at one time. All inputs are added before the outputs, and
// the records of each partition in their order.
type snapshot struct {
	entries       []*entry // in the order of their first records
	byID          map[string]*entry
	input, output side
	matched       int // the inputs that have an output
}

// side describes either the inputs or the outputs of a snapshot.
type side struct {
	count   int
	firstID string

	// Why records may be missing from the snapshot, or "".
	removal, openTransaction string
}

func newSnapshot() *snapshot { return &snapshot{byID: make(map[string]*entry)} }

func (s *snapshot) addInput(id string, key []byte, at position) {
	e := s.entry(id)
	e.inputs = append(e.inputs, at)
	if len(e.inputs) == 1 {
		e.key = shorten(string(key))
	}
	s.input.add(e)
}

var digestSeed = maphash.MakeSeed()

func (s *snapshot) addOutput(id string, key, value []byte, at position) {
	e := s.entry(id)
	digest := maphash.Comparable(digestSeed, [...]string{at.topic, string(key), string(value)})
	e.outputs = append(e.outputs, output{at, digest})
	if len(e.outputs) <= len(e.inputs) {
		s.matched++
	}
	s.output.add(e)
}

func (s *side) add(e *entry) {
	if s.count == 0 {
		s.firstID = e.id
	}
	s.count++
}

func (s *snapshot) entry(id string) *entry {
	id = shorten(id)
	e := s.byID[id]
	if e == nil {
		e = &entry{id: id}
		s.byID[id], s.entries = e, append(s.entries, e)
	}
	return e
}

// maxShownBytes is how much of an ID or key is kept as it is.
const maxShownBytes = 100

// shorten bounds the memory of a long ID or key, and keeps different ones distinct.
func shorten(text string) string {
	if len(text) <= maxShownBytes {
		return text
	}
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%s… %x", text[:maxShownBytes], sum[:12])
}
