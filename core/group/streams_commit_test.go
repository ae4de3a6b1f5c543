package group

import (
	"testing"

	"barnabas/core/protocol"
)

// commitWithOldEpoch has a thread commit in the epoch in which it had all tasks, when another thread has one of them. It returns what it is told of the
// task that it still has, and of the one that it gave up.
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
		t.Fatalf("in epoch %d, after %d, the threads have %v and %v", one.epoch, first, one.assigned, two.assigned)
	}
	topics := map[bool][2]string{true: {"lines", "words"}, false: {"words", "lines"}}[one.assigned[0].subtopology == "0"]
	return commit(topics[0]), commit(topics[1])
}

// A thread may commit in an earlier epoch for a task that it has had ever since, and for no other: its next owner has begun where the last commit was.
func TestAThreadCommitsOnlyForItsTasks(t *testing.T) {
	if kept, revoked := commitWithOldEpoch(t); kept != protocol.ErrNone || revoked != protocol.ErrStaleMemberEpoch {
		t.Errorf("for the task that it has it is told %v, and for the other %v", kept, revoked)
	}
}
