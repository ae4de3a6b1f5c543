package quorum

import (
	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// lag is what the leader remembers of a voter's fetches, for operators and for voter changes.
type lag struct {
	directory protocol.UUID
	fetched   env.Timestamp // when it last fetched; -1: it has not in this epoch
	caughtUp  env.Timestamp // when it last had all that the log had at that time; -1: not in this epoch
	end       record.Offset // of the log when it last fetched
	has       record.Offset // of the log, by then

	arrived    task.Instant     // when the last fetch arrived, on the monotonic clock
	connection *wire.Connection // of the last fetch
}

func (q *Quorum) forgetFetches() {
	q.lags, q.observers = ordered.Map[int32, *lag]{}, ordered.Map[int32, *lag]{}
}

// noteFetch remembers a voter's fetch. Who asks for what lies behind the end of the last time had caught up with that time.
func (q *Quorum) noteFetch(f raft.Fetch, c *wire.Connection) {
	all := &q.observers
	if q.isVoter(f.Replica, f.Directory) {
		all = &q.lags
	}
	seen := q.lagOf(all, f.Replica)
	if seen == nil {
		return
	}
	seen.directory, seen.arrived, seen.connection = f.Directory, q.env.Loop.Now(), c
	now := q.env.Clock.Wall()
	switch {
	case f.Offset >= q.log.End():
		seen.caughtUp = now
	case f.Offset >= seen.end:
		seen.caughtUp = seen.fetched
	}
	seen.fetched, seen.end, seen.has = now, q.log.End(), f.Offset
}

// isLive reports whether a voter is this node, or has fetched recently over a connection that is
// still open. An idle voter fetches at least once per fetchWaitMax.
func (q *Quorum) isLive(id int32) bool {
	seen, ok := q.lags.Get(id)
	return id == q.options.Self ||
		ok && !seen.connection.Closed() && q.env.Loop.Now().Sub(seen.arrived) < 2*fetchWaitMax
}

// observersMost bounds how many observers are remembered, and observerPatience for how long one is that does not fetch any more.
const (
	observersMost    = 10_000
	observerPatience = 5 * 60 * 1000
)

// lagOf returns what is known of a replica, or nil for who is none.
func (q *Quorum) lagOf(all *ordered.Map[int32, *lag], id int32) *lag {
	if seen, ok := all.Get(id); ok {
		return seen
	}
	if id < 0 || id == q.options.Self || all.Len() >= observersMost {
		return nil
	}
	seen := &lag{fetched: -1, caughtUp: -1}
	all.Set(id, seen)
	return seen
}
