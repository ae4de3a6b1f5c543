package quorum

import (
	"errors"

	"barnabas/core/assert"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/task"
)

// errSettingAside makes the follower fetch again, and the leader repeat the divergence.
var errSettingAside = errors.New("the divergent records are being set aside")

// truncate removes the suffix that diverges from the leader's log. The Raft node forgets its
// committed offset at a restart, so the log's floor is checked too (rule S26).
func (q *Quorum) truncate(leader int32, end record.Offset) error {
	assert.Equal(q.node.Role(), raft.Follower, LogName, "only a follower truncates")
	assert.AtLeast(end, q.node.Committed(), LogName, "committed records must not be truncated")
	if end < q.log.HighWatermarkFloor() {
		return q.failOnLostCommits(leader, end)
	}
	if q.log.TryTruncate(end) != nil {
		q.processNodeOutput()
		return errSettingAside
	}
	return nil
}

// setAsideFrom waits until the records that a snapshot up to end does not replace are set aside.
func (q *Quorum) setAsideFrom(t *task.Task, end record.Offset) error {
	for copying := q.log.SetAside(end); copying != nil; copying = q.log.SetAside(end) {
		if _, err := copying.Wait(t); err != nil {
			return err
		}
	}
	return nil
}
