// Package ops has the client operations that several scenario packages share. Each operation
// expects success, and reports any other response as a violation.
package ops

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// ExplicitTxnVersion is the last version of the transaction coordinator's requests in which
// producers add partitions themselves and keep their epoch.
const ExplicitTxnVersion = 3

// NewProducer initializes a producer whose transactional ID is unused, or "" for an idempotent
// producer. It uses ExplicitTxnVersion.
func NewProducer(r *scenario.Run, id string) scenario.Producer {
	request, to := protocoltest.InitProducerID("", 0), r.Any
	if id != "" {
		request = protocoltest.InitProducerID(id, 15*time.Minute)
		to = func() *scenario.Conn { return r.To(r.Coordinator(scenario.TransactionCoordinator, id)) }
	}
	response := scenario.CallWithRetry[*protocol.InitProducerIdResponse](to, request, ExplicitTxnVersion,
		protocol.ErrCoordinatorLoadInProgress, protocol.ErrCoordinatorNotAvailable, protocol.ErrNotCoordinator)
	r.Expect(response)
	return scenario.Producer{ID: response.ProducerId, Epoch: response.ProducerEpoch}
}

// InitTransactions initializes a transactional producer. If the ID is in use, it waits until the
// coordinator has aborted the open transaction.
func InitTransactions(r *scenario.Run, id string, transactionTimeout time.Duration) scenario.Producer {
	request := protocoltest.InitProducerID(id, transactionTimeout)
	response := askTxnCoordinator[*protocol.InitProducerIdResponse](r, id, request, scenario.Latest)
	return scenario.Producer{ID: response.ProducerId, Epoch: response.ProducerEpoch}
}

// AddPartition adds a partition to the producer's transaction.
func AddPartition(r *scenario.Run, id string, p scenario.Producer, topic string, index int32) {
	request := protocoltest.AddPartitionToTxn(id, p.ID, p.Epoch, topic, index)
	askTxnCoordinator[*protocol.AddPartitionsToTxnResponse](r, id, request, ExplicitTxnVersion)
}

// EndTransaction commits or aborts the producer's transaction. It does not wait for the markers.
func EndTransaction(r *scenario.Run, id string, p scenario.Producer, commits bool, version int16) *protocol.EndTxnResponse {
	request := &protocol.EndTxnRequest{TransactionalId: id, ProducerId: p.ID, ProducerEpoch: p.Epoch, Committed: commits}
	return askTxnCoordinator[*protocol.EndTxnResponse](r, id, request, version)
}

func askTxnCoordinator[T protocol.Message](r *scenario.Run, id string, request protocol.Message, version int16) T {
	response := scenario.CallCoordinator[T](r, scenario.TransactionCoordinator, id, request, version)
	r.Expect(response)
	return response
}

// DeleteRecords deletes a partition's records below an offset.
func DeleteRecords(r *scenario.Run, topic string, index int32, below int64) {
	request := protocoltest.DeleteRecords(topic, index, below, 10*time.Second)
	r.Expect(scenario.Call[*protocol.DeleteRecordsResponse](r.To(r.Leader(topic, index)), request, scenario.Latest))
}

// ActiveProducers returns the producers that a partition's leader knows.
func ActiveProducers(r *scenario.Run, topic string, index int32) []protocol.ProducerState {
	request := &protocol.DescribeProducersRequest{
		Topics: []protocol.DescribeProducersTopicRequest{{Name: topic, PartitionIndexes: []int32{index}}},
	}
	response := scenario.Call[*protocol.DescribeProducersResponse](r.To(r.Leader(topic, index)), request, 0)
	r.Expect(response)
	return response.Topics[0].Partitions[0].ActiveProducers
}
