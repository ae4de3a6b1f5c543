package quorum

import (
	"errors"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// verifyHistory shuts this node down if its log matches the leader's only by offset and epoch (rule
// S29). A leader that was restored from a backup reuses epochs, so Raft's own comparison passes
// once its log has grown past this node's. One batch is compared for each connection and epoch,
// before the first response is applied.
func (q *Quorum) verifyHistory(t *task.Task, leader int32, f raft.Fetch, m *protocol.FetchResponse) error {
	if q.verifiedEpoch == f.Epoch || len(m.Responses) != 1 || len(m.Responses[0].Partitions) != 1 {
		return nil
	}
	row, p := &m.Responses[0].Partitions[0], q.peerOf(leader)
	if row.ErrorCode != protocol.ErrNone || row.DivergingEpoch.EndOffset >= 0 || p == nil {
		return nil
	}
	var code protocol.Error
	switch err := q.log.CompareBatch(t, f.Offset-1, q.donorOn(p.fetchClient, p.voter.Address)); {
	case q.isShutDown():
		return nil
	case errors.Is(err, storage.ErrOtherHistory):
		return q.failOnLostCommits(leader, f.Offset-1)
	case err != nil && !errors.As(err, &code): // an older release responds with an error code
		return err
	}
	q.verifiedEpoch = f.Epoch
	return nil
}
