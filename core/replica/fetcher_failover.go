package replica

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// A new leader commits nothing until its followers have fetched from it. Three things would delay
// that first fetch: a parked fetch for the leader's other partitions, the backoff after a fetch that
// arrives before the leader has applied its election, and a fetch that has been stuck since the
// broker was last a leader.

const (
	// failoverFetchWait bounds how long a leader parks a fetch while a failover is expected.
	failoverFetchWait = 100 * time.Millisecond
	// newLeaderBackoff is the first backoff for a leader that does not know its partition yet.
	newLeaderBackoff = 20 * time.Millisecond
)

// expectFailover shortens the fetches of all fetchers until just after a retry that is due after
// the backoff.
func (m *Manager) expectFailover(backoff time.Duration) {
	m.failoverUntil = max(m.failoverUntil, m.after(backoff+failoverFetchWait))
}

// fetchWait returns how long a leader may park the next fetch.
func (m *Manager) fetchWait() time.Duration {
	if m.env.Loop.Now() < m.failoverUntil {
		return min(m.options.FetchWaitMax, failoverFetchWait)
	}
	return m.options.FetchWaitMax
}

// abandonStaleFetch closes the connection if the request in flight is overdue and all its partitions
// have left. After a network partition, TCP may take seconds to retransmit it or its response.
func (f *fetcher) abandonStaleFetch() {
	if f.sessionSize == 0 && f.manager.env.Loop.Now() > f.responseDue {
		f.responseDue, f.abandoned, f.isClosed = task.Never, true, true
		f.peer.Close()
	}
}

// backoffAfter returns how long to delay a partition whose fetch has failed. If the leader's
// metadata may be behind, the backoff is the time since the leader change. It thus doubles with each
// attempt, up to replica.fetch.backoff.ms.
func (f *fetcher) backoffAfter(code protocol.Error) time.Duration {
	m := f.manager
	isLeaderBehind := code == protocol.ErrUnknownLeaderEpoch || code == protocol.ErrNotLeaderOrFollower ||
		code == protocol.ErrUnknownTopicId || code == protocol.ErrUnknownTopicOrPartition
	backoff := max(newLeaderBackoff, m.env.Loop.Now().Sub(f.lastAddition))
	if !isLeaderBehind || backoff >= m.options.FetchBackoff {
		return m.options.FetchBackoff
	}
	m.expectFailover(backoff)
	return backoff
}
