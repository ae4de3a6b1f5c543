package workload

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
)

// missingPartition is a partition that the topic does not have.
const missingPartition = 7

// advanceLogStart moves the model's log start offset and drops the batches before it.
func (s *TopicModel) advanceLogStart(start int64) {
	s.start = start
	s.batches = slices.DeleteFunc(s.batches, func(b modelBatch) bool { return b.end() <= start })
}

// findRecord returns the first record in the log whose timestamp satisfies fits, and its batch. The
// batch is nil if there is no such record.
func (s *TopicModel) findRecord(fits func(timestamp int64) bool) (offset, timestamp int64, b *modelBatch) {
	for i := range s.batches {
		b := &s.batches[i]
		for k := range b.records {
			if at := b.base + int64(k); at >= s.start && fits(b.timestamp(k)) {
				return at, b.timestamp(k), b
			}
		}
	}
	return -1, -1, nil
}

// expectedOffset returns the expected result of ListOffsets for a timestamp.
func (s *TopicModel) expectedOffset(time int64) (offset, timestamp int64, b *modelBatch) {
	switch time {
	case client.LatestTimestamp:
		return s.end, -1, nil
	case client.EarliestTimestamp, client.EarliestLocalTimestamp:
		return s.start, -1, nil
	case client.LatestTieredTimestamp, client.EarliestPendingUploadTimestamp:
		return -1, -1, nil
	case client.MaxTimestamp:
		largest := int64(0)
		for i := range s.batches {
			for k := range s.batches[i].records {
				if s.batches[i].base+int64(k) >= s.start {
					largest = max(largest, s.batches[i].timestamp(k))
				}
			}
		}
		time = largest
	}
	return s.findRecord(func(timestamp int64) bool { return timestamp >= max(time, 0) })
}

// checkTimestampLookups looks up offsets by special timestamps and by timestamps near those of
// records.
func (s *TopicModel) checkTimestampLookups(t *task.Task) {
	for range 1 + s.random(4) {
		time := -1 - int64(s.random(6))
		if len(s.batches) > 0 && s.oneIn(2) {
			b := &s.batches[s.random(uint64(len(s.batches)))]
			time = max(b.timestamp(int(s.random(uint64(len(b.records)))))-1+int64(s.random(3)), 0)
		}
		s.listOffset(t, time)
	}
}

// listOffset looks up one timestamp and checks the result. The request also has a nonexistent
// partition and a duplicate entry, which must both fail.
func (s *TopicModel) listOffset(t *task.Task, time int64) (found int64) {
	request := protocoltest.ListOffsets(s.plan.Topic, missingPartition, time)
	row := protocol.ListOffsetsPartition{CurrentLeaderEpoch: -1, Timestamp: time}
	request.Topics[0].Partitions = append(request.Topics[0].Partitions, row, row)
	sendAndCheck(s, t, request, minListOffsetsVersion(time), latestVersion, func(m *protocol.ListOffsetsResponse, a *attempt) protocol.Error {
		if len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 3 {
			s.failf("got %s, want three partition results", violation.Outline(m.Topics))
			return protocol.ErrNone
		}
		rows := m.Topics[0].Partitions
		if rows[0].PartitionIndex != missingPartition || rows[0].ErrorCode != protocol.ErrUnknownTopicOrPartition || rows[2].ErrorCode != protocol.ErrInvalidRequest {
			s.failf("got %v for a nonexistent partition and %v for a duplicate one, want UNKNOWN_TOPIC_OR_PARTITION and INVALID_REQUEST",
				rows[0].ErrorCode, rows[2].ErrorCode)
		}
		if found = rows[1].Offset; rows[1].ErrorCode != protocol.ErrNone {
			return rows[1].ErrorCode
		}
		offset, timestamp, b := s.expectedOffset(time)
		if s.step.Kind == "expire" {
			return protocol.ErrNone // retention is moving the log start offset
		}
		if found != offset || rows[1].Timestamp != timestamp || a.version >= 4 && b != nil && b.leaderEpoch >= 0 && rows[1].LeaderEpoch != b.leaderEpoch {
			s.failf("version %d: got offset %d, timestamp %d and epoch %d for timestamp %d, want offset %d and timestamp %d",
				a.version, found, rows[1].Timestamp, rows[1].LeaderEpoch, time, offset, timestamp)
		}
		return protocol.ErrNone
	})
	return found
}

// checkMetadata checks the topic's metadata. In a "metadata" step, it also sends a multi-topic
// request.
func (s *TopicModel) checkMetadata(t *task.Task) {
	s.leaderEpoch(t)
	if s.step.Kind == "metadata" {
		s.checkMultiTopicRequest(t)
	}
}

// leaderEpoch requests the topic's metadata by name or by ID, checks it, and returns the
// partition's leader epoch.
func (s *TopicModel) leaderEpoch(t *task.Task) (epoch int32) {
	request, minVersion := protocol.NewMetadataRequest(), int16(0)
	topic := protocol.MetadataRequestTopic{Name: protocol.String(s.plan.Topic)}
	if s.step.Kind != "metadata" && s.step.Kind != "create" {
		minVersion = 7 // the first version with leader epochs
	}
	if s.topicID != (protocol.UUID{}) && s.oneIn(3) {
		topic, minVersion = protocol.MetadataRequestTopic{TopicId: s.topicID}, 12
	}
	request.Topics = []protocol.MetadataRequestTopic{topic}
	if s.step.Kind == "create" {
		minVersion = 10
	}
	sendAndCheck(s, t, request, minVersion, latestVersion, func(m *protocol.MetadataResponse, a *attempt) protocol.Error {
		if len(m.Topics) != 1 || len(m.Brokers) != 1 || a.version >= 1 && m.ControllerId != m.Brokers[0].NodeId {
			s.failf("version %d: got %d topics, %d brokers and controller %d, want one topic and one broker that is the controller",
				a.version, len(m.Topics), len(m.Brokers), m.ControllerId)
			return protocol.ErrNone
		}
		row := &m.Topics[0]
		if row.ErrorCode != protocol.ErrNone {
			return row.ErrorCode
		}
		if s.step.Kind == "create" {
			s.topicID = row.TopicId
		}
		self := []int32{m.Brokers[0].NodeId}
		if row.Name.Value != s.plan.Topic || row.IsInternal || a.version >= 10 && row.TopicId != s.topicID || len(row.Partitions) != 1 {
			s.failf("metadata in version %d: got topic %s with ID %s and %d partitions (internal: %t), want %s with ID %s and 1",
				a.version, row.Name.Value, row.TopicId, len(row.Partitions), row.IsInternal, s.plan.Topic, s.topicID)
			return protocol.ErrNone
		}
		part := &row.Partitions[0]
		if part.ErrorCode == protocol.ErrNone &&
			(part.PartitionIndex != 0 || part.LeaderId != self[0] || !slices.Equal(part.ReplicaNodes, self) || !slices.Equal(part.IsrNodes, self)) {
			s.failf("version %d: partition metadata: %s", a.version, violation.Mismatches("partition", part.PartitionIndex, 0,
				"leader", part.LeaderId, self[0], "replicas", part.ReplicaNodes, self, "ISR", part.IsrNodes, self))
		}
		epoch = part.LeaderEpoch
		return part.ErrorCode
	})
	return epoch
}

// epochStart is the first offset of a leader epoch.
type epochStart struct {
	epoch int32
	start int64
}

// checkEpochs checks the end offsets of random epochs: ones with records, without records, before
// the first record, or in the future.
func (s *TopicModel) checkEpochs(t *task.Task) {
	if s.fetchToEnd(t, s.start); slices.ContainsFunc(s.batches, func(b modelBatch) bool { return b.leaderEpoch < 0 }) {
		return
	}
	leader := s.leaderEpoch(t)
	var known []epochStart
	for i := range s.batches {
		if b := &s.batches[i]; len(known) == 0 || known[len(known)-1].epoch != b.leaderEpoch {
			known = append(known, epochStart{b.leaderEpoch, max(b.base, s.start)})
		}
	}
	if len(known) == 0 || known[len(known)-1].epoch != leader {
		known = append(known, epochStart{leader, s.end})
	}
	for range 1 + s.random(3) {
		s.checkEpochEnd(t, known, leader, int32(s.random(uint64(leader)+2)))
	}
}

func (s *TopicModel) checkEpochEnd(t *task.Task, known []epochStart, leader, epoch int32) {
	want, end := int32(-1), int64(-1) // the result for a future epoch
	if next := slices.IndexFunc(known, func(e epochStart) bool { return e.epoch > epoch }); next == 0 {
		want, end = epoch, known[0].start
	} else if next > 0 {
		want, end = known[next-1].epoch, known[next].start
	} else if epoch == leader {
		want, end = leader, s.end
	}
	request := protocoltest.OffsetForLeaderEpoch(s.plan.Topic, missingPartition, leader, epoch)
	request.ReplicaId = -1
	row := protocol.OffsetForLeaderPartition{CurrentLeaderEpoch: leader, LeaderEpoch: epoch}
	request.Topics[0].Partitions = append(request.Topics[0].Partitions, row)
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.OffsetForLeaderEpochResponse, a *attempt) protocol.Error {
		if len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 2 || m.Topics[0].Partitions[0].ErrorCode != protocol.ErrUnknownTopicOrPartition {
			s.failf("got %s, want results for one nonexistent and one existing partition", violation.Outline(m.Topics))
			return protocol.ErrNone
		}
		got := &m.Topics[0].Partitions[1]
		if got.ErrorCode == protocol.ErrFencedLeaderEpoch && s.leaderEpochAdvanced(t, leader) {
			return protocol.ErrNone
		}
		if got.ErrorCode == protocol.ErrNone && (got.LeaderEpoch != want || got.EndOffset != end) {
			s.failf("version %d, epoch %d: got epoch %d with end offset %d, want epoch %d with end offset %d (epochs: %v)",
				a.version, epoch, got.LeaderEpoch, got.EndOffset, want, end, known)
		}
		return got.ErrorCode
	})
}

// leaderEpochAdvanced reports whether the leader epoch is greater than since, which means that the
// broker restarted.
func (s *TopicModel) leaderEpochAdvanced(t *task.Task, since int32) bool {
	return s.leaderEpoch(t) > since
}

// checkProducers checks that DescribeProducers lists only this workload's producer, with its last
// batch.
func (s *TopicModel) checkProducers(t *task.Task) {
	if s.step.ID > 0 {
		s.allocateProducerID(t) // this producer writes nothing, so it must not be listed
	}
	request := protocol.NewDescribeProducersRequest()
	request.Topics = []protocol.DescribeProducersTopicRequest{{Name: s.plan.Topic, PartitionIndexes: []int32{missingPartition, 0}}}
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.DescribeProducersResponse, _ *attempt) protocol.Error {
		if len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 2 || m.Topics[0].Partitions[0].ErrorCode != protocol.ErrUnknownTopicOrPartition {
			s.failf("got %s, want results for one nonexistent and one existing partition", violation.Outline(m.Topics))
			return protocol.ErrNone
		}
		row := &m.Topics[0].Partitions[1]
		switch all := row.ActiveProducers; {
		case row.ErrorCode != protocol.ErrNone || s.plan.ProducerIDsExpire:
		case len(all) > 1 || len(all) == 1 != s.hasWritten:
			s.failf("got %d active producers; the only producer has written: %t", len(all), s.hasWritten)
		case len(all) == 1 && (all[0].ProducerId != s.producerID || all[0].ProducerEpoch != 0 || client.SequenceAfter(all[0].LastSequence, 1) != s.sequence || all[0].LastTimestamp != s.lastBatchTimestamp ||
			all[0].CoordinatorEpoch != -1 || all[0].CurrentTxnStartOffset != -1):
			s.failf("active producer: %s", violation.Mismatches("ID", all[0].ProducerId, s.producerID, "epoch", all[0].ProducerEpoch, 0,
				"next sequence", client.SequenceAfter(all[0].LastSequence, 1), s.sequence, "timestamp", all[0].LastTimestamp, s.lastBatchTimestamp,
				"coordinator epoch", all[0].CoordinatorEpoch, -1, "transaction start offset", all[0].CurrentTxnStartOffset, -1))
		}
		return row.ErrorCode
	})
}

// checkLogSize checks that the log size is the sum of the batch sizes, provided that nothing was
// deleted or compacted.
func (s *TopicModel) checkLogSize(t *task.Task) {
	s.fetchToEnd(t, s.start)
	want, whole := 0, s.start == 0 && !s.mayBeCompacted
	for i := range s.batches {
		want, whole = want+s.batches[i].bytes, whole && s.batches[i].bytes > 0
	}
	request := protocol.NewDescribeLogDirsRequest()
	request.Topics = []protocol.DescribableLogDirTopic{{Topic: s.plan.Topic, Partitions: []int32{0, missingPartition}}}
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.DescribeLogDirsResponse, _ *attempt) protocol.Error {
		if len(m.Results) != 1 || m.ErrorCode != protocol.ErrNone {
			return m.ErrorCode
		}
		if m.Results[0].ErrorCode != protocol.ErrNone {
			return m.Results[0].ErrorCode
		}
		topics := m.Results[0].Topics
		if len(topics) != 1 || len(topics[0].Partitions) != 1 || topics[0].Partitions[0].PartitionIndex != 0 {
			s.failf("got %s, want only partition 0", violation.Outline(topics))
			return protocol.ErrNone
		}
		if row := &topics[0].Partitions[0]; whole && row.PartitionSize != int64(want) {
			s.failf("replica: %s", violation.Mismatches("bytes", row.PartitionSize, want))
		} else if row.OffsetLag != 0 || row.IsFutureKey {
			s.failf("replica: %s", violation.Mismatches("lag", row.OffsetLag, 0, "is future", row.IsFutureKey, false))
		}
		return protocol.ErrNone
	})
}

// deleteRecords deletes records up to an offset before, within, at the end of, or past the log.
func (s *TopicModel) deleteRecords(t *task.Task) {
	to, want := s.randomOffset(), protocol.ErrNone
	switch s.random(6) {
	case 0:
		to = -1
	case 1:
		to, want = s.end+1+int64(s.random(2)), protocol.ErrOffsetOutOfRange
	case 2:
		to = int64(s.random(uint64(s.start + 1)))
	}
	if _, only := s.isCompacted(); only {
		want = protocol.ErrPolicyViolation
	}
	request := protocoltest.DeleteRecords(s.plan.Topic, 0, to, brokerTimeout)
	missing := protocol.DeleteRecordsPartition{PartitionIndex: missingPartition, Offset: to}
	request.Topics[0].Partitions = append(request.Topics[0].Partitions, missing)
	toHighWatermark := to < 0
	if toHighWatermark {
		to = s.end
	}
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.DeleteRecordsResponse, a *attempt) protocol.Error {
		if len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 2 || m.Topics[0].Partitions[1].ErrorCode != protocol.ErrUnknownTopicOrPartition {
			s.failf("got %s, want results for one existing and one nonexistent partition", violation.Outline(m.Topics))
			return protocol.ErrNone
		}
		got := &m.Topics[0].Partitions[0]
		if got.ErrorCode == protocol.ErrNone {
			if want != protocol.ErrNone || got.LowWatermark != max(to, s.start) {
				s.failf("version %d: deleting below offset %d succeeded with low watermark %d; expected error: %v",
					a.version, to, got.LowWatermark, want)
			}
			s.advanceLogStart(max(to, s.start))
			// Such an attempt would delete up to the high watermark at the time of its arrival.
			s.indeterminate = s.indeterminate || toHighWatermark && a.mayArriveLate
			return protocol.ErrNone
		}
		return ignoreExpected(got.ErrorCode, want)
	})
}

// retentionPollInterval is how often checkRetention polls the log start offset.
const retentionPollInterval = 250 * time.Millisecond

// checkRetention temporarily enables time-based or size-based retention, and checks that exactly
// the eligible records are deleted.
func (s *TopicModel) checkRetention(t *task.Task) {
	compact, _ := s.isCompacted()
	if compact || !s.plan.ClocksAccurate || s.plan.RetentionCheckInterval > 2*time.Second || s.start == s.end {
		return
	}
	name, value, age := "retention.bytes", "0", int64(-1)
	if s.oneIn(2) {
		name, value, age = "retention.ms", "1000", 1000
	}
	s.setRetention(t, name, value)
	polls, epoch := 0, s.leaderEpoch(t)
	for polls < int(2*s.plan.RetentionCheckInterval/retentionPollInterval)+12 {
		t.Sleep(s.client.Now().Add(retentionPollInterval))
		if now := s.leaderEpoch(t); now != epoch {
			polls, epoch = 0, now // a restart resets the broker's retention timer
		}
		polls++
		if s.listOffset(t, client.EarliestTimestamp) == s.end {
			break
		}
	}
	now := s.client.Hooks().WallClock()
	s.setRetention(t, name, "-1")
	start := s.listOffset(t, client.EarliestTimestamp)
	young := s.end // the first offset that is too recent to be deleted
	for i := range s.batches {
		if b := &s.batches[i]; age >= 0 && young == s.end && b.maxTimestamp() >= now-age {
			young = max(b.base, s.start)
		}
	}
	whole := slices.ContainsFunc(s.batches, func(b modelBatch) bool { return b.base == start })
	switch {
	case start != s.end && (start < s.start || start > s.start && !whole), start > young:
		s.failf("with %s=%s: unexpected log start offset %d; retention may delete up to offset %d",
			name, value, start, young)
	// a segment's age may come from a record that was already deleted
	case age >= 0 && s.maxTimestamp >= now-age, s.mayBeCompacted:
	case start != s.end && s.leaderEpoch(t) == epoch: // a crash may undo a deletion that was not yet durable
		s.failf("with %s=%s: the log start offset is still %d after %v",
			name, value, start, time.Duration(polls)*retentionPollInterval)
	}
	s.advanceLogStart(start)
}

// setRetention sets a retention config.
func (s *TopicModel) setRetention(t *task.Task, name, value string) {
	request := protocoltest.IncrementalAlterConfigs(client.ResourceTopic, s.plan.Topic, name, value)
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.IncrementalAlterConfigsResponse, _ *attempt) protocol.Error {
		return m.Responses[0].ErrorCode
	})
	s.overrides[name] = value
}
