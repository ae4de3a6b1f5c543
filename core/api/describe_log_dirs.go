package api

import (
	"barnabas/core/internal/health"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// describeLogDirs returns the replicas in the log directory and their sizes.
//
// Key 35, versions 1–5 (flexible from 2).
//
//   - A null topic list selects all replicas. Requested partitions that this broker does not host
//     are omitted.
//   - A replica's size counts only its records. Its lag is how far its log end offset is behind the
//     high watermark that it knows.
//   - An offline directory has KAFKA_STORAGE_ERROR and no topics.
//   - Total and usable bytes are those of the file system, or -1 if they are unknown.
//   - A replica of a tiered topic also has its tiered storage state, in a tagged field that Kafka
//     does not have. Its size is the local one. The response never waits for the object store, but
//     naming a partition makes its leader list the objects if it has not yet.
//   - For an empty topic list, other such fields have the corrupt ranges, what is set aside, and
//     what is blocked (rule S32). IncludeConditions then adds the broker's conditions.
func (h *Handlers) describeLogDirs(t *task.Task, r *wire.Request, m *protocol.DescribeLogDirsRequest) {
	response := protocol.NewDescribeLogDirsResponse()
	directory := h.replicas.Directory()
	row := protocol.NewDescribeLogDirsResult()
	row.LogDir, row.IsCordoned = directory.Path(), h.image().IsCordoned(h.options.Self)
	if directory.Failure() != nil {
		row.ErrorCode = protocol.ErrKafkaStorageError
	} else {
		if asksForHealth(m) {
			row.Health = logDirHealth(directory)
			if h.options.Blocked != nil {
				row.Blocked = h.options.Blocked(t)
			}
			if m.IncludeConditions && h.options.Conditions != nil {
				row.Conditions = h.options.Conditions(t)
			}
		}
		requested := make(partitionSet)
		for i := range m.Topics {
			for _, index := range m.Topics[i].Partitions {
				requested[topicPartition{m.Topics[i].Topic, index}] = true
			}
		}
		topicIndex := make(map[string]int) // position of each topic in the response
		for p := h.replicas.Next(0); p != nil; {
			if m.Topics == nil || requested[topicPartition{p.Topic, p.ID}] {
				addLogDirPartition(&row, topicIndex, p, h.tieredState(p, m.Topics != nil))
			}
			number := p.Log.Number
			h.slicer.charge(t, 1)
			p = h.replicas.Next(number)
		}
	}
	response.Results = []protocol.DescribeLogDirsResult{row}
	canQueryDisk := h.options.DiskSpace != nil && h.health().Cause != health.DiskHung
	if !canQueryDisk || row.ErrorCode != protocol.ErrNone || r.Header.RequestApiVersion < diskSpaceSince {
		r.Respond(response, nil)
		return
	}
	result := &response.Results[0]
	h.env.Work.Do(func(int) { result.TotalBytes, result.UsableBytes = h.options.DiskSpace() }).
		Then(func(task.Done, error) { r.Respond(response, nil) })
}

func asksForHealth(m *protocol.DescribeLogDirsRequest) bool {
	return m.Topics != nil && len(m.Topics) == 0
}

// diskSpaceSince is the first DescribeLogDirs version that has total and usable bytes.
const diskSpaceSince = 4

// addLogDirPartition adds a replica to its topic's entry in the result.
func addLogDirPartition(
	row *protocol.DescribeLogDirsResult, topicIndex map[string]int, p *replica.Partition, tiered *protocol.DescribeLogDirsTiered,
) {
	i, ok := topicIndex[p.Topic]
	if !ok {
		i = len(row.Topics)
		topicIndex[p.Topic] = i
		row.Topics = append(row.Topics, protocol.DescribeLogDirsTopic{Name: p.Topic})
	}
	row.Topics[i].Partitions = append(row.Topics[i].Partitions, protocol.DescribeLogDirsPartition{
		PartitionIndex: p.ID, PartitionSize: p.Log.Bytes(), OffsetLag: max(int64(p.HighWatermark()-p.Log.End()), 0),
		Tiered: tiered,
	})
}

// tieredState returns a replica's tiered storage state, or nil if its topic is not tiered.
func (h *Handlers) tieredState(p *replica.Partition, isNamed bool) *protocol.DescribeLogDirsTiered {
	if h.options.Tier == nil {
		return nil
	}
	s, isTiered := h.options.Tier.Status(p)
	if !isTiered {
		return nil
	}
	if isNamed && s.RemoteBytes < 0 {
		h.options.Tier.LoadStatus(p)
	}
	state := &protocol.DescribeLogDirsTiered{
		LocalStart: int64(p.Log.LocalStart()), TieredEnd: int64(s.TieredEnd), RemoteBytes: s.RemoteBytes, LagBytes: s.LagBytes,
	}
	if s.Err != nil {
		state.UploadError = s.Err.Error()
	}
	return state
}

func describeLogDirsResources(m *protocol.DescribeLogDirsRequest, name resourceVisitor) {
	for _, t := range m.Topics {
		name.partitions(t.Topic, protocol.UUID{}, t.Partitions)
	}
}
