package api

import (
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// describeLogDirs tells what the log directory holds, and how much of it.
//
// Key 35, versions 1–5 (flexible from 2).
//
//   - Null topics ask for all replicas here. Of others, those that are not here are left out.
//   - A replica's size is that of its records. How far it lags is the distance from the high watermark it knows to its end.
//   - An offline directory is KAFKA_STORAGE_ERROR, and has no topics.
//   - The size of the disk is not known here: -1, as Kafka's own answer where it cannot tell.
func (h *Handlers) describeLogDirs(t *task.Task, r *wire.Request, m *protocol.DescribeLogDirsRequest) {
	response := protocol.NewDescribeLogDirsResponse()
	directory := h.replicas.Directory()
	row := protocol.NewDescribeLogDirsResult()
	row.LogDir = directory.Path()
	if directory.Failure() != nil {
		row.ErrorCode = protocol.ErrKafkaStorageError
	} else {
		requested := make(partitionSet)
		for i := range m.Topics {
			for _, index := range m.Topics[i].Partitions {
				requested[topicPartition{m.Topics[i].Topic, index}] = true
			}
		}
		topicIndex := make(map[string]int) // of topics, in the answer
		for p := h.replicas.Next(0); p != nil; {
			if m.Topics == nil || requested[topicPartition{p.Topic, p.ID}] {
				addLogDirPartition(&row, topicIndex, p)
			}
			number := p.Log.Number
			h.slicer.charge(t, 1)
			p = h.replicas.Next(number)
		}
	}
	response.Results = []protocol.DescribeLogDirsResult{row}
	r.Respond(response, nil)
}

// addLogDirPartition adds a replica's log, under its topic.
func addLogDirPartition(row *protocol.DescribeLogDirsResult, topicIndex map[string]int, p *replica.Partition) {
	i, ok := topicIndex[p.Topic]
	if !ok {
		i = len(row.Topics)
		topicIndex[p.Topic] = i
		row.Topics = append(row.Topics, protocol.DescribeLogDirsTopic{Name: p.Topic})
	}
	row.Topics[i].Partitions = append(row.Topics[i].Partitions, protocol.DescribeLogDirsPartition{
		PartitionIndex: p.ID, PartitionSize: p.Log.Bytes(), OffsetLag: max(int64(p.HighWatermark()-p.Log.End()), 0),
	})
}

func describeLogDirsResources(m *protocol.DescribeLogDirsRequest, name resourceVisitor) {
	for _, t := range m.Topics {
		name.partitions(t.Topic, protocol.UUID{}, t.Partitions)
	}
}
