//go:build e2e

package e2e

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
)

// killPartitions is the number of partitions of each topic.
const killPartitions = 3

// The topics of the crash tests. Only retentionTopic has size-based retention.
const (
	longLivedTopic     = "lasting"
	shortLivedTopic    = "fresh"
	nonIdempotentTopic = "leader"
	retentionTopic     = "short"
)

var killTopics = []string{longLivedTopic, shortLivedTopic, nonIdempotentTopic, retentionTopic}

// retentionBytes is the retention.bytes of retentionTopic: the minimum that a partition keeps.
const retentionBytes = 30_000

type topicPartition struct {
	topic     string
	partition int32
}

// recordID identifies a record by its writer and its sequence number within the partition.
type recordID struct{ writer, sequence int }

// unknownRecord marks an offset whose record no client has observed.
var unknownRecord = recordID{-1, -1}

// recordOverhead is an upper bound on a record's size on disk apart from its value, even in a batch
// of its own.
const recordOverhead = 150

// size returns the length of the record's value.
func (i recordID) size() int {
	if i.sequence%400 == 399 {
		return 30_000
	}
	return 20 + i.sequence%300
}

// value returns the record's unique value.
func (i recordID) value() []byte {
	text := fmt.Appendf(nil, "%d %d ", i.writer, i.sequence)
	for len(text) < i.size() {
		text = append(text, byte('a'+(i.sequence+len(text))%26))
	}
	return text
}

// history is everything that clients observed. It is kept in memory, since the test process is
// never killed.
type history struct {
	t         *testing.T
	throttled atomic.Bool // slows the writers during verify, which could otherwise never catch up
	mutex     sync.Mutex
	logs      map[topicPartition]*logHistory
	*recorder

	acked, readCount int
	problems         []string
}

// logHistory is what clients observed of one partition.
type logHistory struct {
	observed []recordID // by offset, from acknowledgements and from fetches
	ackedEnd int64      // the offset after the last acknowledged one

	// The position of the last verification, from which the next one may resume.
	nextRead     int64 // the offset to read next
	startOffset  int64 // the log start offset, if retention has advanced it
	lastByWriter map[int]writerPosition
}

// writerPosition is the last record read from one writer in one partition.
type writerPosition struct {
	nextSequence int
	offset       int64
}

func newHistory(t *testing.T) *history {
	h := &history{t: t, logs: make(map[topicPartition]*logHistory), recorder: newRecorder()}
	for _, topic := range killTopics {
		for number := range int32(killPartitions) {
			h.logs[topicPartition{topic, number}] = &logHistory{lastByWriter: make(map[int]writerPosition)}
		}
	}
	return h
}

func (h *history) ackedCount() int {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	return h.acked
}

// send records that a record is about to be produced, and returns the index of its operation.
func (h *history) send(p topicPartition, of recordID) (at int) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	return h.recordSend(p, of)
}

// acknowledge records the offset that a producer received.
func (h *history) acknowledge(at int, p topicPartition, offset int64, of recordID) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.recordAck(at, offset)
	h.acked++
	l := h.logs[p]
	l.ackedEnd = max(l.ackedEnd, offset+1)
	h.observe(p, offset, of, "acknowledged")
}

// observe records which record is at an offset, which must never change.
func (h *history) observe(p topicPartition, offset int64, of recordID, how string) {
	l := h.logs[p]
	for int64(len(l.observed)) <= offset {
		l.observed = append(l.observed, unknownRecord)
	}
	if was := l.observed[offset]; was != unknownRecord && was != of {
		h.addProblem("replaced: offset %d of %+v held %+v, and is %s as %+v", offset, p, was, how, of)
	}
	l.observed[offset] = of
}

// addProblem records a violation. Only the first few are kept.
func (h *history) addProblem(format string, args ...any) {
	if len(h.problems) < 20 {
		h.problems = append(h.problems, fmt.Sprintf(format, args...))
	}
}

// verify reads the partitions, either whole or from the end of the previous call, and returns the
// violations found. Producers may keep running.
func (h *history) verify(b *broker, whole bool) []string {
	h.t.Helper()
	h.throttled.Store(true)
	defer h.throttled.Store(false)
	promised := make(map[topicPartition]int64)
	h.mutex.Lock()
	for p, l := range h.logs {
		promised[p] = l.ackedEnd
		if whole {
			l.nextRead, l.startOffset, l.lastByWriter = 0, 0, make(map[int]writerPosition)
		}
	}
	h.mutex.Unlock()
	newLogReader(h, b).run()
	h.mutex.Lock()
	defer h.mutex.Unlock()
	for p, l := range h.logs {
		if l.nextRead < promised[p] {
			h.addProblem("lost: %+v ends at offset %d, and records before %d were acknowledged", p, l.nextRead, promised[p])
		}
	}
	problems := h.problems
	h.problems = nil
	return problems
}

// checkRecord checks a fetched record against earlier observations and against its writer's
// previous record.
func (h *history) checkRecord(p topicPartition, offset int64, of recordID) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.readCount++
	h.observe(p, offset, of, "read")
	l := h.logs[p]
	last := l.lastByWriter[of.writer]
	// Sequence numbers must be consecutive, which rules out loss, duplication and reordering.
	// Non-idempotent producers are exempt, since they may duplicate a batch.
	deleted := last.offset < l.startOffset && of.sequence > last.nextSequence
	if p.topic != nonIdempotentTopic && of.sequence != last.nextSequence && !deleted {
		h.addProblem("order: offset %d of %+v holds %+v, want number %d", offset, p, of, last.nextSequence)
	}
	l.lastByWriter[of.writer] = writerPosition{of.sequence + 1, offset}
	l.nextRead = offset + 1
}

// checkComplete checks that every record the writers sent was read. All their records must have
// been acknowledged.
func (h *history) checkComplete(writers []*writer) {
	h.t.Helper()
	for _, w := range writers {
		for number, sent := range w.sent {
			if found := h.logs[topicPartition{w.topic, int32(number)}].lastByWriter[w.id].nextSequence; found != sent {
				h.t.Errorf("writer %d sent %d records to partition %d of %s, but %d are stored", w.id, sent, number, w.topic, found)
			}
		}
	}
}
