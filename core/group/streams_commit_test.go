package group

import (
	"testing"

	"barnabas/core/protocol"
)

// commitWithOldEpoch commits with the epoch in which a thread owned all tasks, after one task has
// moved to another thread. It returns the errors for a task that the thread kept and for the
// revoked one.
func commitWithOldEpoch(t *testing.T) (kept, revoked protocol.Error) {
	w := newHarness(t)
	w.setPartitions("lines", 1)
	one, two := &streamThread{h: w, id: "one", process: "p"}, &streamThread{h: w, id: "two", process: "q"}
	for range 5 {
		one.poll(false)
	}
	first := one.epoch
	for range 5 {
		two.poll(false)
		one.poll(false)
	}
	commit := func(topic string) (code protocol.Error) {
		r := &protocol.OffsetCommitRequest{GroupId: groupID, MemberId: one.id, GenerationIdOrMemberEpoch: first, RetentionTimeMs: -1, Topics: []protocol.OffsetCommitRequestTopic{
			{Name: topic, TopicId: w.ID(topic), Partitions: []protocol.OffsetCommitRequestPartition{{CommittedOffset: 5}}},
		}}
		w.runStep(func() {
			w.decide(1000, func() {
				w.groups.CommitOffsets(9, r, func(response *protocol.OffsetCommitResponse, _ error) {
					code = response.Topics[0].Partitions[0].ErrorCode
				})
			})
		})
		return code
	}
	if one.epoch == first || len(one.assigned) != 1 || len(two.assigned) != 1 || one.assigned[0].subtopology == two.assigned[0].subtopology {
		t.Fatalf("epoch %d (first: %d): unexpected assignments %v and %v", one.epoch, first, one.assigned, two.assigned)
	}
	topics := map[bool][2]string{true: {"lines", "words"}, false: {"words", "lines"}}[one.assigned[0].subtopology == "0"]
	return commit(topics[0]), commit(topics[1])
}

// A thread may commit with an earlier epoch only for tasks that it has owned since then. The new
// owner of a moved task has already resumed from the last commit.
func TestAThreadCommitsOnlyForItsTasks(t *testing.T) {
	if kept, revoked := commitWithOldEpoch(t); kept != protocol.ErrNone || revoked != protocol.ErrStaleMemberEpoch {
		t.Errorf("commit with an earlier epoch: got %v for the kept task, and %v for the revoked one", kept, revoked)
	}
}
