package api

import (
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// alterReplicaLogDirs confirms that replicas are in the requested log directory. There is only one
// directory, so nothing moves.
//
// Key 34, versions 1–2 (flexible from 2).
//
//   - LOG_DIR_NOT_FOUND: the path is not the one that DescribeLogDirs returns.
//   - REPLICA_NOT_AVAILABLE: this broker does not host the partition. kafka-reassign-partitions
//     retries that until the reassignment has created the replica.
func (h *Handlers) alterReplicaLogDirs(r *wire.Request, m *protocol.AlterReplicaLogDirsRequest) {
	directory := h.replicas.Directory()
	r.Respond(replicaLogDirResults(m, func(path, topic string, partition int32) protocol.Error {
		switch {
		case path != directory.Path():
			return protocol.ErrLogDirNotFound
		case directory.Failure() != nil:
			return protocol.ErrKafkaStorageError
		case !h.partitionExists(topic, partition):
			return protocol.ErrUnknownTopicOrPartition
		case h.replicas.Find(h.image().Topics.At(topic).ID, partition) == nil:
			return protocol.ErrReplicaNotAvailable
		}
		return protocol.ErrNone
	}), nil)
}

// replicaLogDirResults returns a response with one result for each partition in the request.
func replicaLogDirResults(
	m *protocol.AlterReplicaLogDirsRequest, code func(path, topic string, partition int32) protocol.Error,
) *protocol.AlterReplicaLogDirsResponse {
	response := &protocol.AlterReplicaLogDirsResponse{}
	for _, dir := range m.Dirs {
		for _, t := range dir.Topics {
			response.Results = append(response.Results, protocol.AlterReplicaLogDirTopicResult{
				TopicName: t.Name,
				Partitions: mapSlice(t.Partitions, func(p *int32) protocol.AlterReplicaLogDirPartitionResult {
					return protocol.AlterReplicaLogDirPartitionResult{PartitionIndex: *p, ErrorCode: code(dir.Path, t.Name, *p)}
				}),
			})
		}
	}
	return response
}

func rejectAlterReplicaLogDirs(m *protocol.AlterReplicaLogDirsRequest, err error) *protocol.AlterReplicaLogDirsResponse {
	code, _ := errorCode(err)
	return replicaLogDirResults(m, func(string, string, int32) protocol.Error { return code })
}

func alterReplicaLogDirsResources(m *protocol.AlterReplicaLogDirsRequest, name resourceVisitor) {
	for _, dir := range m.Dirs {
		for _, t := range dir.Topics {
			name.partitions(t.Name, protocol.UUID{}, t.Partitions)
		}
	}
}
