package chaos

import (
	"crypto/sha256"
	"fmt"
	"hash/maphash"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/text"
)

// The records of the user's commands have these in place of a topic. No topic's name has a space.
const (
	inputCommandTopic  = "the input command"
	outputCommandTopic = "the output command"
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
	switch p.topic {
	case inputCommandTopic:
		return fmt.Sprintf("call %d of %s", p.offset, p.topic)
	case outputCommandTopic:
		return fmt.Sprintf("line %d of %s", p.offset, p.topic)
	}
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

	unconfirmed int  // further inputs, which may or may not have reached the service
	isUnordered bool // its outputs may be anywhere
}

// snapshot holds the inputs and outputs at one time. All inputs are added before the outputs, and
// the records of each partition in their order.
type snapshot struct {
	entries       []*entry // in the order of their first records
	byID          map[string]*entry
	input, output side
	matched       int // the inputs that have an output

	unconfirmed side   // the inputs for which --input-command has failed
	digest      uint64 // of all outputs, in any order
	keepsJSON   bool
}

// side describes either the inputs or the outputs of a snapshot.
type side struct {
	count     int
	firstID   string
	jsonLines []byte // the records, if the snapshot keeps them

	// Why records may be missing from the snapshot, or "".
	removal, openTransaction string
}

func newSnapshot() *snapshot { return &snapshot{byID: make(map[string]*entry)} }

func (s *snapshot) addInput(id string, r *kgo.Record, at position) {
	e := s.entry(id)
	e.inputs = append(e.inputs, at)
	if len(e.inputs) == 1 {
		e.key = shorten(string(r.Key))
	}
	s.addTo(&s.input, e, r, at)
}

func (s *snapshot) addUnconfirmed(id string, r *kgo.Record, at position) {
	e := s.entry(id)
	e.unconfirmed++
	s.addTo(&s.unconfirmed, e, r, at)
}

var digestSeed = maphash.MakeSeed()

func (s *snapshot) addOutput(id string, r *kgo.Record, at position) {
	e := s.entry(id)
	digest := maphash.Comparable(digestSeed, [...]string{at.topic, string(r.Key), string(r.Value)})
	e.outputs = append(e.outputs, output{at, digest})
	if len(e.outputs) <= len(e.inputs) {
		s.matched++
	}
	s.digest += digest
	s.addTo(&s.output, e, r, at)
}

func (s *snapshot) addTo(to *side, e *entry, r *kgo.Record, at position) {
	if to.count == 0 {
		to.firstID = e.id
	}
	to.count++
	if !s.keepsJSON {
		return
	}
	placed := *r
	placed.Topic, placed.Partition, placed.Offset = at.topic, at.partition, at.offset
	if at.topic == inputCommandTopic || at.topic == outputCommandTopic {
		placed.Topic, placed.Timestamp = "", time.UnixMilli(-1)
	}
	to.jsonLines = text.AppendJSON(to.jsonLines, &placed)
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
func shorten(id string) string {
	if len(id) <= maxShownBytes {
		return id
	}
	sum := sha256.Sum256([]byte(id))
	return fmt.Sprintf("%s… %x", id[:maxShownBytes], sum[:12])
}
