package api

import (
	"errors"
	"testing"

	"barnabas/core/protocol"
)

func TestShareSessionPartitionsAreBounded(t *testing.T) {
	var sessions shareSessions
	add := func(session *shareSession, count int) error {
		topic := protocol.ShareFetchFetchTopic{Partitions: make([]protocol.ShareFetchFetchPartition, count)}
		for i := range topic.Partitions {
			topic.Partitions[i].PartitionIndex = int32(i)
		}
		return sessions.want(session, []protocol.ShareFetchFetchTopic{topic})
	}
	large := &shareSession{key: "large", byID: map[placeID]*sharePlace{}}
	small := &shareSession{key: "small", byID: map[placeID]*sharePlace{}}
	if err := errors.Join(add(large, sharePlacesMost-1), add(small, 1), add(small, 1)); err != nil {
		t.Fatalf("at the limit: %v", err)
	}
	if err := add(small, 2); !errors.Is(err, protocol.ErrShareSessionLimitReached) {
		t.Errorf("above the limit: got %v, want SHARE_SESSION_LIMIT_REACHED", err)
	}
	sessions.end(large)
	if err := add(small, 2); err != nil || sessions.places != 2 {
		t.Errorf("after a session has ended: %d partitions, %v", sessions.places, err)
	}
}
