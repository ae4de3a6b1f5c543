package workload

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
)

const healthCheckID = "checkup"

// findCoordinator returns the address of the group or transaction coordinator.
func (u *HealthCheck) findCoordinator(kind int8) (address string) {
	u.measure("find a coordinator", func() protocol.Error {
		request := &protocol.FindCoordinatorRequest{KeyType: kind, CoordinatorKeys: []string{healthCheckID}}
		return u.send(u.randomBroker(), request, 6, func(m protocol.Message) protocol.Error {
			row := &m.(*protocol.FindCoordinatorResponse).Coordinators[0]
			address = client.JoinAddress(string(append([]byte(nil), row.Host...)), row.Port)
			return row.ErrorCode
		})
	})
	return address
}

// commitOffset commits an offset for an empty group and reads it back. The last round also checks
// that the offset expires on time.
func (u *HealthCheck) commitOffset() {
	at, offset := u.findCoordinator(client.GroupCoordinator), int64(u.round+1)
	u.measure("commit an offset", func() protocol.Error {
		row := protocol.NewOffsetCommitRequestPartition()
		row.CommittedOffset = offset
		return u.send(at, protocoltest.OffsetCommit(healthCheckID, u.topic, row), 8, func(m protocol.Message) protocol.Error {
			return m.(*protocol.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode
		})
	})
	committed := u.now()
	u.checkCommittedOffset(at, offset)
	if u.round < healthCheckRounds-1 || u.plan.OffsetRetention == 0 {
		return
	}
	// The group is empty, so its offset must expire after the retention time, and not before.
	u.task.Sleep(committed.Add(u.plan.OffsetRetention - expirySlack))
	u.checkCommittedOffset(at, offset)
	u.task.Sleep(committed.Add(u.plan.OffsetRetention + u.plan.OffsetRetentionCheck + expirySlack))
	u.checkCommittedOffset(at, -1)
	u.client.Hooks().Probe("offset-expired-in-time")
}

// expirySlack is the margin on either side of an offset's expiry time.
const expirySlack = 2 * time.Second

// checkCommittedOffset checks that the group's committed offset equals offset.
func (u *HealthCheck) checkCommittedOffset(at string, offset int64) {
	u.measure("fetch a committed offset", func() protocol.Error {
		return u.send(at, protocoltest.OffsetFetch(healthCheckID, u.topic, 0), 7, func(m protocol.Message) protocol.Error {
			response := m.(*protocol.OffsetFetchResponse)
			if response.ErrorCode != protocol.ErrNone {
				return response.ErrorCode
			}
			if row := &response.Topics[0].Partitions[0]; row.ErrorCode == protocol.ErrNone && row.CommittedOffset != offset {
				u.failf("committed offset: got %d, want %d", row.CommittedOffset, offset)
			}
			return response.Topics[0].Partitions[0].ErrorCode
		})
	})
}

// TransactionPartition returns the partition that the current round's transactions write to.
func (u *HealthCheck) TransactionPartition() ledger.Partition {
	return ledger.Partition{Topic: u.topic}
}

// runTransactions runs two transactions back to back.
func (u *HealthCheck) runTransactions() {
	at := u.findCoordinator(client.TransactionCoordinator)
	producer, epoch, sequence := int64(-1), int16(-1), int32(0)
	u.measure("initialize a transactional producer", func() protocol.Error {
		request := protocoltest.InitProducerID(healthCheckID, 10*time.Second)
		return u.send(at, request, 4, func(m protocol.Message) protocol.Error {
			response := m.(*protocol.InitProducerIdResponse)
			producer, epoch = response.ProducerId, response.ProducerEpoch
			return response.ErrorCode
		})
	})
	for range 2 {
		u.measure("begin a transaction", func() protocol.Error {
			request := protocoltest.AddPartitionToTxn(healthCheckID, producer, epoch, u.topic, 0)
			return u.send(at, request, 3, func(m protocol.Message) protocol.Error {
				return m.(*protocol.AddPartitionsToTxnResponse).ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode
			})
		})
		u.measure("write in a transaction", func() protocol.Error {
			b := record.NewBuilder(nil, record.TransactionalBatch, -1)
			b.SetProducer(producer, epoch, sequence)
			b.Append(u.client.Hooks().WallClock(), nil, []byte("in a transaction"))
			batch := b.Finish(0)
			request := protocoltest.Produce(u.topic, 0, batch, client.RequestTimeout)
			request.TransactionalId = protocol.String(healthCheckID)
			return u.send(u.leaders[0], request, 9, func(m protocol.Message) protocol.Error { return u.handleProduceResponse(m, 0, 1, int64(len(batch))) })
		})
		sequence++
		u.measure("commit a transaction", func() protocol.Error {
			request := &protocol.EndTxnRequest{TransactionalId: healthCheckID, ProducerId: producer, ProducerEpoch: epoch, Committed: true}
			return u.send(at, request, 3, func(m protocol.Message) protocol.Error { return m.(*protocol.EndTxnResponse).ErrorCode })
		})
		u.measure("read what was committed", u.awaitLastStableOffset)
	}
}

// awaitLastStableOffset waits until the last stable offset has passed the marker of the last
// transaction.
func (u *HealthCheck) awaitLastStableOffset() protocol.Error {
	u.endOffsets[0]++ // the marker, which is counted in the metrics as in Kafka
	u.expected.Records, u.expected.Batches, u.expected.Bytes = u.expected.Records+1, u.expected.Batches+1, u.expected.Bytes+int64(len(record.AppendMarker(nil, record.Marker{Committed: true}, 0, 0, 0)))
	for {
		request := protocoltest.ListOffsets(u.topic, 0, client.LatestTimestamp)
		request.IsolationLevel = 1
		end := int64(-1)
		u.send(u.leaders[0], request, 7, func(m protocol.Message) protocol.Error {
			found := &m.(*protocol.ListOffsetsResponse).Topics[0].Partitions[0]
			end = found.Offset
			return found.ErrorCode
		})
		if end >= u.endOffsets[0] {
			return protocol.ErrNone
		}
		u.task.Sleep(u.now().Add(5 * time.Millisecond))
	}
}
