package workload

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
)

// produceRequest returns a request that writes count records to partition p, and the size of its
// batch.
func (u *HealthCheck) produceRequest(p int32, count int) (*protocol.ProduceRequest, int64) {
	b := record.NewBuilder(nil, 0, -1)
	for i := range count {
		b.Append(u.client.Hooks().WallClock(), nil, fmt.Appendf(nil, "%d.%d", p, u.endOffsets[p]+int64(i)))
	}
	batch := b.Finish(0)
	return protocoltest.Produce(u.topic, p, batch, client.RequestTimeout), int64(len(batch))
}

// produce writes count records to partition p.
func (u *HealthCheck) produce(p int32, count int) protocol.Error {
	request, bytes := u.produceRequest(p, count)
	return u.send(u.leaders[p], request, 9, func(m protocol.Message) protocol.Error { return u.handleProduceResponse(m, p, count, bytes) })
}

func (u *HealthCheck) handleProduceResponse(m protocol.Message, p int32, count int, bytes int64) protocol.Error {
	row := &m.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]
	if row.ErrorCode == protocol.ErrNone {
		if row.BaseOffset != u.endOffsets[p] {
			u.failf("partition %d: got base offset %d, want %d", p, row.BaseOffset, u.endOffsets[p])
		}
		u.endOffsets[p] += int64(count)
		u.expected.Records, u.expected.Batches, u.expected.Bytes = u.expected.Records+int64(count), u.expected.Batches+1, u.expected.Bytes+bytes
	}
	return row.ErrorCode
}

// sessionReader reads several partitions in one fetch session.
type sessionReader struct {
	*HealthCheck
	conn       *client.Conn
	sessionID  int32
	epoch      int32
	partitions []int32 // the partitions that this broker leads
	positions  []int64 // indexed by partition
}

// fetchInSessions reads all partitions, with one fetch session for each leader.
func (u *HealthCheck) fetchInSessions() {
	next := make([]int64, healthCheckPartitions)
	for p, address := range u.leaders {
		if slices.Index(u.leaders, address) < p {
			continue // this leader was handled with an earlier partition
		}
		r := &sessionReader{HealthCheck: u, conn: u.client.NewConn(address, "sim-checkup"), positions: next}
		for q := range u.leaders {
			if u.leaders[q] == address {
				r.partitions = append(r.partitions, int32(q))
			}
		}
		u.measure("read", r.readAll)
		u.measure("long-poll for a record", r.unlessEvicted(r.awaitNewRecord))
		u.measure("forget a partition", r.unlessEvicted(r.forgetPartition))
		r.conn.Close()
	}
}

// fetch sends one fetch that adds or updates the partitions in named and removes those in
// forgotten.
func (r *sessionReader) fetch(wait time.Duration, named, forgotten []int32) *task.Pending[*wire.Reply] {
	request := protocol.NewFetchRequest()
	request.MaxWaitMs, request.MinBytes, request.MaxBytes = int32(wait.Milliseconds()), 1, 1<<20
	request.SessionId, request.SessionEpoch = r.sessionID, r.epoch
	topic := protocol.FetchTopic{TopicId: r.HealthCheck.topicID}
	for _, p := range named {
		topic.Partitions = append(topic.Partitions, protocoltest.FetchPartition(p, r.positions[p], 1<<20))
	}
	if len(named) > 0 {
		request.Topics = []protocol.FetchTopic{topic}
	}
	if len(forgotten) > 0 {
		request.ForgottenTopicsData = []protocol.FetchForgottenTopic{{TopicId: r.HealthCheck.topicID, Partitions: forgotten}}
	}
	return r.conn.Send(request, 13, wait+client.RequestTimeout)
}

// checkResponse waits for a fetch response and checks that it has exactly the partitions in of,
// each up to its end.
func (r *sessionReader) checkResponse(pending *task.Pending[*wire.Reply], of []int32) protocol.Error {
	reply, err := pending.Wait(r.task)
	r.client.Hooks().CountOperation()
	if err != nil {
		r.epoch = 0
		return protocol.ErrNetworkException
	}
	defer reply.Release()
	response := reply.Message.(*protocol.FetchResponse)
	if response.ErrorCode != protocol.ErrNone {
		r.epoch = 0
		return response.ErrorCode
	}
	// The broker has counted every partition, including those after one that causes a retry.
	for _, topic := range response.Responses {
		for i := range topic.Partitions {
			r.expected.Fetched += int64(len(topic.Partitions[i].Records.Bytes))
		}
	}
	var got []int32
	for _, topic := range response.Responses {
		for i := range topic.Partitions {
			row := &topic.Partitions[i]
			if row.ErrorCode != protocol.ErrNone {
				r.epoch = 0
				return row.ErrorCode
			}
			got = append(got, row.PartitionIndex)
			err := ledger.ReadBatches(row.Records.Bytes, func(offset int64, _ []byte) {
				if offset == r.positions[row.PartitionIndex] {
					r.positions[row.PartitionIndex]++
				}
			})
			// the broker must read the rest from disk
			if err == nil && r.positions[row.PartitionIndex] < r.endOffsets[row.PartitionIndex] {
				r.epoch = 0
				return protocol.ErrOffsetNotAvailable
			}
			if err != nil || r.positions[row.PartitionIndex] != r.endOffsets[row.PartitionIndex] {
				r.failf("partition %d: read up to offset %d, want %d (error: %v)",
					row.PartitionIndex, r.positions[row.PartitionIndex], r.endOffsets[row.PartitionIndex], err)
			}
		}
	}
	if len(got) == 0 && r.epoch > 0 && r.isSessionEvicted() {
		return protocol.ErrFetchSessionIdNotFound
	}
	slices.Sort(got)
	if !slices.Equal(got, of) {
		r.failf("partitions in an incremental fetch response: got %v, want %v", got, of)
	}
	if r.sessionID = response.SessionId; r.sessionID != 0 {
		r.epoch++
	}
	return protocol.ErrNone
}

func (r *sessionReader) readAll() protocol.Error {
	r.sessionID, r.epoch = 0, 0
	return r.checkResponse(r.fetch(time.Second, r.partitions, nil), r.partitions)
}

// awaitNewRecord checks that a waiting fetch returns a record that is produced meanwhile.
func (r *sessionReader) awaitNewRecord() protocol.Error {
	if r.sessionID == 0 { // the broker's session cache is full
		return protocol.ErrNone
	}
	if code := r.reopenIfLost(); code != protocol.ErrNone {
		return code
	}
	last := r.partitions[len(r.partitions)-1]
	pending := r.fetch(3*time.Second, r.partitions, nil) // this updates the fetch offsets
	if code := r.produce(last, 1); code != protocol.ErrNone {
		r.epoch = 0
		return code
	}
	return r.checkResponse(pending, []int32{last})
}

// unlessEvicted gives up the session if it is evicted from a small cache during the step. A retry
// would evict a follower's session, whose replacement would evict this one again (KIP-227).
func (r *sessionReader) unlessEvicted(step func() protocol.Error) func() protocol.Error {
	return func() protocol.Error {
		code := step()
		if code == protocol.ErrFetchSessionIdNotFound && r.client.Hooks().BrokerConfig("max.incremental.fetch.session.cache.slots") != "" {
			r.sessionID = 0
			return protocol.ErrNone
		}
		return code
	}
}

// reopenIfLost opens a new session if the previous one was lost.
func (r *sessionReader) reopenIfLost() protocol.Error {
	if r.epoch > 0 {
		return protocol.ErrNone
	}
	return r.readAll()
}

// forgetPartition removes a partition from the session and checks that its new records are no
// longer returned.
func (r *sessionReader) forgetPartition() protocol.Error {
	if r.sessionID == 0 || len(r.partitions) < 2 {
		return protocol.ErrNone
	}
	if code := r.reopenIfLost(); code != protocol.ErrNone {
		return code
	}
	first, last := r.partitions[0], r.partitions[len(r.partitions)-1]
	for _, p := range []int32{last, first} {
		if code := r.produce(p, 1); code != protocol.ErrNone {
			return code
		}
	}
	return r.checkResponse(r.fetch(time.Second, nil, []int32{last}), []int32{first})
}

// isSessionEvicted reports whether the broker has evicted the fetch session, which completes a
// waiting fetch without records. A follower's session may replace a consumer's (KIP-227).
func (r *sessionReader) isSessionEvicted() bool {
	r.epoch++
	reply, err := r.fetch(0, nil, nil).Wait(r.task)
	r.epoch = 0
	if err != nil {
		return false
	}
	defer reply.Release()
	return reply.Message.(*protocol.FetchResponse).ErrorCode == protocol.ErrFetchSessionIdNotFound
}
