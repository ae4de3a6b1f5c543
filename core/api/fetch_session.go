package api

import (
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/security"
	"barnabas/core/task"
)

// fetchSession is one client's incremental fetch session. A fetch reads only its dirty partitions,
// because a follower may have thousands of idle ones. A partition becomes dirty when the client
// lists it or when it changes, and stays dirty while it has more to send.
type fetchSession struct {
	id          int32
	epoch       int32 // expected in the next request
	owner       security.Principal
	replicaID   int32            // the follower's broker ID, or -1 for a consumer
	follower    *replica.Session // nil for a consumer
	byTopicID   bool
	createdAt   task.Instant
	lastUsed    task.Instant
	partitions  map[fetchSessionKey]*cachedPartition
	dirty       []*cachedPartition   // in read order
	dirtyLast   []*cachedPartition   // read after dirty, because they had records in the last response
	isUpdating  bool                 // a time-sliced request is updating the partitions
	inFlight    *fetchOp             // the fetch in progress, or nil
	wakePending bool                 // a wakeup of inFlight is scheduled
	watchers    replica.WatcherGroup // the watchers of all its partitions
	isRemoved   bool                 // no longer in the cache

	sizesVersion uint64 // of the coordinator sizes that the follower has been sent
}

type fetchSessionKey struct {
	topic     string
	topicID   protocol.UUID
	partition int32
}

// cachedPartition holds a session partition's fetch parameters and the offsets last sent to the
// client.
type cachedPartition struct {
	session       *fetchSession
	key           fetchSessionKey
	request       protocol.FetchPartition
	highWatermark int64 // -1 if nothing was sent yet, or the last result was an error
	logStart      int64
	cleanup       protocol.FetchLeaderCleanup
	isDirty       bool
	isCaughtUp    bool             // the last read left nothing to send
	hadRecords    bool             // the current response has records for it
	isRemoved     bool             // no longer in the session
	watcher       *replica.Watcher // nil while the partition is not watched
	onChange      func()           // the watcher's callback
}

// update applies the added, changed and forgotten partitions of an incremental request. It returns
// false if they exceed partitionLimit.
func (all *fetchSessionCache) update(t *task.Task, s *fetchSession, m *protocol.FetchRequest) bool {
	for i := range m.Topics {
		for _, requested := range m.Topics[i].Partitions {
			if all.upsertPartition(s, &m.Topics[i], requested); s.replicaID < 0 && all.partitionCount > all.partitionLimit() {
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

// upsertPartition adds a partition to the session or updates its fetch parameters, and marks it
// dirty.
func (all *fetchSessionCache) upsertPartition(s *fetchSession, topic *protocol.FetchTopic, requested protocol.FetchPartition) {
	key := fetchSessionKey{topic.Topic, topic.TopicId, requested.Partition}
	p := s.partitions[key]
	if p == nil {
		p = &cachedPartition{session: s, key: key, highWatermark: -1, logStart: -1}
		p.onChange = func() {
			p.watcher = nil
			p.markDirty()
			if s.inFlight != nil {
				s.inFlight.tally.markSessionChanged(p)
			}
			s.wake(all.replicas)
		}
		s.partitions[key] = p
		all.addPartitionCount(s, 1)
	}
	if mutant.On(mutant.SessionKeepsOldOffset) && p.request.PartitionMaxBytes != 0 {
		requested = p.request
	}
	if requested.CurrentLeaderEpoch != p.request.CurrentLeaderEpoch {
		p.cleanup = protocol.FetchLeaderCleanup{} // a follower forgets the limits with each epoch
	}
	p.request = requested
	p.markDirty()
}

// addPartitionCount adjusts the partition total of consumer sessions. A session that another
// request has removed in the meantime no longer counts.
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

// wake retries the parked fetch once, after all watchers of the current change have been notified.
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

// watch marks the partition dirty on its next change. Call it before reading the partition.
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

// remove detaches the partition from its session.
func (p *cachedPartition) remove(replicas *replica.Manager) {
	p.isRemoved = true
	p.watcher.Cancel()
	if at := replicas.Find(p.key.topicID, p.key.partition); at != nil && p.session.follower != nil {
		at.RemoveFromSession(p.session.follower)
	}
}

// dirtyTopics takes the dirty partitions and returns them in the form of a full request.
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

// takeDirty moves the dirty partitions to reading.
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

// dirtyCount returns how many partitions the next read covers.
func (s *fetchSession) dirtyCount() int { return len(s.dirty) + len(s.dirtyLast) }

// requeue marks the partitions just read as dirty again if they have more to send. Those with
// records in the response go last.
func (c *fetchContext) requeue() {
	s := c.session
	changed := s.dirty // became dirty during the read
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

// finishUnsent ends a read whose response is discarded. Partitions with unsent changes stay dirty.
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

// finishResponse updates the session for a response that will be sent. It trims an incremental
// response to what changed, and creates the session for a full one.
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

// recordFullResponse records the offsets that a full response sends.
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

// trimResponse removes the unchanged partitions from the response, and records the offsets sent.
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

// hasChanged reports whether row has anything that the client has not seen.
func (p *cachedPartition) hasChanged(row *protocol.FetchPartitionData) bool {
	watermarkChanged := row.HighWatermark != p.highWatermark
	if mutant.On(mutant.WatermarkWithRecords) && p.session.replicaID >= 0 {
		watermarkChanged = false
	}
	return row.ErrorCode != protocol.ErrNone || row.Records.Len() > 0 || watermarkChanged || row.Cleanup != p.cleanup ||
		row.EpochStartOffset >= 0 || row.Purges.IsComplete ||
		row.LogStartOffset != p.logStart || row.DivergingEpoch.Epoch >= 0 || row.PreferredReadReplica >= 0
}

// recordSent records the offsets sent to the client. An error resets them, so that the client is
// notified when the error clears.
func (p *cachedPartition) recordSent(row *protocol.FetchPartitionData) {
	p.highWatermark, p.logStart, p.hadRecords = row.HighWatermark, row.LogStartOffset, row.Records.Len() > 0
	p.cleanup = row.Cleanup
	if row.ErrorCode != protocol.ErrNone {
		p.highWatermark = -1
	}
}
