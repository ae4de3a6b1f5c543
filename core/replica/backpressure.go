package replica

import (
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Backpressure slows acks=all producers to the pace of replication (rule S23). A batch is always
// appended. If its partition is congested afterwards, the producer's connection starts no further
// request until the congestion is over. A partition is congested while
//
//   - an in-sync follower has more than a window of bytes left to fetch;
//   - an in-sync follower has not caught up for a quarter of replica.lag.time.max.ms: the backlog
//     is drained, because only reaching the log end keeps the follower in the ISR; or
//   - a follower outside the ISR is catching up, and producers have appended a window more than
//     half of what it has fetched.
//
// A follower that has stopped fetching causes no congestion. One that waits for the leader's disk
// has not stopped.

const (
	// catchUpFetchTimeout is how long producers wait for the next fetch of a follower outside the
	// ISR. A follower that needs longer for one fetch is too slow to be waited for.
	catchUpFetchTimeout = time.Second
	// congestionPollInterval is how often paused producers are checked for deadlines and stalled
	// followers.
	congestionPollInterval = 50 * time.Millisecond
)

// backlog is a leader's account of the bytes that one follower has to fetch from one partition.
type backlog struct {
	bytes  int          // appended with acks=all while the follower was in sync, and not fetched yet
	sent   int          // in the last fetch response
	sentAt task.Instant // when the last fetch response was sent

	awaitsRead bool // counted in catchUp.reads
}

// catchUp is the account of one follower broker for all partitions on which it is out of sync. They
// share it because they share the follower's bandwidth.
type catchUp struct {
	debt  int          // bytes appended with acks=all, minus half of the bytes fetched
	until task.Instant // the follower counts as stalled from then on

	reads      int          // pending disk reads of the leader that the follower waits for
	readsUntil task.Instant // when producers stop waiting for those reads
}

// pausedProducer is a connection that waits for one partition.
type pausedProducer struct {
	partition *Partition
	deadline  task.Instant
	resume    func()
}

// backpressure holds the paused producers of a broker.
type backpressure struct {
	manager   *Manager
	catchUps  map[int32]catchUp // by broker
	paused    []pausedProducer  // in FIFO order, so that no connection starves
	poll      task.Timer
	scheduled bool // release is queued on the loop
}

// window returns the backlog that keeps a follower busy: one fetch in flight and one ready.
func (b *backpressure) window() int {
	o := &b.manager.options
	return 2 * min(o.PartitionBytesMax, o.FetchBytesMax)
}

// Charge accounts for a batch that a producer has just appended with acks=all. It reports whether
// the producer has to pause until AwaitFollowers resumes it.
func (p *Partition) Charge(bytes int) (mustPause bool) {
	if mutant.On(mutant.NoBackpressure) {
		return false
	}
	if p.followers.Len() == 0 {
		return false
	}
	b := &p.manager.backpressure
	p.chargedEnd = p.Log.End()
	for id, f := range p.followers.All {
		if p.countsForHighWatermark(id) {
			f.backlog.bytes += bytes
		} else if p.isCatchingUp(id, f) {
			c := b.catchUps[id]
			c.debt += bytes
			b.catchUps[id] = c
		}
	}
	return p.pausedProducers > 0 || p.isCongested()
}

// AwaitFollowers calls resume once, when the partition is no longer congested or shortly after the
// deadline. It does not call resume before it returns.
func (p *Partition) AwaitFollowers(deadline task.Instant, resume func()) {
	b := &p.manager.backpressure
	p.pausedProducers++
	b.paused = append(b.paused, pausedProducer{p, deadline, resume})
	b.armPoll()
}

// countsForHighWatermark reports whether the follower is in the maximal ISR.
func (p *Partition) countsForHighWatermark(id int32) bool {
	return slices.Contains(p.isr, id) || slices.Contains(p.isrState.joining, id)
}

// isCatchingUp reports whether producers leave room for a follower outside the ISR. They do not for
// a throttled replica, which the operator wants to be slower than the clients, nor for one that could
// not join the ISR after it has caught up.
func (p *Partition) isCatchingUp(id int32, f *follower) bool {
	if mutant.On(mutant.CatchUpUnpaced) {
		return false
	}
	c, now := p.manager.backpressure.catchUps[id], p.manager.env.Loop.Now()
	isFetching := now < c.until && now.Sub(f.lastFetchTime) <= catchUpFetchTimeout
	awaitsLeader := c.reads > 0 && now < c.readsUntil
	return p.lacksCommitted(f.durableEnd) && (isFetching || awaitsLeader) && !p.isThrottled(id) && !p.isKeptOut(id)
}

// FollowerAwaitsRead records that the follower's fetch needs a read from this leader's disk. Until
// the read ends, a follower outside the ISR counts as catching up. The first read after a restart
// can take seconds, because it rebuilds the index of the active segment; unpaced producers would
// gain hundreds of megabytes in that time.
func (p *Partition) FollowerAwaitsRead(id int32, read *task.Pending[task.Done]) {
	f := p.followers.At(id)
	if f == nil || f.backlog.awaitsRead || p.countsForHighWatermark(id) || p.isThrottled(id) {
		return
	}
	b := &p.manager.backpressure
	c := b.catchUps[id]
	if c.reads++; c.reads == 1 {
		c.readsUntil = p.manager.after(p.manager.options.LagMax / 4)
	}
	b.catchUps[id], f.backlog.awaitsRead = c, true
	read.Then(func(task.Done, error) {
		c := b.catchUps[id]
		c.reads--
		b.catchUps[id], f.backlog.awaitsRead = c, false
	})
}

func (p *Partition) isCongested() bool {
	m := p.manager
	if p.role != roleLeader || m.stopped {
		return false
	}
	now, window, stallTimeout := m.env.Loop.Now(), m.backpressure.window(), m.options.LagMax/4
	for id, f := range p.followers.All {
		switch {
		case f.durableEnd < 0 || f.durableEnd >= p.chargedEnd:
		case !p.countsForHighWatermark(id):
			if m.backpressure.catchUps[id].debt > window && p.isCatchingUp(id, f) {
				return true
			}
		case now.Sub(f.lastFetchTime) > stallTimeout: // the follower has stalled
		case f.backlog.bytes > window, now.Sub(f.lastCaughtUpTime) > stallTimeout:
			return true
		}
	}
	return false
}

// creditFetch accounts for the last fetch response once the follower's offset has advanced. Bytes
// that a follower fetches repeatedly without storing them earn no credit.
func (p *Partition) creditFetch(id int32, f *follower) {
	b, now := &p.manager.backpressure, p.manager.env.Loop.Now()
	sent := f.backlog.sent
	f.backlog.bytes, f.backlog.sent = max(f.backlog.bytes-sent, 0), 0
	if f.durableEnd >= p.chargedEnd {
		f.backlog.bytes = 0
	}
	if sent > 0 && !p.countsForHighWatermark(id) && now.Sub(f.backlog.sentAt) <= catchUpFetchTimeout {
		c := b.catchUps[id]
		if now >= c.until || !p.lacksCommitted(f.durableEnd) {
			c.debt = 0
		}
		c.debt, c.until = max(c.debt-sent/2, 0), now.Add(catchUpFetchTimeout)
		b.catchUps[id] = c
	}
	if len(b.paused) > 0 && !b.scheduled {
		b.scheduled = true
		p.manager.env.Loop.Later(b.release)
	}
}

// release resumes the producers that need not wait any longer. A resumed connection starts its next
// request at once, which may congest the partition again for the producers behind it.
func (b *backpressure) release() {
	b.scheduled = false
	now, count, kept := b.manager.env.Loop.Now(), len(b.paused), 0
	for i := range count {
		w := b.paused[i]
		if now < w.deadline && w.partition.isCongested() {
			b.paused[kept] = w
			kept++
			continue
		}
		w.partition.pausedProducers--
		w.resume() // may append to b.paused
	}
	b.paused = slices.Delete(b.paused, kept, count)
	b.armPoll()
}

func (b *backpressure) armPoll() {
	switch {
	case len(b.paused) == 0:
		b.poll.Stop()
	case !b.poll.IsSet():
		b.manager.env.Loop.Arm(&b.poll, b.manager.after(congestionPollInterval), b.release)
	}
}

// producerPacing is a partition's part of the backpressure state.
type producerPacing struct {
	chargedEnd      record.Offset // the log end after the last batch that was charged
	pausedProducers int           // entries of backpressure.paused
}
