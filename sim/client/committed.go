package client

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/ledger"
)

// committedReader reads a partition as consumers of committed records do: it leaves out what answers list as aborted.
type committedReader struct {
	client   *Client
	shared   *Transacting
	part     ledger.Partition
	number   uint32 // in the history
	position int64
	all      bool  // it is a consumer of uncommitted records, and leaves out nothing
	stable   int64 // the last stable offset, and the high watermark, as they were told last
	high     int64
}

func (c *Client) readCommitted(s *Transacting, part ledger.Partition, from int64) *committedReader {
	return c.readTransactions(s, part, from, false)
}

func (c *Client) readTransactions(s *Transacting, part ledger.Partition, from int64, all bool) *committedReader {
	number := uint32(len(s.History.Readers))
	s.History.Readers = append(s.History.Readers, linearizability.CommittedReader{Partition: part.String(), From: from, Uncommitted: all})
	return &committedReader{client: c, shared: s, part: part, number: number, position: from, all: all, stable: -1}
}

// committedRecord is a record that a consumer of committed records was given.
type committedRecord struct {
	offset int64
	value  linearizability.TransactionalValue
}

// poll asks once for what follows, and returns it. ok is false if there was no good answer.
func (r *committedReader) poll(t *task.Task, bytesMax int32, wait time.Duration) (all []committedRecord, ok bool) {
	c := r.client
	address, id := c.leader(t, r.part)
	version := int16(c.below(9, streamTransactor)) + 4 // the first that knows of transactions
	if c.below(2, streamTransactor) == 0 {
		version = 13
	}
	request := protocol.NewFetchRequest()
	request.ReplicaId, request.MaxWaitMs, request.MinBytes, request.MaxBytes, request.IsolationLevel = -1, int32(wait.Milliseconds()), 1, 1<<20, 1
	row := protocol.NewFetchPartition()
	row.Partition, row.FetchOffset, row.PartitionMaxBytes = r.part.Index, r.position, bytesMax
	row.CurrentLeaderEpoch, row.LastFetchedEpoch, row.LogStartOffset = -1, -1, -1
	topic := protocol.FetchTopic{Partitions: []protocol.FetchPartition{row}}
	if version >= 13 {
		topic.TopicId = id
	} else {
		topic.Topic = r.part.Topic
	}
	if r.all {
		request.IsolationLevel = 0
	}
	request.Topics = []protocol.FetchTopic{topic}
	was, asked := c.tenure(r.part, address), c.env.Loop.Now()
	reply, err := c.peer(address, false).Ask(request, version, requestTimeout).Wait(t)
	c.options.Hooks.Operation()
	if err != nil {
		c.forget(r.part, address)
		return nil, false
	}
	defer reply.Release()
	answer := reply.Message.(*protocol.FetchResponse)
	if answer.ErrorCode == protocol.ErrNone && len(answer.Responses) == 1 {
		c.judgeNotLeader("fetch", r.part, answer.Responses[0].Partitions[0].ErrorCode, was, asked)
	}
	if answer.ErrorCode != protocol.ErrNone || len(answer.Responses) != 1 || answer.Responses[0].Partitions[0].ErrorCode != protocol.ErrNone {
		c.forget(r.part, address)
		return nil, false
	}
	return r.take(&answer.Responses[0].Partitions[0]), true
}

// take reads the records of an answer.
func (r *committedReader) take(row *protocol.FetchPartitionData) (all []committedRecord) {
	hooks := &r.client.options.Hooks
	if row.LastStableOffset > row.HighWatermark {
		hooks.Violate("ReadAboveHighWatermark", fmt.Sprintf("%s: last stable offset %d, high watermark %d", r.part, row.LastStableOffset, row.HighWatermark))
	}
	r.stable, r.high = row.LastStableOffset, row.HighWatermark
	end := r.stable
	if r.all {
		end = r.high
	}
	r.client.judgeWithheld("fetch of "+r.part.String(), row, r.position, end)
	aborted := make(map[int64]bool)
	begun := make([]bool, len(row.AbortedTransactions))
	for p := row.Records.Bytes; len(p) >= record.HeaderBytes; {
		h, err := record.ParseHeader(p)
		if err != nil || int(h.Length) > len(p) {
			break // an answer may end within a batch
		}
		if !r.all && h.BaseOffset >= record.Offset(r.stable) {
			hooks.Violate("ReadAboveStableEnd", fmt.Sprintf("%s: a batch at %d, and the last stable offset is %d", r.part, h.BaseOffset, r.stable))
		}
		for i, a := range row.AbortedTransactions {
			if !begun[i] && a.FirstOffset <= int64(h.LastOffset()) {
				begun[i], aborted[a.ProducerId] = true, true
			}
		}
		switch {
		case h.Attributes.IsMarker():
			if m, err := record.ParseMarker(p[:h.Length], &h); err == nil && !m.Committed {
				delete(aborted, h.ProducerID)
			}
		case h.Attributes.IsTransactional() && aborted[h.ProducerID], h.Attributes.IsControl():
		default:
			err := ledger.ReadBatches(p[:h.Length], func(offset int64, value []byte) {
				if offset >= r.position {
					all = append(all, committedRecord{offset, parseValue(value)})
				}
			})
			if err != nil {
				hooks.Violate("CorruptBatch", fmt.Sprintf("%s at %d: %v", r.part, h.BaseOffset, err))
			}
		}
		r.position = max(r.position, int64(h.EndOffset()))
		p = p[h.Length:]
	}
	return all
}

// atEnd says whether everything was read that is there, and no transaction is open.
func (r *committedReader) atEnd() bool {
	return r.stable >= 0 && r.position >= r.high && r.stable == r.high
}

// note adds what was read to a history.
func (r *committedReader) note(to *[]linearizability.CommittedRead, all []committedRecord) {
	now := int64(r.client.env.Loop.Now())
	for _, one := range all {
		r.shared.stands(r.part, one.offset)
		*to = append(*to, linearizability.CommittedRead{Reader: r.number, Offset: one.offset, Value: one.value, Return: now})
	}
}

// WatchTransactions has a consumer read a partition from its start while others write, until then: committed records, or all.
func (c *Client) WatchTransactions(s *Transacting, part ledger.Partition, all bool, stopAt task.Instant) {
	c.env.Loop.Go("read "+part.String(), func(t *task.Task) {
		c.awaitTopics(t, s)
		r := c.readTransactions(s, part, 0, all)
		for c.env.Loop.Now() < stopAt {
			all, ok := r.poll(t, 1+int32(c.below(4096, streamTransactor)), 500*time.Millisecond)
			if r.note(&s.History.Reads, all); !ok || c.below(4, streamTransactor) == 0 {
				c.backOff(t)
			}
		}
	})
}

// endsPatience is how long the last reader of a partition waits for records that were acknowledged, and that nobody sees.
const endsPatience = 10 * time.Second

// ReadLeft reads all that is there, of all partitions, as consumers of committed records do and as others do, and calls done.
func (c *Client) ReadLeft(s *Transacting, done func()) {
	c.env.Loop.Go("read what transactions have left", func(t *task.Task) {
		c.awaitTopics(t, s)
		for _, part := range s.Parts() {
			c.readTransactions(s, part, 0, false).readAll(t, &s.History.Left)
			c.readTransactions(s, part, 0, true).readAll(t, &s.History.Written)
		}
		s.History.IsRead = true
		done()
	})
}

// readAll reads the partition to its end.
func (r *committedReader) readAll(t *task.Task, to *[]linearizability.CommittedRead) {
	c := r.client
	for moved := c.env.Loop.Now(); ; {
		all, ok := r.poll(t, 1<<20, 100*time.Millisecond)
		r.note(to, all)
		// A leader that has started anew learns its high watermark only when enough replicas are in sync.
		if now := c.env.Loop.Now(); len(all) > 0 || r.position < r.shared.ends[r.part] && c.options.Hooks.TooFew(r.part, now) {
			moved = now
		} else if ok && r.atEnd() && (r.position >= r.shared.ends[r.part] || now.Sub(moved) >= endsPatience) {
			return
		}
		if !ok {
			c.backOff(t)
		}
	}
}
