package api

import (
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/security"
	"barnabas/core/task"
)

// session is one client's. A fetch looks at those of its partitions that are due, and at no other: a follower has thousands that are quiet.
// A partition is due when the client has named it, when something has changed there since, and as long as there is more to say of it.
type session struct {
	id        int32
	epoch     int32 // of the next request
	owner     security.Principal
	replica   int32            // the follower's broker; -1 for a consumer
	following *replica.Session // of a follower
	byTopicID bool
	began     task.Instant
	used      task.Instant
	partition map[sessionKey]*sessionPartition
	due       []*sessionPartition // in the order in which they are looked at
	again     []*sessionPartition // the same, after those: what the last answer had records of
	entered   bool                // a request is changing it, in turns
	fetch     *fetch              // that is being answered
	woken     bool                // that will look again
	watchers  replica.Watchers    // of its partitions
	over      bool                // it is not among the sessions any more
}

type sessionKey struct {
	topic string
	id    protocol.UUID
	index int32
}

// sessionPartition is what the client wants of a partition, and what it was told.
type sessionPartition struct {
	session       *session
	key           sessionKey
	asked         protocol.FetchPartition
	highWatermark int64 // -1: it was told nothing, or an error
	logStart      int64
	isDue         bool
	isSettled     bool             // the last look has left nothing to send
	had           bool             // records, in the answer that is on its way
	gone          bool             // it is not of the session any more
	watcher       *replica.Watcher // nil: nobody tells when something changes
	changed       func()           // what it calls
}

// change notes what an incremental request adds, alters and takes away. It says whether there is room for that.
func (all *sessions) change(t *task.Task, s *session, m *protocol.FetchRequest) bool {
	for i := range m.Topics {
		for _, asked := range m.Topics[i].Partitions {
			if all.want(s, &m.Topics[i], asked); s.replica < 0 && all.partitions > all.partitionsMax {
				return false
			}
			all.turns.handled(t, 1)
		}
	}
	for i := range m.ForgottenTopicsData {
		if mutant.On(mutant.ForgottenStays) {
			break
		}
		topic := &m.ForgottenTopicsData[i]
		for _, index := range topic.Partitions {
			key := sessionKey{topic.Topic, topic.TopicId, index}
			if p := s.partition[key]; p != nil {
				p.leave(all.replicas)
				delete(s.partition, key)
				all.count(s, -1)
			}
			all.turns.handled(t, 1)
		}
	}
	return true
}

// want notes that the session has a partition, and what is asked of it.
func (all *sessions) want(s *session, topic *protocol.FetchTopic, asked protocol.FetchPartition) {
	key := sessionKey{topic.Topic, topic.TopicId, asked.Partition}
	p := s.partition[key]
	if p == nil {
		p = &sessionPartition{session: s, key: key, highWatermark: -1, logStart: -1}
		p.changed = func() {
			p.watcher = nil
			p.becomeDue()
			s.wake(all.replicas)
		}
		s.partition[key] = p
		all.count(s, 1)
	}
	if mutant.On(mutant.SessionKeepsOldOffset) && p.asked.PartitionMaxBytes != 0 {
		asked = p.asked
	}
	p.asked = asked
	p.becomeDue()
}

// count counts partitions that a client's session has more. One that another request ended meanwhile has none.
func (all *sessions) count(s *session, more int) {
	if !s.over && s.replica < 0 {
		all.partitions += more
	}
}

func (p *sessionPartition) becomeDue() {
	if !p.isDue && !p.gone {
		p.isDue = true
		p.session.due = append(p.session.due, p)
	}
}

// wake has the fetch that waits look again, when everybody was told what has changed just now.
func (s *session) wake(replicas *replica.Manager) {
	if s.fetch == nil || s.woken {
		return
	}
	s.woken = true
	replicas.WhenTold(func() {
		if s.woken = false; s.fetch != nil {
			if mutant.On(mutant.FollowersWokenLate) && s.replica >= 0 {
				s.wakeLate()
				return
			}
			s.fetch.wake()
		}
	})
}

// wakeLate is the mutant's.
func (s *session) wakeLate() {
	loop := s.fetch.handlers.env.Loop
	loop.At(loop.Now().Add(20*time.Millisecond), func() {
		if s.fetch != nil {
			s.fetch.wake()
		}
	})
}

// watch has the partition become due when something changes there. Call it before the partition is read.
func (p *sessionPartition) watch(at *replica.Partition) {
	if p.watcher != nil || p.session.over {
		return
	}
	p.watcher = &replica.Watcher{Notify: p.changed, Of: &p.session.watchers}
	if p.session.replica >= 0 {
		at.WatchAppends(p.watcher)
	} else {
		at.Watch(p.watcher)
	}
}

// leave takes the partition out of its session.
func (p *sessionPartition) leave(replicas *replica.Manager) {
	p.gone = true
	p.watcher.GiveUp()
	if at := replicas.Find(p.key.id, p.key.index); at != nil && p.session.following != nil {
		at.FollowerLeaves(p.session.following)
	}
}

// look returns what is due, as a full request would name it.
func (c *fetchContext) look() (topics []protocol.FetchTopic) {
	c.take()
	for _, p := range c.looked {
		last := len(topics) - 1
		if last < 0 || topics[last].Topic != p.key.topic || topics[last].TopicId != p.key.id {
			topics = append(topics, protocol.FetchTopic{Topic: p.key.topic, TopicId: p.key.id})
			last++
		}
		topics[last].Partitions = append(topics[last].Partitions, p.asked)
	}
	return topics
}

// take begins a look at what is due.
func (c *fetchContext) take() {
	s := c.session
	c.looked = c.looked[:0]
	for _, p := range slices.Concat(s.due, s.again) {
		if p.isDue, p.isSettled, p.had = false, false, false; !p.gone {
			c.looked = append(c.looked, p)
		}
	}
	s.due, s.again = nil, nil
}

// dueNow returns how many partitions the next look is about.
func (s *session) dueNow() int { return len(s.due) + len(s.again) }

// keep has the next look begin with those partitions of this one that there is more to say of. What the answer has records of comes last.
func (c *fetchContext) keep() {
	s := c.session
	changed := s.due // since the look
	s.due = nil
	for _, p := range c.looked {
		switch {
		case p.isSettled || p.isDue || p.gone:
		case p.had:
			p.isDue = true
			s.again = append(s.again, p)
		default:
			p.becomeDue()
		}
	}
	s.due = append(s.due, changed...)
	c.looked = c.looked[:0]
}

// stay ends a look without an answer. What the client was not told stays due.
func (c *fetchContext) stay(answer *protocol.FetchResponse) {
	if !c.incremental {
		return
	}
	n := 0
	for i := range answer.Responses {
		for k := range answer.Responses[i].Partitions {
			p := c.looked[n]
			p.isSettled = p.isSettled && !p.isNews(&answer.Responses[i].Partitions[k])
			n++
		}
	}
	c.keep()
}

// leave makes the answer what the session wants: of an incremental one, only what is news; a new session's id in a full
// one.
func (c *fetchContext) leave(t *task.Task, answer *protocol.FetchResponse) {
	switch {
	case c.begin:
		if c.session = c.sessions.begin(t, c); c.session != nil {
			answer.SessionId = c.session.id
			c.take()
			c.tellAll(t, answer)
			c.keep()
		}
	case c.incremental:
		answer.SessionId = c.session.id
		c.tell(answer)
		c.keep()
	}
}

// tellAll notes what the client is told by the answer to a full fetch.
func (c *fetchContext) tellAll(t *task.Task, answer *protocol.FetchResponse) {
	for i := range answer.Responses {
		topic := &answer.Responses[i]
		for k := range topic.Partitions {
			if p := c.session.partition[sessionKey{topic.Topic, topic.TopicId, topic.Partitions[k].PartitionIndex}]; p != nil {
				p.tell(&topic.Partitions[k])
			}
			c.sessions.turns.handled(t, 1)
		}
	}
}

// tell notes what the client is told, and takes out of the answer what it knows.
func (c *fetchContext) tell(answer *protocol.FetchResponse) {
	n := 0
	topics := answer.Responses[:0]
	for _, topic := range answer.Responses {
		rows := topic.Partitions[:0]
		for i := range topic.Partitions {
			p, row := c.looked[n], &topic.Partitions[i]
			if n++; p.isNews(row) {
				rows = append(rows, *row)
			}
			p.tell(row)
		}
		if topic.Partitions = rows; len(rows) > 0 {
			topics = append(topics, topic)
		}
	}
	answer.Responses = topics
}

// isNews says whether the client does not know what the row says.
func (p *sessionPartition) isNews(row *protocol.FetchPartitionData) bool {
	watermarkChanged := row.HighWatermark != p.highWatermark
	if mutant.On(mutant.WatermarkWithRecords) && p.session.replica >= 0 {
		watermarkChanged = false
	}
	return row.ErrorCode != protocol.ErrNone || row.Records.Len() > 0 || watermarkChanged ||
		row.LogStartOffset != p.logStart || row.DivergingEpoch.Epoch >= 0 || row.PreferredReadReplica >= 0
}

// tell notes what the client is told. After an error that is nothing: when it is over the client is told so.
func (p *sessionPartition) tell(row *protocol.FetchPartitionData) {
	p.highWatermark, p.logStart, p.had = row.HighWatermark, row.LogStartOffset, row.Records.Len() > 0
	if row.ErrorCode != protocol.ErrNone {
		p.highWatermark = -1
	}
}
