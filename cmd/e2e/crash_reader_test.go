//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/linearizability"
)

// logReader reads every partition, from where the previous reader stopped to the end offset at its
// own start.
type logReader struct {
	*history
	client      *kgo.Client
	pendingEnds map[topicPartition]int64 // end offsets not yet reached
	skippedTo   map[topicPartition]int64 // the first offset after a gap
}

func newLogReader(h *history, b *broker) *logReader {
	return &logReader{
		history: h, pendingEnds: make(map[topicPartition]int64), skippedTo: make(map[topicPartition]int64),
		client: newClient(h.t, b, kgo.AlwaysRetryEOF(), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())),
	}
}

// run reads all partitions concurrently, since their data is interleaved on disk.
func (r *logReader) run() {
	r.t.Helper()
	defer r.client.Close()
	starts := r.listOffsets(linearizability.Earliest, (*kadm.Client).ListStartOffsets)
	r.assign(starts, r.listOffsets(linearizability.Latest, (*kadm.Client).ListEndOffsets))
	for len(r.pendingEnds) > 0 {
		r.poll()
	}
	// retention may have advanced meanwhile
	r.checkStartOffsets(r.listOffsets(linearizability.Earliest, (*kadm.Client).ListStartOffsets))
}

// listOffsets returns the start or end offset of every partition, and records the result in the
// history.
func (r *logReader) listOffsets(kind linearizability.Kind, list func(*kadm.Client, context.Context, ...string) (kadm.ListedOffsets, error)) map[topicPartition]int64 {
	r.t.Helper()
	found := make(map[topicPartition]int64)
	call := r.now()
	all, err := list(kadm.NewClient(r.client), testContext(r.t), killTopics...)
	for p := range r.logs {
		one, ok := all.Lookup(p.topic, p.partition)
		if err != nil || !ok || one.Err != nil {
			r.t.Fatalf("an offset of %+v: %+v, %v", p, one, err)
		}
		found[p] = one.Offset
		r.mutex.Lock()
		r.recordListOffsets(kind, call, p, one)
		r.mutex.Unlock()
	}
	return found
}

// assign starts consuming the partitions that have new records.
func (r *logReader) assign(starts, ends map[topicPartition]int64) {
	from := make(map[string]map[int32]kgo.Offset)
	for _, topic := range killTopics {
		from[topic] = make(map[int32]kgo.Offset)
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for p, l := range r.logs {
		if l.nextRead < starts[p] {
			l.nextRead, l.startOffset = starts[p], starts[p]
		}
		if l.nextRead < ends[p] {
			r.pendingEnds[p] = ends[p]
			from[p.topic][p.partition] = kgo.NewOffset().At(l.nextRead)
			r.recordSeek(p, l.nextRead)
		} else if l.nextRead > ends[p] {
			r.addProblem("lost: %+v was read up to offset %d, and ends at %d", p, l.nextRead, ends[p])
			l.nextRead = ends[p]
		}
	}
	r.client.AddConsumePartitions(from)
}

func (r *logReader) poll() {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	polling := r.history.beginPoll()
	fetches := r.client.PollFetches(ctx)
	for _, failed := range fetches.Errors() {
		if failed.Topic != retentionTopic || !errors.Is(failed.Err, kerr.OffsetOutOfRange) {
			r.t.Fatalf("fetch: %+v", failed)
		}
	}
	for _, record := range fetches.Records() {
		p := topicPartition{record.Topic, record.Partition}
		if l := r.logs[p]; record.Offset != l.nextRead {
			if p.topic != retentionTopic || record.Offset < l.nextRead {
				r.t.Fatalf("%+v: offset %d follows %d", p, record.Offset, l.nextRead-1)
			}
			l.startOffset, r.skippedTo[p] = record.Offset, record.Offset
			r.recordSeek(p, record.Offset)
		}
		of := parseRecordID(r.t, record)
		polling.addRecord(p, record, of)
		r.checkRecord(p, record.Offset, of)
		if end, ok := r.pendingEnds[p]; ok && r.logs[p].nextRead >= end {
			delete(r.pendingEnds, p)
		}
	}
}

// checkStartOffsets checks that retention deleted no more than it may.
func (r *logReader) checkStartOffsets(starts map[topicPartition]int64) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for p, start := range starts {
		l := r.logs[p]
		if start > 0 && p.topic != retentionTopic {
			r.addProblem("deleted: %+v begins at offset %d, but has no retention", p, start)
		}
		if r.skippedTo[p] > start {
			r.addProblem("skipped: %+v begins at offset %d, and the first record is at %d", p, start, r.skippedTo[p])
		}
		kept := 0
		for offset := start; offset < l.nextRead; offset++ {
			kept += l.observed[offset].size() + recordOverhead
		}
		if start > 0 && kept < retentionBytes {
			r.addProblem("deleted: %+v begins at offset %d, and to its end at %d it has %d bytes at most, less than %d", p, start, l.nextRead, kept, retentionBytes)
		}
	}
}

// parseRecordID parses a record's value, and checks that it is intact.
func parseRecordID(t *testing.T, r *kgo.Record) (of recordID) {
	t.Helper()
	if _, err := fmt.Sscanf(string(r.Value[:min(len(r.Value), 40)]), "%d %d", &of.writer, &of.sequence); err != nil || !bytes.Equal(r.Value, of.value()) {
		t.Fatalf("no writer sent %q, at offset %d of partition %d of %s: %v", r.Value, r.Offset, r.Partition, r.Topic, err)
	}
	return of
}
