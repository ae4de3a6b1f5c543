package sim

import (
	"time"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
)

// Batch is what became of one planned batch, whether or not its producer ever sent it. Scenarios and
// the clients other than a plan's producers and its load have no such rows.
type Batch struct {
	Client    uint64
	Topic     string
	Partition int32
	Records   int
	Acks      int16
	Offset    int64 // as acknowledged, or -1

	Due   time.Duration // the planned virtual time
	Acked time.Duration // 0 means never
	// Consumed is when the first consumer had received the batch, or with a load every group. Replayed
	// is the same for a load's backlog reader. 0 means never.
	Consumed, Replayed time.Duration
	// Wait is the time from Due to Acked. Without an acknowledgment it is a lower bound: the time until
	// the producers' work ended. It is 0 with acks=0.
	Wait time.Duration
	Fate BatchFate
}

// BatchFate says whether a batch is in its log at the end of a run.
type BatchFate string

// The fates. All but the first two are those of acknowledged batches.
const (
	BatchSurvived   BatchFate = "survived" // the final read has found it, even if it was not acknowledged
	BatchUnacked    BatchFate = "unacknowledged"
	BatchLost       BatchFate = "lost"       // whether or not the guarantees allow that
	BatchDeleted    BatchFate = "deleted"    // its offset is below the log start offset
	BatchUnverified BatchFate = "unverified" // the final read did not get that far
)

// BatchTotals sums up batches with any acks.
type BatchTotals struct {
	PlannedRecords int `json:"planned_records"`
	AckedRecords   int `json:"acked_records"`
	// LostRecords is only a lower bound if there are UnverifiedRecords.
	LostRecords       int           `json:"lost_records"`
	UnverifiedRecords int           `json:"unverified_records"`
	LongestWait       time.Duration `json:"longest_wait_ns"`
}

// BatchTotals sums up r.Batches.
func (r *Result) BatchTotals() BatchTotals { return sumBatches(r.Batches) }

func sumBatches(batches []Batch) (t BatchTotals) {
	for _, b := range batches {
		t.PlannedRecords += b.Records
		t.LongestWait = max(t.LongestWait, b.Wait)
		if b.Acked > 0 {
			t.AckedRecords += b.Records
		}
		switch b.Fate {
		case BatchLost:
			t.LostRecords += b.Records
		case BatchUnverified:
			t.UnverifiedRecords += b.Records
		}
	}
	return t
}

// reportPlannedBatches must follow the final read, because later phases let records expire.
func (s *simulation) reportPlannedBatches() {
	if s.outcomes == nil {
		return
	}
	readTo := make(map[ledger.Partition]int64)
	for _, c := range s.FinalReader.Consumers {
		readTo[c.Partition()] = c.Position()
	}
	// No batch that was never acknowledged may seem faster than one that was acknowledged late.
	end := min(s.Plan.Virtual, s.elapsed())
	for _, row := range s.outcomes.Rows {
		end = max(end, row.Acked)
	}
	s.reportBatches(s.batchesOf(s.outcomes.Rows, end, readTo))
}

// reportBatches adds to the result what the options ask for.
func (s *simulation) reportBatches(batches []Batch) {
	if s.options.KeepBatches {
		s.result.Batches = batches
	}
	if m := s.result.Measurements; m != nil {
		m.addBatches(batches, s.Plan.Virtual, s.isDurableAck)
	}
}

// batchesOf completes the rows that were due by end. readTo has the positions of the final read.
func (s *simulation) batchesOf(rows []*ledger.Outcome, end time.Duration, readTo map[ledger.Partition]int64) []Batch {
	batches := make([]Batch, 0, len(rows))
	for _, row := range rows {
		if row.Due > end {
			continue
		}
		b := Batch{
			Client: row.Client, Topic: row.Partition.Topic, Partition: row.Partition.Index, Records: row.Records,
			Acks: row.Acks, Offset: row.Offset, Due: row.Due, Acked: row.Acked, Consumed: row.Consumed,
			Replayed: row.Replayed, Fate: s.fateOf(row, readTo[row.Partition]),
		}
		switch {
		case b.Acked > 0:
			b.Wait = b.Acked - b.Due
		case b.Acks != 0:
			b.Wait = end - b.Due
		}
		batches = append(batches, b)
	}
	return batches
}

// fateOf goes by the final read. A violation ends a run before that read, so the leader's log can
// also show a loss, but not that a batch is readable.
func (s *simulation) fateOf(row *ledger.Outcome, readTo int64) BatchFate {
	switch {
	case row.IsInFinalRead:
		return BatchSurvived
	case row.Acked == 0:
		return BatchUnacked
	}
	log, offset := s.leaderLog(row.Partition), record.Offset(row.Offset)
	switch {
	case log == nil:
		return BatchUnverified
	case offset < log.Start():
		return BatchDeleted
	case row.Offset < readTo, offset >= log.End(), row.Epoch >= 0 && row.Epoch != int32(log.Epochs().At(offset)):
		return BatchLost
	}
	return BatchUnverified
}

// committedPartition returns the metadata of a partition, or nil.
func (s *simulation) committedPartition(name ledger.Partition) *metadata.Partition {
	if s.IsCluster() {
		return s.PartitionByName(name)
	}
	if only := s.machines.Brokers[0]; only.Up {
		if t := only.Process.Image().Topics.At(name.Topic); t != nil {
			return t.Partitions.At(name.Index)
		}
	}
	return nil
}

// leaderLog returns the log of the partition's running leader, or nil.
func (s *simulation) leaderLog(name ledger.Partition) *storage.Log {
	p := s.committedPartition(name)
	if p == nil || s.LeaderReplica(p) == nil {
		return nil
	}
	return s.LeaderReplica(p).Log
}

// epochAt is an ledger.EpochFunc.
func (s *simulation) epochAt(address string, name ledger.Partition, offset int64) int32 {
	p, b := s.committedPartition(name), s.BrokerAt(address)
	if p == nil || b == nil {
		return -1
	}
	log, at := b.Log(view.KeyOf(p)), record.Offset(offset)
	if log == nil || at < log.Start() || at >= log.End() {
		return -1
	}
	return int32(log.Epochs().At(at))
}
