package api

import (
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// describeProducers returns a replica's producer state (KIP-664). Followers respond too, because
// tools query each replica.
//
// Key 61, version 0 (flexible).
//
//   - Producers are omitted once their records are deleted or they have been idle for
//     producer.id.expiration.ms.
//   - A partition that is listed twice gets INVALID_REQUEST the second time, to bound the size of
//     the response.
func (h *Handlers) describeProducers(r *wire.Request, m *protocol.DescribeProducersRequest) {
	response := protocol.NewDescribeProducersResponse()
	seen := make(partitionSet)
	for i := range m.Topics {
		topic := protocol.DescribeProducersTopic{Name: m.Topics[i].Name}
		for _, index := range m.Topics[i].PartitionIndexes {
			topic.Partitions = append(topic.Partitions, h.describePartitionProducers(r, topic.Name, index, seen))
		}
		response.Topics = append(response.Topics, topic)
	}
	r.Respond(response, nil)
}

func (h *Handlers) describePartitionProducers(r *wire.Request, topic string, index int32, seen partitionSet) protocol.DescribeProducersPartition {
	row := protocol.NewDescribeProducersPartition()
	row.PartitionIndex = index
	if err := seen.add(topic, index); err != nil {
		row.ErrorCode, row.ErrorMessage = errorCode(err)
		return row
	}
	p, err := h.findReplica(r, OperationRead, topic, protocol.UUID{}, index)
	if err != nil {
		row.ErrorCode, row.ErrorMessage = errorCode(err)
		return row
	}
	for producer := range p.Log.ActiveProducers {
		state := protocol.NewProducerState()
		state.ProducerId, state.ProducerEpoch = producer.ID, int32(producer.Epoch)
		state.LastSequence, state.LastTimestamp = producer.LastSequence, producer.LastTimestamp
		state.CoordinatorEpoch, state.CurrentTxnStartOffset = producer.Coordinator, int64(producer.OpenSince)
		row.ActiveProducers = append(row.ActiveProducers, state)
	}
	return row
}

func rejectDescribeProducers(m *protocol.DescribeProducersRequest, err error) *protocol.DescribeProducersResponse {
	code, text := errorCode(err)
	return &protocol.DescribeProducersResponse{Topics: mapSlice(m.Topics, func(t *protocol.DescribeProducersTopicRequest) protocol.DescribeProducersTopic {
		return protocol.DescribeProducersTopic{Name: t.Name, Partitions: mapSlice(t.PartitionIndexes, func(p *int32) protocol.DescribeProducersPartition {
			return protocol.DescribeProducersPartition{PartitionIndex: *p, ErrorCode: code, ErrorMessage: text}
		})}
	})}
}

func describeProducersResources(m *protocol.DescribeProducersRequest, name resourceVisitor) {
	for _, t := range m.Topics {
		name.partitions(t.Name, protocol.UUID{}, t.PartitionIndexes)
	}
}
