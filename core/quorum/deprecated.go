package quorum

import (
	"barnabas/core/storage"
	"barnabas/core/task"
)

// This file keeps former exported names compiling.

// Deprecated: Use ReadTakeover.
func Examine(t *task.Task, d *storage.Directory, self int32, ignoreACLs bool) error {
	return CheckTakeover(t, d, self, ignoreACLs)
}

// Deprecated: Use ReadTakeover.
func CheckTakeover(t *task.Task, d *storage.Directory, self int32, ignoreACLs bool) error {
	_, err := ReadTakeover(t, d, Options{Self: self}, ignoreACLs)
	return err
}

// Deprecated: Use CheckBootstrap.
func (o *Options) CheckFounding() error { return o.CheckBootstrap() }

// Deprecated: Use IsSoleVoter.
func (q *Quorum) IsAlone() bool { return q.IsSoleVoter() }

// Deprecated: Use IsLeader.
func (q *Quorum) Leads() bool { return q.IsLeader() }

// Deprecated: Use IsObserver.
func (q *Quorum) Observes() bool { return q.IsObserver() }

// Deprecated: Use DescribeNoLeader.
func (q *Quorum) Obstacles() string { return q.DescribeNoLeader() }

// Deprecated: Use VoterCount.
func (q *Quorum) Voters() int { return q.VoterCount() }

// Deprecated: Use EncodeQuorumState.
func VoteFromFile(s storage.QuorumState) []byte { return EncodeQuorumState(s) }

// Deprecated: Use QuorumStateOf.
func VoteToFile(vote []byte) (storage.QuorumState, error) { return QuorumStateOf(vote) }
