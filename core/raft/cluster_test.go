package raft

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/fuzz/sample"
)

// entry is a record of the log.
type entry struct {
	epoch record.LeaderEpoch
	value int
}

// member is one voter and its disk. Its writes become durable later, in order.
type member struct {
	id              int32
	node            *Node // nil while it is down
	log             []entry
	start           int // entries below start are in a snapshot and hidden from the node
	durableEnd      int
	truncations     int
	disk            disk
	writes          []write
	written         State // the last state submitted to the disk
	deferred        []deferredMessage
	lastLeaderEpoch int32 // the last epoch in which it was the leader
	checkedEnd      int   // the end of the committed prefix that has been checked
}

type disk struct {
	state State
	log   []entry
	start int
}

type write struct {
	log    bool // writes the log rather than the election state
	change func(*disk)
	done   func()
}

// deferredMessage is a message that is sent once the state is durable.
type deferredMessage struct {
	state State
	send  func()
}

func (m *member) Start() record.Offset      { return record.Offset(m.start) }
func (m *member) End() record.Offset        { return record.Offset(len(m.log)) }
func (m *member) DurableEnd() record.Offset { return record.Offset(m.durableEnd) }

func (m *member) EpochBeforeStart() record.LeaderEpoch {
	if m.start == 0 {
		return -1
	}
	return m.log[m.start-1].epoch
}

func (m *member) LastEpoch() record.LeaderEpoch {
	if len(m.log) == 0 {
		return -1
	}
	return m.log[len(m.log)-1].epoch
}

func (m *member) EpochEnd(epoch record.LeaderEpoch) (record.LeaderEpoch, record.Offset) {
	for i, e := range slices.Backward(m.log[m.start:]) {
		if e.epoch <= epoch {
			return e.epoch, record.Offset(m.start + i + 1)
		}
	}
	return epoch, m.Start()
}

// cluster is a set of voters on a network that drops, duplicates and reorders messages.
type cluster struct {
	t        *testing.T
	name     string
	random   *rand.Rand
	members  []*member
	inFlight []func()
	starts   uint64
	next     int

	snapshots     int // number of snapshots installed
	trimsLogs     bool
	falseRefusals bool // live leaders refuse some fetches

	leaders   map[int32]int32 // by epoch
	committed []entry         // everything that was ever committed
}

func newCluster(t *testing.T, voters int, seed uint64) *cluster {
	c := &cluster{
		t: t, name: fmt.Sprintf("%d voters, seed %d", voters, seed), random: rand.New(rand.NewPCG(seed, uint64(voters))),
		leaders: make(map[int32]int32),
	}
	for i := range voters {
		c.members = append(c.members, &member{id: int32(i + 1), disk: disk{state: Initial()}})
	}
	for _, m := range c.members {
		c.start(m)
	}
	return c
}

func (c *cluster) start(m *member) {
	c.starts++
	m.log, m.start, m.durableEnd, m.writes, m.deferred = slices.Clone(m.disk.log), m.disk.start, len(m.disk.log), nil, nil
	m.written, m.checkedEnd, m.lastLeaderEpoch = m.disk.state, 0, 0
	var voters []Voter
	for _, other := range c.members {
		voters = append(voters, Voter{ID: other.id})
	}
	m.node = New(Options{
		ID: m.id, Directory: protocol.UUID{byte(m.id)}, Voters: voters, Random: env.NewRandom(c.starts, c.random.Uint64()),
		FetchTicks: 10, ElectionTicks: 5, Committed: record.Offset(m.start),
	}, m.disk.state, m)
	c.afterCall(m)
}

// crash kills a voter. A prefix of its unsynced writes may survive.
func (c *cluster) crash(m *member) {
	for _, w := range m.writes[:c.random.IntN(len(m.writes)+1)] {
		w.change(&m.disk)
	}
	m.node = nil
}

// sync makes the oldest write durable.
func (c *cluster) sync(m *member) {
	if m.node == nil || len(m.writes) == 0 {
		return
	}
	w := m.writes[0]
	m.writes = m.writes[1:]
	w.change(&m.disk)
	w.done()
	c.afterCall(m)
}

// afterCall persists the node's state and sends its requests, as required after every call.
func (c *cluster) afterCall(m *member) {
	if s := m.node.State(); s != m.written {
		m.written = s
		m.writes = append(m.writes, write{false, func(d *disk) { d.state = s }, func() {
			for len(m.deferred) > 0 && m.deferred[0].state == s {
				c.inFlight = append(c.inFlight, m.deferred[0].send)
				m.deferred = m.deferred[1:]
			}
			m.node.OnPersisted(s)
		}})
	}
	if epoch, _ := m.node.Epoch(); m.node.Role() == Leader && m.lastLeaderEpoch != epoch {
		m.lastLeaderEpoch = epoch
		c.checkLeader(m, epoch)
		c.append(m, entry{record.LeaderEpoch(epoch), 0})
	}
	for _, r := range m.node.TakeRequests() {
		c.send(m, func() { c.deliver(m, r) })
	}
	c.checkCommitted(m)
}

// send sends a message once the state that it reflects is durable.
func (c *cluster) send(m *member, f func()) {
	if m.disk.state == m.written && len(m.deferred) == 0 {
		c.inFlight = append(c.inFlight, f)
		return
	}
	m.deferred = append(m.deferred, deferredMessage{m.written, f})
}

func (c *cluster) append(m *member, all ...entry) {
	m.log = append(m.log, all...)
	end, cuts := len(m.log), m.truncations
	m.writes = append(m.writes, write{true, func(d *disk) { d.log = append(d.log, all...) }, func() {
		if m.truncations == cuts {
			m.durableEnd = end
			m.node.OnDurable()
		}
	}})
}

func (c *cluster) truncate(m *member, end int) {
	m.log, m.durableEnd = slices.Clone(m.log[:end]), min(m.durableEnd, end)
	m.truncations++
	cuts := m.truncations
	m.writes = append(m.writes, write{true, func(d *disk) { d.log = slices.Clone(d.log[:end]) }, func() {
		if m.truncations == cuts {
			m.durableEnd = end
		}
	}})
}

// deliver passes a request to its target and the response back to the sender.
func (c *cluster) deliver(from *member, r Request) {
	to := c.members[r.To-1]
	if to.node == nil {
		return
	}
	var answer Response
	switch {
	case r.Vote != nil:
		answer = to.node.HandleVote(*r.Vote)
	case r.Begin != nil:
		answer, _ = to.node.HandleBeginEpoch(*r.Begin)
	case r.End != nil:
		answer, _ = to.node.HandleEndEpoch(*r.End)
	}
	c.afterCall(to)
	asker := from.node
	c.send(to, func() {
		if from.node != asker || asker == nil {
			return // the sender has restarted
		}
		if r.Vote != nil {
			from.node.HandleVoteResponse(r.Vote, r.To, answer)
		} else {
			from.node.HandleEpochResponse(answer)
		}
		c.afterCall(from)
	})
}

// fetch sends a follower's next Fetch to its leader.
func (c *cluster) fetch(m *member) {
	if m.node == nil {
		return
	}
	leader, f, ok := m.node.NextFetch()
	if !ok {
		return
	}
	asker := m.node
	c.send(m, func() {
		to := c.members[leader-1]
		if isRefused := to.node == nil || c.falseRefusals && c.random.IntN(4) == 0; isRefused {
			asker.OnLeaderRefused(f.Epoch)
			return
		}
		a := to.node.HandleFetch(f)
		var records, snapshot []entry
		switch {
		case a.NeedsSnapshot:
			snapshot = slices.Clone(to.log[:to.start+c.random.IntN(int(to.node.Committed())-to.start+1)])
			c.snapshots++
		case a.Error == protocol.ErrNone && !a.Diverges:
			records = slices.Clone(to.log[f.Offset:])
			records = records[:min(len(records), 1+c.random.IntN(4))]
		}
		c.afterCall(to)
		c.send(to, func() {
			if m.node == asker && asker != nil {
				c.handleFetchResponse(m, f, a, records, snapshot)
			}
		})
	})
}

func (c *cluster) handleFetchResponse(m *member, f Fetch, a FetchResponse, records, snapshot []entry) {
	switch accepted, offset := m.node.HandleFetchResponse(f, a); accepted {
	case Append:
		if len(records) > 0 {
			c.append(m, records...)
		}
		m.node.UpdateCommitted(a.Epoch, a.HighWatermark)
	case Truncate:
		c.truncate(m, int(offset))
	case InstallSnapshot:
		c.restore(m, snapshot)
	case CommittedDiverged:
		c.t.Fatalf("%s: voter %d: unexpected response %+v to %+v", c.name, m.id, a, f)
	case Ignore:
	}
	c.afterCall(m)
}

// trimLog replaces a committed prefix of a voter's log with a snapshot.
func (c *cluster) trimLog(m *member) {
	if m.node != nil {
		start := m.start + c.random.IntN(int(m.node.Committed())-m.start+1)
		m.start = start
		m.writes = append(m.writes, write{true, func(d *disk) { d.start = max(d.start, start) }, func() {}})
	}
}

// restore replaces a voter's log with a snapshot.
func (c *cluster) restore(m *member, snapshot []entry) {
	end := len(snapshot)
	if end < int(m.node.Committed()) {
		c.t.Fatalf("%s: voter %d has %d records committed, and gets a snapshot of %d", c.name, m.id, m.node.Committed(), end)
	}
	m.log, m.start, m.durableEnd = snapshot, end, end
	m.truncations++
	// a snapshot is installed once durable, and supersedes pending log writes
	m.disk.log, m.disk.start = slices.Clone(snapshot), end
	m.writes = slices.DeleteFunc(m.writes, func(w write) bool { return w.log })
	m.node.OnSnapshotInstalled(record.Offset(end))
}

// checkLeader checks election safety and leader completeness.
func (c *cluster) checkLeader(m *member, epoch int32) {
	if other, ok := c.leaders[epoch]; ok {
		c.t.Fatalf("%s: epoch %d has the leaders %d and %d", c.name, epoch, other, m.id)
	}
	c.leaders[epoch] = m.id
	if len(m.log) < len(c.committed) || !slices.Equal(m.log[:len(c.committed)], c.committed) {
		c.t.Fatalf("%s: voter %d leads in epoch %d with %v, and %v is committed", c.name, m.id, epoch, m.log, c.committed)
	}
}

// checkCommitted checks that a voter's committed prefix is durable and agrees with all others.
func (c *cluster) checkCommitted(m *member) {
	end := int(m.node.Committed())
	if end > len(m.disk.log) || end < m.checkedEnd {
		c.t.Fatalf("%s: voter %d reports %d records committed, previously %d, and has %d durable", c.name, m.id, end, m.checkedEnd, len(m.disk.log))
	}
	for i := m.checkedEnd; i < end; i++ {
		if i == len(c.committed) {
			c.committed = append(c.committed, m.log[i])
		}
		if c.committed[i] != m.log[i] || c.committed[i] != m.disk.log[i] {
			c.t.Fatalf("%s: voter %d has %v committed at %d, and it was %v", c.name, m.id, m.log[i], i, c.committed[i])
		}
	}
	m.checkedEnd = end
}

// checkLogs checks log matching: logs with the same epoch at an offset are equal up to that offset.
func (c *cluster) checkLogs() {
	for i, a := range c.members {
		for _, b := range c.members[:i] {
			for k := min(len(a.log), len(b.log)) - 1; k >= 0; k-- {
				if a.log[k].epoch == b.log[k].epoch {
					if !slices.Equal(a.log[:k+1], b.log[:k+1]) {
						c.t.Fatalf("%s: voters %d and %d differ before offset %d: %v, %v", c.name, a.id, b.id, k, a.log, b.log)
					}
					break
				}
			}
		}
	}
}

// propose appends a record if the member is the leader.
func (c *cluster) propose(m *member) {
	if m.node != nil && m.node.Role() == Leader {
		c.next++
		epoch, _ := m.node.Epoch()
		c.append(m, entry{record.LeaderEpoch(epoch), c.next})
	}
}

// step performs one random action.
func (c *cluster) step(crashes bool) {
	m := c.members[c.random.IntN(len(c.members))]
	switch n := c.random.IntN(100); {
	case n < 40 && len(c.inFlight) > 0:
		i := c.random.IntN(len(c.inFlight))
		f := c.inFlight[i]
		if c.random.IntN(10) > 0 { // otherwise the message is duplicated
			c.inFlight = slices.Delete(c.inFlight, i, i+1)
		}
		if c.random.IntN(10) > 0 { // otherwise the message is dropped
			f()
		}
	case n < 60:
		c.sync(m)
	case n < 75:
		c.fetch(m)
	case n < 90:
		if m.node != nil {
			m.node.Tick()
			c.afterCall(m)
		}
	case n < 97:
		c.propose(m)
	case n < 98 && c.trimsLogs && c.random.IntN(2) == 0:
		c.trimLog(m)
	case n < 98 && m.node != nil:
		m.node.Resign()
		c.afterCall(m)
	case crashes && m.node != nil:
		c.crash(m)
	case m.node == nil:
		c.start(m)
	}
}

// runUntilCommitted runs without faults and returns the ticks until a record is committed on all
// voters.
func (c *cluster) runUntilCommitted(ticks int) int {
	c.next++
	mark := c.next
	proposed := int32(0)
	for tick := range ticks {
		for _, m := range c.members {
			if m.node == nil {
				continue
			}
			m.node.Tick()
			c.afterCall(m)
			if epoch, _ := m.node.Epoch(); m.node.IsEstablished() && epoch != proposed {
				proposed = epoch
				c.append(m, entry{record.LeaderEpoch(epoch), mark})
			}
		}
		for range 4 {
			for _, m := range c.members {
				for m.node != nil && len(m.writes) > 0 {
					c.sync(m)
				}
				c.fetch(m)
			}
			flying := c.inFlight
			c.inFlight = nil
			for _, f := range flying {
				f()
			}
		}
		if !slices.ContainsFunc(c.members, func(m *member) bool {
			return m.node != nil && !slices.ContainsFunc(m.log[:m.node.Committed()], func(e entry) bool { return e.value == mark })
		}) {
			return tick
		}
	}
	return -1
}

// Under message loss, duplication, reordering and crashes, each epoch has one leader, committed
// records survive, and a live majority makes progress.
func TestVotersAgree(t *testing.T) {
	seeds, steps := sample.Size(t, 200, 1500), 1500
	if testing.Short() {
		seeds = 200
	}
	longest, committed, epochs, snapshots := 0, 0, 0, 0
	for _, voters := range []int{1, 3, 5} {
		for seed := range uint64(seeds) {
			c := newCluster(t, voters, seed)
			c.trimsLogs = seed%4 > 0
			if seed%3 > 0 { // bootstrapping needs all voters
				if c.runUntilCommitted(200) < 0 {
					t.Fatalf("%s: no initial leader", c.name)
				}
			}
			c.falseRefusals = seed%5 == 0
			for range steps {
				c.step(true)
			}
			c.falseRefusals = false
			c.checkLogs()
			down := c.stopMinority()
			took := c.runUntilCommitted(400)
			if took < 0 {
				for _, m := range c.members {
					if m.node != nil {
						t.Logf("%d: %v %+v %d records", m.id, m.node.Role(), m.node.State(), len(m.log))
					}
				}
				t.Fatalf("%s: with %d voters down, nothing is committed any more", c.name, down)
			}
			c.checkLogs()
			longest, committed, epochs = max(longest, took), committed+len(c.committed), epochs+len(c.leaders)
			snapshots += c.snapshots
		}
	}
	t.Logf("%d records committed in %d epochs, %d snapshots; the longest recovery took %d ticks", committed, epochs, snapshots, longest)
	if committed < 10*seeds || epochs < 6*seeds || snapshots < seeds/10 {
		t.Errorf("too little happened: %d records, %d epochs, %d snapshots", committed, epochs, snapshots)
	}
}

// stopMinority keeps at most a minority down, starts the other voters and returns how many are
// down. Voters with empty logs do not count toward the majority: they must first catch up with a
// leader.
func (c *cluster) stopMinority() (down int) {
	useful := 0
	for _, m := range c.members {
		if !m.disk.state.IsNewVoter && len(m.disk.log) > 0 {
			useful++
		}
	}
	for _, m := range c.members {
		isUseful := !m.disk.state.IsNewVoter && len(m.disk.log) > 0
		if down < (len(c.members)-1)/2 && isUseful && useful > len(c.members)/2+1 && c.random.IntN(2) == 0 {
			if m.node != nil {
				c.crash(m)
			}
			down++
			useful--
		} else if m.node == nil {
			c.start(m)
		}
	}
	return down
}
