package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
)

// txnReader reads a partition as a read_committed consumer does: it skips the batches of
// transactions that the responses list as aborted.
type txnReader struct {
	client           *Client
	state            *TxnState
	partition        ledger.Partition
	historyID        uint32 // index of the reader in the transaction history
	position         int64
	readUncommitted  bool  // read with read_uncommitted and skip nothing
	lastStableOffset int64 // from the last response, as is highWatermark
	highWatermark    int64
}

func (c *Client) newCommittedReader(s *TxnState, part ledger.Partition, from int64) *txnReader {
	return c.newTxnReader(s, part, from, false)
}

func (c *Client) newTxnReader(s *TxnState, part ledger.Partition, from int64, all bool) *txnReader {
	number := uint32(len(s.History.Readers))
	s.History.Readers = append(s.History.Readers, linearizability.CommittedReader{Partition: part.String(), From: from, Uncommitted: all})
	return &txnReader{client: c, state: s, partition: part, historyID: number, position: from, readUncommitted: all, lastStableOffset: -1}
}

// txnRecord is a record that a txnReader has read.
type txnRecord struct {
	offset int64
	value  linearizability.TransactionalValue
}

// poll fetches once and returns the visible records. ok is false if the request failed.
func (r *txnReader) poll(t *task.Task, bytesMax int32, wait time.Duration) (all []txnRecord, ok bool) {
	c := r.client
	address, id := c.Leader(t, r.partition)
	version := int16(c.randomByTime(9, streamTxn)) + 4 // version 4 is the first with isolation levels
	if c.randomByTime(2, streamTxn) == 0 {
		version = 13
	}
	request := protocoltest.Fetch(r.partition.Topic, r.partition.Index, r.position)
	if version >= 13 {
		request = protocoltest.Fetch(id, r.partition.Index, r.position)
	}
	request.MaxWaitMs, request.MinBytes = int32(wait.Milliseconds()), 1
	request.Topics[0].Partitions[0].PartitionMaxBytes = bytesMax
	if !r.readUncommitted {
		request.IsolationLevel = 1
	}
	was, sentAt := c.Leadership(r.partition, address), c.Now()
	reply, err := c.SharedConn(address, false).Send(request, version, RequestTimeout).Wait(t)
	c.Hooks().CountOperation()
	if err != nil {
		c.ForgetLeader(r.partition, address)
		return nil, false
	}
	defer reply.Release()
	response := reply.Message.(*protocol.FetchResponse)
	if response.ErrorCode == protocol.ErrNone && len(response.Responses) == 1 {
		c.checkNotLeader("fetch", r.partition, response.Responses[0].Partitions[0].ErrorCode, was, sentAt)
	}
	if response.ErrorCode != protocol.ErrNone || len(response.Responses) != 1 || response.Responses[0].Partitions[0].ErrorCode != protocol.ErrNone {
		c.ForgetLeader(r.partition, address)
		return nil, false
	}
	return r.handlePartition(address, &response.Responses[0].Partitions[0]), true
}

// handlePartition checks one partition of a fetch response and returns its visible records.
func (r *txnReader) handlePartition(address string, row *protocol.FetchPartitionData) (all []txnRecord) {
	hooks := r.client.Hooks()
	if row.LastStableOffset > row.HighWatermark {
		hooks.reportf("ReadAboveHighWatermark", "%s: last stable offset %d is above high watermark %d",
			r.partition, row.LastStableOffset, row.HighWatermark)
	}
	r.lastStableOffset, r.highWatermark = row.LastStableOffset, row.HighWatermark
	end := r.lastStableOffset
	if r.readUncommitted {
		end = r.highWatermark
	}
	r.client.checkEmptyFetch(r.partition, address, row, r.position, end)
	aborted := make(map[int64]bool)
	started := make([]bool, len(row.AbortedTransactions))
	fetchOffset := r.position
	for p := row.Records.Bytes; len(p) >= record.HeaderBytes; {
		h, err := record.ParseHeader(p)
		if err != nil || int(h.Length) > len(p) {
			break // a response may end with a partial batch
		}
		if !r.readUncommitted && h.BaseOffset >= record.Offset(r.lastStableOffset) {
			hooks.reportf("ReadAboveStableEnd", "%s: read_committed fetch returned a batch at offset %d, but the last stable offset is %d",
				r.partition, violation.Offset(h.BaseOffset), r.lastStableOffset)
		}
		for i, a := range row.AbortedTransactions {
			if !started[i] && a.FirstOffset <= int64(h.LastOffset()) {
				started[i], aborted[a.ProducerId] = true, true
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
				if offset >= fetchOffset {
					all = append(all, txnRecord{offset, decodeTxnValue(value)})
				}
			})
			if err != nil {
				hooks.reportf("CorruptBatch", "%s at offset %d: %v", r.partition, violation.Offset(h.BaseOffset), err)
			}
		}
		r.position = max(r.position, int64(h.EndOffset()))
		p = p[h.Length:]
	}
	return all
}

// atEnd reports whether the reader has reached the high watermark and no transaction is open.
func (r *txnReader) atEnd() bool {
	return r.lastStableOffset >= 0 && r.position >= r.highWatermark && r.lastStableOffset == r.highWatermark
}

// recordReads appends records to a list of reads in the transaction history.
func (r *txnReader) recordReads(to *[]linearizability.CommittedRead, all []txnRecord) {
	now := int64(r.client.Now())
	for _, one := range all {
		r.state.observeOffset(r.partition, one.offset)
		*to = append(*to, linearizability.CommittedRead{Reader: r.historyID, Offset: one.offset, Value: one.value, Return: now})
	}
}

// WatchTransactions starts a consumer that reads a partition from its start until stopAt,
// concurrently with the producers. It uses read_uncommitted if all is set, and otherwise
// read_committed.
func (c *Client) WatchTransactions(s *TxnState, part ledger.Partition, all bool, stopAt task.Instant) {
	c.Go("read "+part.String(), func(t *task.Task) {
		c.awaitTxnTopics(t, s)
		r := c.newTxnReader(s, part, 0, all)
		for c.Now() < stopAt {
			all, ok := r.poll(t, 1+int32(c.randomByTime(4096, streamTxn)), 500*time.Millisecond)
			if r.recordReads(&s.History.Reads, all); !ok || c.randomByTime(4, streamTxn) == 0 {
				c.BackOff(t)
			}
		}
	})
}

// finalReadTimeout is how long the final reader waits for acknowledged records to become visible.
const finalReadTimeout = 10 * time.Second

// ReadFinalState reads every partition to its end, at both isolation levels, and then calls done.
func (c *Client) ReadFinalState(s *TxnState, done func()) {
	c.Go("read what transactions have left", func(t *task.Task) {
		c.awaitTxnTopics(t, s)
		for _, part := range s.AllPartitions() {
			c.newTxnReader(s, part, 0, false).readAll(t, &s.History.FinalCommitted)
			c.newTxnReader(s, part, 0, true).readAll(t, &s.History.FinalUncommitted)
		}
		s.History.IsComplete = true
		done()
	})
}

// readAll reads the partition to its end.
func (r *txnReader) readAll(t *task.Task, to *[]linearizability.CommittedRead) {
	c := r.client
	for moved := c.Now(); ; {
		all, ok := r.poll(t, 1<<20, 100*time.Millisecond)
		r.recordReads(to, all)
		// A restarted leader learns its high watermark only once enough replicas are in sync.
		if now := c.Now(); len(all) > 0 || r.position < r.state.endOffsets[r.partition] && c.Hooks().UnderMinISR(r.partition, now) {
			moved = now
		} else if ok && r.atEnd() && (r.position >= r.state.endOffsets[r.partition] || now.Sub(moved) >= finalReadTimeout && r.confirmEnd(t)) {
			return
		}
		if !ok {
			c.BackOff(t)
		}
	}
}

// confirmEnd reports whether the current leader confirms that the partition ends at the reader's
// position. A fetch cannot, because the high watermark of a new or deposed leader may be stale.
func (r *txnReader) confirmEnd(t *task.Task) bool {
	c := r.client
	if address, _ := c.Leader(t, r.partition); !c.Hooks().IsLeader(r.partition, address) {
		c.ForgetLeader(r.partition, address)
		return false
	}
	end, ok := c.latestOffset(t, r.partition)
	return ok && end <= r.position
}

// latestOffset requests the partition's high watermark, which a new leader withholds until it has
// reached the start of its epoch (KIP-207).
func (c *Client) latestOffset(t *task.Task, p ledger.Partition) (end int64, ok bool) {
	address, _ := c.Leader(t, p)
	request := protocoltest.ListOffsets(p.Topic, p.Index, LatestTimestamp)
	code, ok := c.sendOnce(t, address, request, 7, func(m protocol.Message) protocol.Error {
		found := m.(*protocol.ListOffsetsResponse).Topics[0].Partitions[0]
		end = found.Offset
		return found.ErrorCode
	})
	if !ok || code != protocol.ErrNone {
		c.ForgetLeader(p, address)
		return 0, false
	}
	return end, true
}
