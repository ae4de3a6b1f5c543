package e2e

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
)

// killPartitions is how many partitions each topic has.
const killPartitions = 3

// The topics in use. What "short" holds may be deleted from its beginning: it keeps retentionBytes.
const (
	longLivedTopic     = "lasting"
	shortLivedTopic    = "fresh"
	nonIdempotentTopic = "leader"
	retentionTopic     = "short"
)

var killTopics = []string{longLivedTopic, shortLivedTopic, nonIdempotentTopic, retentionTopic}

// retentionBytes is what retention leaves of a partition at least, where the broker has retention.
const retentionBytes = 30_000

// topicPartition is one log.
type topicPartition struct {
	topic     string
	partition int32
}

// recordID is who sent a record, and as which of its records for that partition.
type recordID struct{ writer, sequence int }

// unknownRecord is what stands where nothing was told yet.
var unknownRecord = recordID{-1, -1}

// recordOverhead is more than a record costs on disk beside its value, also when it is alone in its batch.
const recordOverhead = 150

// size is the length of the record's value.
func (i recordID) size() int {
	if i.sequence%400 == 399 {
		return 30_000
	}
	return 20 + i.sequence%300
}

// value is a text of its own for every record, some of them long.
func (i recordID) value() []byte {
	text := fmt.Appendf(nil, "%d %d ", i.writer, i.sequence)
	for len(text) < i.size() {
		text = append(text, byte('a'+(i.sequence+len(text))%26))
	}
	return text
}

// history is all that clients were told. It stays in memory: this process is not the one that is killed.
type history struct {
	t         *testing.T
	throttled atomic.Bool // while a verify reads, writers go on slowly, or it would never catch up
	mutex     sync.Mutex
	logs      map[topicPartition]*logHistory
	*recorder

	acked, readCount int
	problems         []string
}

// logHistory is what is known of one log.
type logHistory struct {
	observed []recordID // by offset: as it was acknowledged, or read by a consumer
	ackedEnd int64      // the offset after the last acknowledged one

	// What was read last, from which the next reading may go on.
	nextRead     int64                  // the offset to read next
	startOffset  int64                  // where the log began when records had been deleted
	lastByWriter map[int]writerPosition // by writer
}

// writerPosition is the last record of a writer that was read from a log.
type writerPosition struct {
	nextSequence int // the number of the next one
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

// send notes that a record is about to be sent, and returns its place.
func (h *history) send(p topicPartition, of recordID) (at int) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	return h.recordSend(p, of)
}

// acknowledge notes what a producer was told.
func (h *history) acknowledge(at int, p topicPartition, offset int64, of recordID) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.recordAck(at, offset)
	h.acked++
	l := h.logs[p]
	l.ackedEnd = max(l.ackedEnd, offset+1)
	h.observe(p, offset, of, "acknowledged")
}

// observe notes which record stands at an offset; it stays the same for ever.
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

// addProblem notes what is wrong. A few of a kind are enough.
func (h *history) addProblem(format string, args ...any) {
	if len(h.problems) < 20 {
		h.problems = append(h.problems, fmt.Sprintf(format, args...))
	}
}

// verify reads the logs and compares: the whole of them, or what came since the last verify. It returns what is wrong.
// Producers may go on meanwhile.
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

// checkRecord compares one record with what was told, and with the one before of its writer.
func (h *history) checkRecord(p topicPartition, offset int64, of recordID) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.readCount++
	h.observe(p, offset, of, "read")
	l := h.logs[p]
	last := l.lastByWriter[of.writer]
	// Each next one, without a gap: none is lost, none is there twice, and none overtook another. Without idempotence a
	// batch may be there twice.
	deleted := last.offset < l.startOffset && of.sequence > last.nextSequence
	if p.topic != nonIdempotentTopic && of.sequence != last.nextSequence && !deleted {
		h.addProblem("order: offset %d of %+v holds %+v, want number %d", offset, p, of, last.nextSequence)
	}
	l.lastByWriter[of.writer] = writerPosition{of.sequence + 1, offset}
	l.nextRead = offset + 1
}

// checkComplete checks that all that these writers ever sent is there: each of them saw all its records acknowledged.
func (h *history) checkComplete(writers []*writer) {
	h.t.Helper()
	for _, w := range writers {
		for number, sent := range w.sent {
			if found := h.logs[topicPartition{w.topic, int32(number)}].lastByWriter[w.id].nextSequence; found != sent {
				h.t.Errorf("writer %d sent %d records to partition %d of %s, and %d are there", w.id, sent, number, w.topic, found)
			}
		}
	}
}
