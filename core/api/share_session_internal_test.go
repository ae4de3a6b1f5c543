package api

import (
	"errors"
	"testing"

	"barnabas/core/protocol"
)

func TestShareSessionPartitionsAreBounded(t *testing.T) {
	var sessions shareSessionCache
	add := func(session *shareSession, count int) error {
		topic := protocol.ShareFetchFetchTopic{Partitions: make([]protocol.ShareFetchFetchPartition, count)}
		for i := range topic.Partitions {
			topic.Partitions[i].PartitionIndex = int32(i)
		}
		return sessions.addPartitions(session, []protocol.ShareFetchFetchTopic{topic})
	}
	large := &shareSession{key: "large", byID: map[sharePartitionID]*shareSessionPartition{}}
	small := &shareSession{key: "small", byID: map[sharePartitionID]*shareSessionPartition{}}
	if err := errors.Join(add(large, maxShareSessionPartitions-1), add(small, 1), add(small, 1)); err != nil {
		t.Fatalf("at the limit: %v", err)
	}
	if err := add(small, 2); !errors.Is(err, protocol.ErrShareSessionLimitReached) {
		t.Errorf("above the limit: got %v, want SHARE_SESSION_LIMIT_REACHED", err)
	}
	sessions.close(large)
	if err := add(small, 2); err != nil || sessions.partitionCount != 2 {
		t.Errorf("after a session has ended: %d partitions, %v", sessions.partitionCount, err)
	}
}
