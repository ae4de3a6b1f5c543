package core

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// isRoutine reports whether healthy clients of a healthy cluster may get the error all the time.
// Every other error is a rejection. Those of a failover are too, because they must not last.
func (e RequestError) isRoutine() bool {
	switch e.Error {
	case protocol.ErrMemberIdRequired, protocol.ErrRebalanceInProgress, protocol.ErrStaleMemberEpoch,
		protocol.ErrConcurrentTransactions, protocol.ErrUnstableOffsetCommit, protocol.ErrDuplicateSequenceNumber,
		protocol.ErrFetchSessionIdNotFound, protocol.ErrInvalidFetchSessionEpoch, protocol.ErrUnknownSubscriptionId:
		return true // steps of a protocol
	case protocol.ErrTopicAlreadyExists, protocol.ErrElectionNotNeeded, protocol.ErrNoReassignmentInProgress,
		protocol.ErrGroupIdNotFound, protocol.ErrTransactionalIdNotFound, protocol.ErrResourceNotFound,
		protocol.ErrSecurityDisabled, protocol.ErrDelegationTokenAuthDisabled:
		return true // results of tools that poll or reconcile
	}
	return e.APIKey == protocol.KeyApiVersions && e.Error == protocol.ErrUnsupportedVersion
}

func (e RequestError) id() int32 { return int32(e.APIKey)<<16 | int32(uint16(e.Error)) }

// rejectionPause is the time without a rejection that ends a streak. The sample alert has the same.
const rejectionPause = 10 * time.Minute

// rejectionStreak is the latest run of one kind of rejection.
type rejectionStreak struct {
	RequestError
	first, last task.Instant
}

func (s *rejectionStreak) hasEnded(now task.Instant) bool { return now.Sub(s.last) > rejectionPause }

func (b *Broker) recordRejection(e RequestError) {
	now := b.env.Loop.Now()
	if s := b.rejections.At(e.id()); s != nil && !s.hasEnded(now) {
		s.last = now
		return
	}
	b.rejections.Set(e.id(), &rejectionStreak{e, now, now})
}

func (b *Broker) countRejections() map[RequestError]int64 {
	counts := make(map[RequestError]int64)
	for _, s := range b.rejections.All {
		counts[s.RequestError] = b.requestErrors[s.RequestError]
	}
	if b.handlers == nil {
		return counts
	}
	for code, partitions := range b.handlers.ProduceErrors().All { // these include acks=0, which has no response
		if e := (RequestError{protocol.KeyProduce, code}); !e.isRoutine() {
			counts[e] = max(counts[e], partitions)
		}
	}
	return counts
}
