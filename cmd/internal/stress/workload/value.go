package workload

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// recordID is the value of a record. The owner is a client or a transaction of the history.
type recordID struct{ owner, number uint32 }

var (
	// endID marks the records of probes, and those at which final reads stop. The history omits them.
	endID = recordID{math.MaxUint32, 0}
	// The trials send staleID in requests that must fail, and abandonedID in transactions that must
	// be aborted.
	staleID     = recordID{math.MaxUint32, 1}
	abandonedID = recordID{math.MaxUint32, 2}
	// corruptID stands for any other value. No client writes it, so the checkers report it.
	corruptID = recordID{0, math.MaxInt32}
)

func (id recordID) String() string { return fmt.Sprintf("%d.%d", id.owner, id.number) }

// newRecord returns a record with a unique key, which compaction must therefore keep.
func (p *partition) newRecord(id recordID) *kgo.Record { return p.newKeyedRecord(id, id.String()) }

func (p *partition) newKeyedRecord(id recordID, key string) *kgo.Record {
	record := id.encode(p.topic, key, time.Now().UnixMilli())
	record.Partition = p.index
	return record
}

const headerKey = "stress"

// encode returns a record whose value determines all its other parts.
func (id recordID) encode(topic, key string, timestampMs int64) *kgo.Record {
	return &kgo.Record{
		Topic: topic, Key: []byte(key), Timestamp: time.UnixMilli(timestampMs),
		Value:   fmt.Appendf(nil, "%v %s %d %s", id, key, timestampMs, topic),
		Headers: []kgo.RecordHeader{{Key: headerKey, Value: []byte(id.String())}},
	}
}

// parseValue ignores errors, because decode encodes the result again and compares.
func parseValue(value string) (id recordID, key string, timestampMs int64) {
	next := func(separator string) (field string) {
		field, value, _ = strings.Cut(value, separator)
		return field
	}
	owner, _ := strconv.ParseUint(next("."), 10, 32)
	number, _ := strconv.ParseUint(next(" "), 10, 32)
	key = next(" ")
	timestampMs, _ = strconv.ParseInt(next(" "), 10, 64)
	return recordID{uint32(owner), uint32(number)}, key, timestampMs
}

// decode returns the ID in a record's value, and the first part that is not as it was sent, or "".
func decode(record *kgo.Record) (id recordID, difference string) {
	id, key, timestampMs := parseValue(string(record.Value))
	sent := id.encode(record.Topic, key, timestampMs)
	// A gateway may add headers of its own, and a topic may have LogAppendTime.
	headers := slices.DeleteFunc(slices.Clone(record.Headers), func(h kgo.RecordHeader) bool { return h.Key != headerKey })
	hasCreateTime := record.Attrs.TimestampType() == 0
	switch {
	case !bytes.Equal(record.Value, sent.Value):
		return corruptID, fmt.Sprintf("value: got %.100q, which no client has sent", record.Value)
	case !bytes.Equal(record.Key, sent.Key):
		difference = fmt.Sprintf("key: got %.100q, want %q", record.Key, sent.Key)
	case len(headers) != 1 || !bytes.Equal(headers[0].Value, sent.Headers[0].Value):
		difference = fmt.Sprintf("headers: got %.100q, want %q", headers, sent.Headers)
	case hasCreateTime && !record.Timestamp.Equal(sent.Timestamp):
		difference = fmt.Sprintf("timestamp: got %d, want %d", record.Timestamp.UnixMilli(), timestampMs)
	}
	return id, difference
}

func idOf(record *kgo.Record) recordID {
	id, _ := decode(record)
	return id
}

// screen reports the records that have changed, and drops those with endID.
func (r *Recorder) screen(p *partition, records []*kgo.Record) []*kgo.Record {
	return slices.DeleteFunc(records, func(record *kgo.Record) bool {
		id, difference := decode(record)
		isTombstone := record.Value == nil && isRegister(record)
		if difference != "" && !isTombstone {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.addViolation(changedRecord, p.name, "offset %d: %s", record.Offset, difference)
		}
		return id == endID
	})
}
