package storage

import (
	"errors"

	"barnabas/core/internal/ioclass"
	"barnabas/core/record"
	"barnabas/core/task"
)

// ErrOtherHistory is returned by CompareBatch if two logs have different records at one offset and
// leader epoch. Only a log that was restored from a backup uses an epoch twice.
var ErrOtherHistory = errors.New("the logs have different records at the same offset and epoch")

// CompareBatch compares the batch that contains the offset with the donor's. It returns nil if
// either log cannot serve that batch, or if the epochs differ. Errors: ErrOtherHistory, and those of
// the donor.
func (l *Log) CompareBatch(t *task.Task, offset record.Offset, donor Donor) error {
	defer ioclass.Enter(t.Loop(), ioclass.Repair).Leave()
	q := repairRequest{partitionKey: partitionKey{l.TopicID, l.Partition}, from: offset, end: offset + 1}
	own, _ := l.directory.readForRepair(t, q)
	ours, err := record.Check(own.batches)
	if err != nil {
		return nil
	}
	response, err := donor(t, q.encode())
	if err != nil {
		return err
	}
	other, _ := decodeRepairResponse(response)
	if theirs, err := record.Check(other.batches); err == nil && theirs.LeaderEpoch == ours.LeaderEpoch && theirs.CRC != ours.CRC {
		return ErrOtherHistory
	}
	return nil
}
