package metadata

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// LogSummary describes a replica's log, for a partition that awaits a log comparison. Brokers send
// summaries to the controller in their heartbeats.
type LogSummary struct {
	TopicID   protocol.UUID
	Partition int32
	// LeaderEpoch is the partition's current epoch. It has no leader, so the log's end is fixed.
	LeaderEpoch int32
	Start, End  record.Offset
	Corrupt     bool
	// Epochs are the log's newest leader epochs, ascending. The last one may have no records. If they reach
	// back to the log start, the first is the epoch of the last deleted record, if that is known.
	Epochs []EpochStart

	// CaughtUpEpoch is the newest leader epoch whose start offset the log has reached, or -1.
	CaughtUpEpoch record.LeaderEpoch
	CorruptEnd    record.Offset // the end of the last corrupt range, or 0
	// HighWatermark is a lower bound of the committed end offset.
	HighWatermark record.Offset
}

// EpochStart is the offset at which a leader epoch begins.
type EpochStart struct {
	Epoch record.LeaderEpoch
	Start record.Offset
}

// LatestEpoch returns the newest epoch in the log, with or without records, or -1.
func (s *LogSummary) LatestEpoch() record.LeaderEpoch {
	if len(s.Epochs) == 0 {
		return -1
	}
	return s.Epochs[len(s.Epochs)-1].Epoch
}

// EpochAt returns the leader epoch that wrote the offset, or -1 if the summary does not reach back
// to it.
func (s *LogSummary) EpochAt(offset record.Offset) record.LeaderEpoch {
	epoch := record.LeaderEpoch(-1)
	for _, e := range s.Epochs {
		if e.Start <= offset {
			epoch = e.Epoch
		}
	}
	return epoch
}

// LastEpoch returns the leader epoch of the last record, or -1.
func (s *LogSummary) LastEpoch() record.LeaderEpoch { return s.EpochAt(s.End - 1) }

// EncodeLogSummaries returns the value of BrokerHeartbeatRequest.LogSummaries.
func EncodeLogSummaries(summaries []LogSummary) []byte {
	w := protocol.NewWriter(nil)
	for _, s := range summaries {
		w.UUID(s.TopicID)
		w.Int32(s.Partition)
		w.Int32(s.LeaderEpoch)
		w.Int64(int64(s.Start))
		w.Int64(int64(s.End))
		w.Bool(s.Corrupt)
		w.Uvarint(uint32(len(s.Epochs)))
		for _, e := range s.Epochs {
			w.Int32(int32(e.Epoch))
			w.Int64(int64(e.Start))
		}
	}
	return w.Buffer()
}

// DecodeLogSummaries is the inverse of EncodeLogSummaries.
func DecodeLogSummaries(p []byte) (summaries []LogSummary, err error) {
	const field = "BrokerHeartbeatRequest.LogSummaries"
	r := protocol.NewReader(p, 0)
	for r.Remaining() > 0 && r.Err() == nil {
		s := LogSummary{
			TopicID: r.UUID(field), Partition: r.Int32(field), LeaderEpoch: r.Int32(field),
			Start: record.Offset(r.Int64(field)), End: record.Offset(r.Int64(field)), Corrupt: r.Bool(field),
		}
		for n := r.Uvarint(field); n > 0 && r.Err() == nil; n-- {
			s.Epochs = append(s.Epochs, EpochStart{record.LeaderEpoch(r.Int32(field)), record.Offset(r.Int64(field))})
		}
		summaries = append(summaries, s)
	}
	if r.Err() != nil {
		return nil, r.Err()
	}
	return summaries, nil
}

// EncodeLogRanks returns the value of BrokerHeartbeatRequest.LogRanks: the fields of each summary
// that LogSummaries lacks.
func EncodeLogRanks(summaries []LogSummary) []byte {
	w := protocol.NewWriter(nil)
	for _, s := range summaries {
		w.Int32(int32(s.CaughtUpEpoch))
		w.Int64(int64(s.CorruptEnd))
	}
	for _, s := range summaries {
		w.Int64(int64(s.HighWatermark))
	}
	return w.Buffer()
}

// DecodeLogRanks adds those fields to the summaries of the same heartbeat.
func DecodeLogRanks(p []byte, summaries []LogSummary) error {
	const field = "BrokerHeartbeatRequest.LogRanks"
	r := protocol.NewReader(p, 0)
	for i := range summaries {
		s := &summaries[i]
		s.CaughtUpEpoch, s.CorruptEnd = record.LeaderEpoch(r.Int32(field)), record.Offset(r.Int64(field))
	}
	for i := range summaries {
		summaries[i].HighWatermark = record.Offset(r.Int64(field))
	}
	return r.Err()
}
