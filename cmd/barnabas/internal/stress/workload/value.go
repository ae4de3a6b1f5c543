package workload

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// recordID is the value of a record. The owner is a client or a transaction of the history.
type recordID struct{ owner, number uint32 }

var (
	// endID marks the records at which final reads stop. The history omits them.
	endID = recordID{math.MaxUint32, 0}
	// corruptID stands for any other value. No client writes it, so the checkers report it.
	corruptID = recordID{0, math.MaxInt32}
)

func (id recordID) String() string { return fmt.Sprintf("%d.%d", id.owner, id.number) }

// newRecord returns a record with a unique key, which compaction must therefore keep.
func (p *partition) newRecord(id recordID) *kgo.Record {
	return &kgo.Record{Topic: p.topic, Partition: p.index, Key: []byte(id.String()), Value: id.encode(p.topic)}
}

func (id recordID) encode(topic string) []byte { return fmt.Appendf(nil, "%v %s", id, topic) }

func idOf(record *kgo.Record) recordID {
	text, _, _ := strings.Cut(string(record.Value), " ")
	first, second, _ := strings.Cut(text, ".")
	owner, _ := strconv.ParseUint(first, 10, 32) // the comparison below detects errors
	number, _ := strconv.ParseUint(second, 10, 32)
	if id := (recordID{uint32(owner), uint32(number)}); bytes.Equal(record.Value, id.encode(record.Topic)) {
		return id
	}
	return corruptID
}
