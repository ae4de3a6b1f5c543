package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/ledger"
)

// A queue is a topic whose records the members of a share group divide. Workers fill and empty it, and one foreman has it begin, adds partitions,
// and sees to it that it ends empty. Everybody tells the Queue what brokers gave out and confirmed, and that knows what must not be.

// QueueTopic is that topic.
const QueueTopic = "jobs"

const queueGroup = "crew"

// QueuePlan is what a world's queue is like.
type QueuePlan struct {
	Lock       time.Duration // how long a record is locked for a worker
	Session    time.Duration // how long the group waits for a sign of a worker
	TriesMax   int16         // how often a record is given out
	Partitions int32         // at first
	Grows      bool          // it gets another one
	Latest     bool          // the group begins with the newest records, and else with the oldest
	Committed  bool          // … and gets none of open and aborted transactions
	Resets     bool          // in the end, everything is done once more
	Reign      func(p ledger.Partition, address string) (epoch int32, ok bool)
}

// Queue is what all workers of a world have in common.
type Queue struct {
	QueuePlan
	lanes   []*lane      // by partition
	writes  *Transacting // each write to the queue has its number there, also one that is no transaction
	open    bool         // the topic is there, and the group has its settings
	shared  bool         // the group has begun: a partition that comes later is read from its start
	closing bool         // no worker writes any more, and everybody empties the queue
	pausing bool         // everybody is to leave the group for a while
	over    bool         // … for good
	writers int          // workers that may write yet
	workers int          // that have not left for good
	resting int          // … and have left for a while
	round   int          // how often the group has begun anew
}

// lane is what is known of a partition of the queue.
type lane struct {
	ledger.Partition
	first   int64 // the group has to do everything from this offset on; -1: not known
	records map[int64]*job
	lost    int // answers that may have held records of it, and that nobody got

	stateKey string // the coordinator key of its share state
}

// NewQueue returns an empty one.
func NewQueue(p QueuePlan) *Queue {
	q := &Queue{QueuePlan: p, writes: NewTransacting(0)}
	for range p.Partitions {
		q.grow()
	}
	return q
}

// grow adds a partition.
func (q *Queue) grow() {
	l := &lane{Partition: ledger.Partition{Topic: QueueTopic, Index: int32(len(q.lanes))}, records: make(map[int64]*job)}
	if q.Latest && !q.shared {
		l.first = -1
	}
	q.lanes = append(q.lanes, l)
}

// job is what is known of a record.
type job struct {
	gifts     []*gift
	confirmed bool // that it is done
	at        task.Instant
	by        *gift
	unsure    bool // somebody said that it is done, and got no answer
}

// gift is a record that a worker was given once.
type gift struct {
	lane        *lane
	offset      int64
	count       int16
	reign       int32 // of the broker; -1: not known
	asked, told task.Instant
	from        *shareSession
	isBack      bool // the worker has said something of it
}

// job returns what is known of the record.
func (g *gift) job() *job { return g.lane.records[g.offset] }

// suspect is what was wrong if a session was there at that time.
type suspect struct {
	at   task.Instant
	what string
}

// give judges that a broker gives a record out.
func (q *Queue) give(g *gift, value []byte, violate func(invariant, detail string)) {
	l := g.lane
	j := l.records[g.offset]
	if j == nil {
		j = &job{}
		l.records[g.offset] = j
	}
	if l.first < 0 || g.offset < l.first {
		l.first = g.offset
	}
	say := func(invariant, format string, values ...any) {
		violate(invariant, fmt.Sprintf("offset %d of %s, given out for the time %d: ", g.offset, l, g.count)+fmt.Sprintf(format, values...))
	}
	if why := q.uncommitted(value); why != "" && q.Committed {
		say("GivenUncommitted", "%s", why)
	}
	if j.confirmed && (g.asked >= j.at || g.reign >= 0 && g.reign == j.by.reign && g.count > j.by.count) {
		say("DoneAgain", "it was done at %v", time.Duration(j.at))
	}
	if g.count > q.TriesMax {
		say("TriedTooOften", "%d times are allowed", q.TriesMax)
	}
	for _, before := range j.gifts {
		if g.reign < 0 || before.reign != g.reign {
			continue
		}
		if g.count == before.count || g.asked >= before.told && g.count < before.count {
			say("CountFell", "the same leader said %d before", before.count)
		}
		if g.count > before.count && !before.isBack && !before.from.isOver && g.told < before.asked.Add(q.Lock) {
			before.from.suspects = append(before.from.suspects, suspect{g.told, fmt.Sprintf(
				"offset %d of %s is given out for the time %d, and is locked for another worker, who got it at %v",
				g.offset, l, g.count, time.Duration(before.told))})
		}
	}
	j.gifts = append(j.gifts, g)
}

// uncommitted says why a group that reads committed records must not have this one yet, or nothing.
func (q *Queue) uncommitted(value []byte) string {
	v := parseValue(value)
	if int(v.Transaction) >= len(q.writes.History.Transactions) {
		return fmt.Sprintf("nobody has written %q", value)
	}
	switch written := &q.writes.History.Transactions[v.Transaction]; {
	case written.Ends == linearizability.Never:
		return "its transaction is open"
	case !written.Commits:
		return "its transaction was aborted"
	}
	return ""
}

// left returns one of the records that a log has, and that nobody has done, of those behind the group's first start. One that was given out as often as it may
// be is over, and an answer that nobody got may have had it.
func (q *Queue) left(l *lane, log []linearizability.CommittedRead) (offset int64, is bool) {
	for _, r := range log {
		j := l.records[r.Offset]
		if l.first < 0 || r.Offset < l.first {
			continue
		}
		if j == nil {
			j = &job{}
		}
		tries := l.lost
		for _, g := range j.gifts {
			tries = max(tries, int(g.count)+l.lost)
		}
		if !j.confirmed && !j.unsure && tries < int(q.TriesMax) {
			return r.Offset, true
		}
	}
	return 0, false
}

// again has the group begin anew: everything is to be done once more.
func (q *Queue) again() {
	q.round++
	for _, l := range q.lanes {
		l.records, l.first, l.lost = make(map[int64]*job), 0, q.workers // who left may have asked for some
	}
}

// tell says what is known of a record.
func (l *lane) tell(offset int64) string {
	j := l.records[offset]
	if j == nil {
		return "it was never given out"
	}
	text := ""
	for _, g := range j.gifts {
		text += fmt.Sprintf("given out at %v for the time %d by the leader of epoch %d; ", time.Duration(g.told), g.count, g.reign)
	}
	return text + fmt.Sprintf("%d answers were lost", l.lost)
}

// words are what a worker says of records of one partition.
type words struct {
	lane  *lane
	gifts []*gift // in the order of their offsets
	acks  []int8
	round int
}

// sort brings them into the order that brokers want.
func (w *words) sort() {
	slices.SortFunc(w.gifts, func(a, b *gift) int { return int(a.offset - b.offset) })
}
