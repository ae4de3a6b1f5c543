package quorum

import (
	"errors"
	"fmt"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// verifyHistory shuts this node down if its log matches the leader's only by offset and epoch (rule
// S29). A leader that was restored from a backup reuses epochs, so Raft's own comparison passes
// once its log has grown past this node's. One batch is compared for each connection and epoch,
// before the first response is applied. The leader's release is checked at the same time.
func (q *Quorum) verifyHistory(t *task.Task, leader int32, f raft.Fetch, m *protocol.FetchResponse) error {
	if q.verifiedEpoch == f.Epoch || len(m.Responses) != 1 || len(m.Responses[0].Partitions) != 1 {
		return nil
	}
	row, p := &m.Responses[0].Partitions[0], q.peerOf(leader)
	if row.ErrorCode != protocol.ErrNone || row.DivergingEpoch.EndOffset >= 0 || p == nil {
		return nil
	}
	probed := q.probeRelease(p.fetchClient, leader) // shares the comparison's round trip
	err := q.log.CompareBatch(t, f.Offset-1, q.donorOn(p.fetchClient, p.voter.Address))
	_, probeErr := probed.Wait(t)
	switch {
	case q.isShutDown():
		return nil
	case probeErr != nil:
		return probeErr
	case errors.Is(err, storage.ErrOtherHistory):
		return q.failOnLostCommits(leader, f.Offset-1)
	case err != nil:
		return err
	}
	q.verifiedEpoch = f.Epoch
	return nil
}

// verifySnapshot shuts this node down if the leader's snapshot would undo elections that are committed
// here (rule S29). It runs before the snapshot is stored, so the node keeps its own metadata.
func (q *Quorum) verifySnapshot(t *task.Task, leader int32, s Snapshot) error {
	if q.options.Image == nil {
		return nil
	}
	own := q.committedImage(t)
	if own.Topics.Len() == 0 || s.End < own.End || q.isShutDown() {
		return nil
	}
	var next metadata.Image
	if err := next.Restore(s.Batches, s.End); err != nil {
		return err
	}
	if err := own.CheckSuccessor(&next); err != nil {
		return q.failOnOtherHistory(fmt.Errorf("with the metadata snapshot of node %d, %w", leader, err))
	}
	return nil
}

// committedImage returns the metadata that this node knows to be committed. After a restart, the
// state machine has only the newest snapshot of it.
func (q *Quorum) committedImage(t *task.Task) *metadata.Image {
	floor := q.log.HighWatermarkFloor()
	if q.applied >= floor {
		return q.options.Image
	}
	s := &Survivor{Image: *q.options.Image.Copy()}
	reader := &Quorum{log: q.log, applied: q.applied, machine: survivorReader{survivor: s}}
	_ = reader.replayBelow(t, floor) // the snapshot may be what repairs the log, so a prefix must do
	return &s.Image
}
