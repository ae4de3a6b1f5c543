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

// fetchSession is one client's. A fetch looks at those of its partitions that are due, and at no other: a follower has thousands that are quiet.
// A partition is due when the client has named it, when something has changed there since, and as long as there is more to say of it.
type fetchSession struct {
	id          int32
	epoch       int32 // of the next request
	owner       security.Principal
	replicaID   int32            // the follower's broker; -1 for a consumer
	follower    *replica.Session // of a follower
	byTopicID   bool
	createdAt   task.Instant
	lastUsed    task.Instant
	partitions  map[fetchSessionKey]*cachedPartition
	dirty       []*cachedPartition   // in the order in which they are looked at
	dirtyLast   []*cachedPartition   // the same, after those: what the last answer had records of
	isUpdating  bool                 // a request is changing it, in turns
	inFlight    *fetchOp             // that is being answered
	wakePending bool                 // that will look again
	watchers    replica.WatcherGroup // of its partitions
	isRemoved   bool                 // it is not among the sessions any more
}

type fetchSessionKey struct {
	topic     string
	topicID   protocol.UUID
	partition int32
}

// cachedPartition is what the client wants of a partition, and what it was told.
type cachedPartition struct {
	session       *fetchSession
	key           fetchSessionKey
	request       protocol.FetchPartition
	highWatermark int64 // -1: it was told nothing, or an error
	logStart      int64
	isDirty       bool
	isCaughtUp    bool             // the last look has left nothing to send
	hadRecords    bool             // records, in the answer that is on its way
	isRemoved     bool             // it is not of the session any more
	watcher       *replica.Watcher // nil: nobody tells when something changes
	onChange      func()           // what it calls
}

// update notes what an incremental request adds, alters and takes away. It says whether there is room for that.
func (all *fetchSessionCache) update(t *task.Task, s *fetchSession, m *protocol.FetchRequest) bool {
	for i := range m.Topics {
		for _, requested := range m.Topics[i].Partitions {
			if all.upsertPartition(s, &m.Topics[i], requested); s.replicaID < 0 && all.partitionCount > all.maxPartitions {
				return false
			}
			all.slicer.charge(t, 1)
		}
	}
	for i := range m.ForgottenTopicsData {
		if mutant.On(mutant.ForgottenStays) {
			break
		}
		topic := &m.ForgottenTopicsData[i]
		for _, index := range topic.Partitions {
			key := fetchSessionKey{topic.Topic, topic.TopicId, index}
			if p := s.partitions[key]; p != nil {
				p.remove(all.replicas)
				delete(s.partitions, key)
				all.addPartitionCount(s, -1)
			}
			all.slicer.charge(t, 1)
		}
	}
	return true
}

// upsertPartition notes that the session has a partition, and what is asked of it.
func (all *fetchSessionCache) upsertPartition(s *fetchSession, topic *protocol.FetchTopic, requested protocol.FetchPartition) {
	key := fetchSessionKey{topic.Topic, topic.TopicId, requested.Partition}
	p := s.partitions[key]
	if p == nil {
		p = &cachedPartition{session: s, key: key, highWatermark: -1, logStart: -1}
		p.onChange = func() {
			p.watcher = nil
			p.markDirty()
			s.wake(all.replicas)
		}
		s.partitions[key] = p
		all.addPartitionCount(s, 1)
	}
	if mutant.On(mutant.SessionKeepsOldOffset) && p.request.PartitionMaxBytes != 0 {
		requested = p.request
	}
	p.request = requested
	p.markDirty()
}

// addPartitionCount counts partitions that a client's session has more. One that another request ended meanwhile has none.
func (all *fetchSessionCache) addPartitionCount(s *fetchSession, more int) {
	if !s.isRemoved && s.replicaID < 0 {
		all.partitionCount += more
	}
}

func (p *cachedPartition) markDirty() {
	if !p.isDirty && !p.isRemoved {
		p.isDirty = true
		p.session.dirty = append(p.session.dirty, p)
	}
}

// wake has the fetch that waits look again, when everybody was told what has changed just now.
func (s *fetchSession) wake(replicas *replica.Manager) {
	if s.inFlight == nil || s.wakePending {
		return
	}
	s.wakePending = true
	replicas.AfterNotifications(func() {
		if s.wakePending = false; s.inFlight != nil {
			if mutant.On(mutant.FollowersWokenLate) && s.replicaID >= 0 {
				s.wakeLate()
				return
			}
			s.inFlight.wake()
		}
	})
}

// wakeLate is the mutant's.
func (s *fetchSession) wakeLate() {
	loop := s.inFlight.handlers.env.Loop
	loop.At(loop.Now().Add(20*time.Millisecond), func() {
		if s.inFlight != nil {
			s.inFlight.wake()
		}
	})
}

// watch has the partition become due when something changes there. Call it before the partition is read.
func (p *cachedPartition) watch(at *replica.Partition) {
	if p.watcher != nil || p.session.isRemoved {
		return
	}
	p.watcher = &replica.Watcher{Notify: p.onChange, Of: &p.session.watchers}
	if p.session.replicaID >= 0 {
		at.WatchAppends(p.watcher)
	} else {
		at.Watch(p.watcher)
	}
}

// remove takes the partition out of its session.
func (p *cachedPartition) remove(replicas *replica.Manager) {
	p.isRemoved = true
	p.watcher.Cancel()
	if at := replicas.Find(p.key.topicID, p.key.partition); at != nil && p.session.follower != nil {
		at.RemoveFromSession(p.session.follower)
	}
}

// dirtyTopics returns what is due, as a full request would name it.
func (c *fetchContext) dirtyTopics() (topics []protocol.FetchTopic) {
	c.takeDirty()
	for _, p := range c.reading {
		last := len(topics) - 1
		if last < 0 || topics[last].Topic != p.key.topic || topics[last].TopicId != p.key.topicID {
			topics = append(topics, protocol.FetchTopic{Topic: p.key.topic, TopicId: p.key.topicID})
			last++
		}
		topics[last].Partitions = append(topics[last].Partitions, p.request)
	}
	return topics
}

// takeDirty begins a look at what is due.
func (c *fetchContext) takeDirty() {
	s := c.session
	c.reading = c.reading[:0]
	for _, p := range slices.Concat(s.dirty, s.dirtyLast) {
		if p.isDirty, p.isCaughtUp, p.hadRecords = false, false, false; !p.isRemoved {
			c.reading = append(c.reading, p)
		}
	}
	s.dirty, s.dirtyLast = nil, nil
}

// dirtyCount returns how many partitions the next look is about.
func (s *fetchSession) dirtyCount() int { return len(s.dirty) + len(s.dirtyLast) }

// requeue has the next look begin with those partitions of this one that there is more to say of. What the answer has records of comes last.
func (c *fetchContext) requeue() {
	s := c.session
	changed := s.dirty // since the look
	s.dirty = nil
	for _, p := range c.reading {
		switch {
		case p.isCaughtUp || p.isDirty || p.isRemoved:
		case p.hadRecords:
			p.isDirty = true
			s.dirtyLast = append(s.dirtyLast, p)
		default:
			p.markDirty()
		}
	}
	s.dirty = append(s.dirty, changed...)
	c.reading = c.reading[:0]
}

// finishUnsent ends a look without an answer. What the client was not told stays due.
func (c *fetchContext) finishUnsent(response *protocol.FetchResponse) {
	if !c.incremental {
		return
	}
	n := 0
	for i := range response.Responses {
		for k := range response.Responses[i].Partitions {
			p := c.reading[n]
			p.isCaughtUp = p.isCaughtUp && !p.hasChanged(&response.Responses[i].Partitions[k])
			n++
		}
	}
	c.requeue()
}

// finishResponse makes the answer what the session wants: of an incremental one, only what is news; a new session's id in a full
// one.
func (c *fetchContext) finishResponse(t *task.Task, response *protocol.FetchResponse) {
	switch {
	case c.createsSession:
		if c.session = c.cache.create(t, c); c.session != nil {
			response.SessionId = c.session.id
			c.takeDirty()
			c.recordFullResponse(t, response)
			c.requeue()
		}
	case c.incremental:
		response.SessionId = c.session.id
		c.trimResponse(response)
		c.requeue()
	}
}

// recordFullResponse notes what the client is told by the answer to a full fetch.
func (c *fetchContext) recordFullResponse(t *task.Task, response *protocol.FetchResponse) {
	for i := range response.Responses {
		topic := &response.Responses[i]
		for k := range topic.Partitions {
			if p := c.session.partitions[fetchSessionKey{topic.Topic, topic.TopicId, topic.Partitions[k].PartitionIndex}]; p != nil {
				p.recordSent(&topic.Partitions[k])
			}
			c.cache.slicer.charge(t, 1)
		}
	}
}

// trimResponse notes what the client is told, and takes out of the answer what it knows.
func (c *fetchContext) trimResponse(response *protocol.FetchResponse) {
	n := 0
	topics := response.Responses[:0]
	for _, topic := range response.Responses {
		rows := topic.Partitions[:0]
		for i := range topic.Partitions {
			p, row := c.reading[n], &topic.Partitions[i]
			if n++; p.hasChanged(row) {
				rows = append(rows, *row)
			}
			p.recordSent(row)
		}
		if topic.Partitions = rows; len(rows) > 0 {
			topics = append(topics, topic)
		}
	}
	response.Responses = topics
}

// hasChanged says whether the client does not know what the row says.
func (p *cachedPartition) hasChanged(row *protocol.FetchPartitionData) bool {
	watermarkChanged := row.HighWatermark != p.highWatermark
	if mutant.On(mutant.WatermarkWithRecords) && p.session.replicaID >= 0 {
		watermarkChanged = false
	}
	return row.ErrorCode != protocol.ErrNone || row.Records.Len() > 0 || watermarkChanged ||
		row.LogStartOffset != p.logStart || row.DivergingEpoch.Epoch >= 0 || row.PreferredReadReplica >= 0
}

// recordSent notes what the client is told. After an error that is nothing: when it is over the client is told so.
func (p *cachedPartition) recordSent(row *protocol.FetchPartitionData) {
	p.highWatermark, p.logStart, p.hadRecords = row.HighWatermark, row.LogStartOffset, row.Records.Len() > 0
	if row.ErrorCode != protocol.ErrNone {
		p.highWatermark = -1
	}
}
