package client

import (
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
)

// sourcePartitions returns the partitions of the source topic that the thread's active tasks read.
func (s *StreamsThread) sourcePartitions() (all []ledger.Partition) {
	for _, at := range s.tasks {
		if at.Topic == firstSubtopology {
			all = append(all, ledger.Partition{Topic: s.plan.Topic, Index: at.Index})
		}
	}
	return all
}

// commitTasks occasionally commits offsets for the thread's tasks. Sometimes it instead replays the
// last commit of an earlier epoch, like a delayed thread whose tasks may have moved.
func (s *StreamsThread) commitTasks(t *task.Task) {
	if s.generation <= 0 {
		s.previousCommit = nil
		return
	}
	s.commits++
	if c := s.previousCommit; c != nil && c.memberID == s.id && c.generation != s.generation && s.client.Random(4, streamStaleCommit, s.plan.ID, s.commits) == 0 {
		s.previousCommit = nil
		s.sendCommit(t, c)
		return
	}
	parts := s.sourcePartitions()
	if len(parts) == 0 || s.client.Random(3, streamCommit, s.plan.ID, s.commits) > 0 {
		return
	}
	c := &offsetCommit{memberID: s.id, generation: s.generation, partitions: parts}
	for range parts {
		c.offsets = append(c.offsets, int64(s.commits))
	}
	s.previousCommit = c
	s.sendCommit(t, c)
}
