package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/linearizability"
)

const fetchBytes = 256 << 10

// cursor is a position in a partition. Readers send their own Fetch requests, because a client
// library would hide a truncation by resetting its position.
type cursor struct {
	*partition
	offset        int64
	isUncommitted bool
	maxBytes      int32 // 0 means fetchBytes

	lastStable, highWatermark int64 // in the last response
}

var decompressor = kgo.DefaultDecompressor()

// fetch sends one request to the leader, and advances the cursor.
func (r *Recorder) fetch(ctx context.Context, c *cursor) ([]*kgo.Record, error) {
	return r.fetchFrom(ctx, c, r.stateOf(c.partition))
}

// fetchFrom is fetch with the leader and the leader epoch of the state.
func (r *Recorder) fetchFrom(ctx context.Context, c *cursor, state partitionState) ([]*kgo.Record, error) {
	if state.Leader < 0 {
		return nil, kerr.LeaderNotAvailable
	}
	wanted := kmsg.NewFetchRequestTopicPartition()
	wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes = c.index, c.offset, cmp.Or(c.maxBytes, fetchBytes)
	wanted.CurrentLeaderEpoch = state.LeaderEpoch
	request := kmsg.NewPtrFetchRequest()
	request.Topics = []kmsg.FetchRequestTopic{
		{Topic: c.topic, TopicID: state.topicID, Partitions: []kmsg.FetchRequestTopicPartition{wanted}},
	}
	options := kgo.ProcessFetchPartitionOpts{Offset: c.offset, Topic: c.topic, Partition: c.index}
	if !c.isUncommitted {
		request.IsolationLevel, options.IsolationLevel = committedLevel, kgo.ReadCommitted()
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := request.RequestWith(ctx, r.admin.Broker(int(state.Leader)))
	if err != nil {
		return nil, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return nil, cmp.Or(kerr.ErrorForCode(response.ErrorCode), errors.New("the Fetch response lacks the partition"))
	}
	received := &response.Topics[0].Partitions[0]
	if err := kerr.ErrorForCode(received.ErrorCode); err != nil {
		return nil, err
	}
	c.lastStable, c.highWatermark = received.LastStableOffset, received.HighWatermark
	fetched, next := kgo.ProcessFetchPartition(options, received, decompressor, nil)
	if fetched.Err != nil {
		r.noteInvalidBatch(c, state.Leader, received.RecordBatches, fetched.Err)
		return nil, fetched.Err
	}
	c.offset = next
	return r.screen(c.partition, fetched.Records), nil
}

// noteInvalidBatch blames the broker only for a wrong CRC, or for batches that overlap or are out of
// order. Any other error may be the client's.
func (r *Recorder) noteInvalidBatch(c *cursor, broker int32, raw []byte, err error) {
	if batches := splitBatches(raw); !slices.ContainsFunc(batches, hasWrongCRC) && hasAscendingOffsets(batches) {
		r.addDoubt("broker %d has served an invalid batch of %s: %v", broker, c.name, err)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addViolation(corruptBatch, c.name, "the response of broker %d to a fetch at offset %d: %v", broker, c.offset, err)
}

// readUntil passes the records before the end offset to visit. It fails if the cursor stalls.
func (r *Recorder) readUntil(ctx context.Context, c *cursor, end int64, visit func([]*kgo.Record)) error {
	for c.offset < end {
		err := r.retry(ctx, func(ctx context.Context) error { return r.readOnce(ctx, c, end, visit) })
		if err != nil {
			return fmt.Errorf("reading %s at offset %d of %d: %w", c.name, c.offset, end, err)
		}
	}
	return nil
}

// readOnce is one step of readUntil. It fails unless the cursor advances.
func (r *Recorder) readOnce(ctx context.Context, c *cursor, end int64, visit func([]*kgo.Record)) error {
	from := c.offset
	records, err := r.fetch(ctx, c)
	if errors.Is(err, kerr.OffsetOutOfRange) {
		r.skipDeleted(ctx, c)
	}
	if c.offset == from {
		return cmp.Or(err, c.explainEmptyFetch())
	}
	visit(slices.DeleteFunc(records, func(record *kgo.Record) bool { return record.Offset >= end }))
	return nil
}

func (c *cursor) explainEmptyFetch() error {
	cause := "the leader returns no records"
	if !c.isUncommitted && c.lastStable <= c.offset && c.offset < c.highWatermark {
		cause = "a transaction is hanging"
	}
	return fmt.Errorf("%s: the last stable offset is %d, and the high watermark is %d", cause, c.lastStable, c.highWatermark)
}

// skipDeleted advances the cursor to the log start offset. Unless the partition's retention allows
// the deletion, the checkers report the records before it.
func (r *Recorder) skipDeleted(ctx context.Context, c *cursor) {
	starts, _ := kadm.NewClient(r.admin).ListStartOffsets(ctx, c.topic)
	start, ok := starts.Lookup(c.topic, c.index)
	if !ok || start.Err != nil || start.Offset <= c.offset {
		return
	}
	c.offset = start.Offset
	if c.mayExpire {
		r.update(func(*linearizability.History, int64) { r.recording.HasExpired = true })
	}
	if c.workload == Producers {
		client := r.addClient(linearizability.Consumer)
		r.update(func(h *linearizability.History, now int64) {
			query := newPoll(client, c.index, start.Offset, now)
			query.Kind = linearizability.Earliest
			h.Add(query)
		})
	}
}

// startReaders follows the end of each partition that is not compacted.
func (r *Recorder) startReaders(ctx context.Context) {
	for _, p := range slices.Concat(r.plain, r.transacted) {
		c := cursor{partition: p}
		reader := r.newReader(c, false)
		r.load.Go(func() {
			for r.pause(pollInterval) {
				records, _ := r.fetch(ctx, &c) // the final read reports an error that lasts
				reader.record(records)
			}
		})
	}
}

// reader is a consumer of one partition in the history.
type reader struct {
	recorder *Recorder
	cursor          // the offset follows the last record that was recorded
	id       uint32 // of a client for the producers' topic, and otherwise of a CommittedReader
	isFinal  bool
}

func (r *Recorder) newReader(c cursor, isFinal bool) *reader {
	added := &reader{recorder: r, cursor: c, isFinal: isFinal}
	if c.workload == Producers {
		added.id = r.addClient(linearizability.Consumer)
		return added
	}
	r.update(func(h *linearizability.History, _ int64) {
		t := h.Transactions
		added.id = uint32(len(t.Readers))
		t.Readers = append(t.Readers, linearizability.CommittedReader{Partition: c.name, From: c.offset, Uncommitted: c.isUncommitted})
	})
	return added
}

func (r *reader) record(records []*kgo.Record) {
	r.recorder.update(func(h *linearizability.History, now int64) {
		if r.workload == Producers {
			r.offset = r.recorder.addPolls(h, r.id, r.offset, records)
			return
		}
		reads := &h.Transactions.Reads
		switch {
		case r.isFinal && r.isUncommitted:
			reads = &h.Transactions.FinalUncommitted
		case r.isFinal:
			reads = &h.Transactions.FinalCommitted
		}
		for _, record := range records {
			if id := idOf(record); !isRegister(record) {
				value := linearizability.TransactionalValue{Transaction: id.owner, Write: id.number}
				*reads = append(*reads, linearizability.CommittedRead{Reader: r.id, Offset: record.Offset, Value: value, Return: now})
			}
		}
	})
}

// maxPollRecords keeps the lines that prove a violation short.
const maxPollRecords = 8

// addPolls adds the records of one partition, and returns the offset after them. A poll may be
// stale, so only its return time matters.
func (r *Recorder) addPolls(h *linearizability.History, client uint32, from int64, records []*kgo.Record) int64 {
	for chunk := range slices.Chunk(records, maxPollRecords) {
		poll := newPoll(client, chunk[0].Partition, from, r.now())
		for _, record := range chunk {
			id := idOf(record)
			poll.Runs = append(poll.Runs, linearizability.Run{
				Offset: record.Offset, First: linearizability.MakeValue(id.owner, id.number), Count: 1,
				Epoch: max(record.LeaderEpoch, linearizability.NoEpoch),
			})
			from = record.Offset + 1
		}
		h.Add(poll)
	}
	return from
}

func newPoll(client uint32, partition int32, from, now int64) linearizability.Operation {
	return linearizability.Operation{
		Kind: linearizability.Poll, Client: client, Partition: uint32(partition), Epoch: linearizability.NoEpoch,
		Offset: from, Call: now, Return: now,
	}
}
