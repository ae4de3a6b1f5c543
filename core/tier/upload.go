package tier

import (
	"bytes"
	"fmt"
	"slices"

	"barnabas/core/assert"
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

const (
	// bufferedObjects is how many objects of the maximum size are in memory at once.
	bufferedObjects = 2
	// putAttempts is how often an object is sent before its partition gives way to the others.
	putAttempts = 3
	// trailerDivisor is the ratio of an object's size to the room for the growth of its trailer.
	trailerDivisor = 256
)

// MaxOvertaking is how many later objects of a partition are sent while one PUT is in flight. It
// lets a restore tell an interrupted upload from a lost object.
const MaxOvertaking = 8

// uploader holds the resources that the uploads of all partitions share.
type uploader struct {
	memory semaphore // bytes of batches in objects that are being built or sent
	quota  uploadQuota
	topics []writtenTopic // sorted by ID
	reused []byte         // only for a mutant
}

// writtenTopic identifies the topic object that this process has last written for a topic.
type writtenTopic struct {
	id      protocol.UUID
	content []byte // with ImageEnd 0
	at      task.Instant
}

// uploadPipeline is where a leader's next object begins. That is ahead of the tiered end while PUTs
// are in flight.
type uploadPipeline struct {
	end          record.Offset
	snapshot     *storage.Snapshot // at end; belongs to the builder while there is one
	trailerBytes int               // of the previous object
	built        int               // the number of objects so far
	inFlight     []int             // the numbers of those whose PUTs have not ended, ascending
}

func isCopying(l *storage.Log) bool { return l.Config().Tiered && !l.Config().CopyDisabled }

// uploadLimit returns the offset below which a leader uploads (rule R2).
func uploadLimit(p *replica.Partition) record.Offset {
	if mutant.On(mutant.UploadsToEnd) {
		return p.Log.ClosedEnd()
	}
	return min(p.LastStableOffset(), p.Log.ClosedEnd())
}

// needsUpload reports whether a leader has records to upload. Until it has listed the partition,
// only segments that it has closed itself count, so that an election causes no request.
func (s *replicaState) needsUpload() bool {
	from := s.Log.LocalStart()
	switch {
	case !isCopying(s.Log):
		return false
	case !s.summary.isKnown:
		return uploadLimit(s.Partition) > from && s.Log.ClosedEnd() > s.EpochStart()
	case s.puts > 0 && s.pipeline == nil: // the failure of one PUT has left a gap before the others
		return false
	case s.puts > 0 && len(s.pipeline.inFlight) > 0 && s.pipeline.built-s.pipeline.inFlight[0] > MaxOvertaking:
		return false
	case s.puts > 0:
		from = max(from, s.pipeline.end)
	}
	return uploadLimit(s.Partition) > max(from, s.summary.tieredEnd)
}

// needsRepair reports whether a follower has records to upload that the store has lost. It must be
// in the ISR, because it could otherwise still have to truncate its log.
func (m *Manager) needsRepair(s *replicaState) bool {
	c := s.catalog
	if s.IsLeader() || c == nil || c.repairEnd <= s.Log.LocalStart() || s.puts > 0 || !isCopying(s.Log) {
		return false
	}
	p := m.options.Image().Partition(s.Log.TopicID, s.ID)
	return p != nil && p.IsInISR(m.options.Self) && c.tieredEnd(s.Partition) < min(c.repairEnd, uploadLimit(s.Partition))
}

// upload builds the replica's next object, and starts a task that sends it.
func (m *Manager) upload(t *task.Task, s *replicaState) error {
	epoch, isLeader := s.epoch, s.IsLeader()
	isDeposed := func() bool {
		return !m.isLive(s.Partition) || leaderEpochOf(s.Partition) != epoch || s.IsLeader() != isLeader || !isCopying(s.Log)
	}
	if isDeposed() || s.uploadRetry.intervals > 0 || !isLeader && !m.needsRepair(s) {
		return nil
	}
	plan := m.planOf(s)
	if !isLeader {
		plan.end = min(plan.end, s.catalog.repairEnd)
	}
	if err := m.claimStore(t, plan.claim); err != nil || isDeposed() {
		return err
	}
	c, err := m.loadInBackground(t, s, s.mayLack)
	if err != nil || isDeposed() {
		return err
	}
	if s.Log.HasRemote() && len(c.objects) == 0 {
		s.mayLack = true
		return fmt.Errorf("the records below offset %d are remote, but there is no object under %s; correct remote.log.storage.url, "+
			"or delete the missing records with DeleteRecords", s.Log.LocalStart(), c.prefix)
	}
	pipeline, err := m.resumePipeline(t, s, c, isDeposed)
	if pipeline == nil || pipeline.end >= plan.end {
		return err
	}
	if mutant.On(mutant.UploadOutlivesEpoch) { // also before the PUT, which would otherwise discard the object
		isDeposed = func() bool { return !m.isLive(s.Partition) }
	}
	if err := m.writeTopic(t, s.Log.TopicID); err != nil {
		return err
	}
	// A minimum weight bounds the number of small objects that wait for a PUT.
	objectBytes := m.env.Knobs.Of(simhook.KnobObjectBytes)
	size := int(min(int64(objectBytes), closedBytesFrom(s.Log, pipeline.end)))
	weight := max(size, objectBytes/maxPuts)
	m.uploader.memory.acquire(t, weight)
	b, err := m.buildObject(t, s, pipeline, plan.end, size, isDeposed)
	if err != nil {
		m.uploader.memory.release(weight)
		s.pipeline = nil // its snapshot may have advanced
		return err
	}
	pipeline.end, pipeline.trailerBytes = b.object.End, int(b.object.Size-b.object.BatchBytes)
	number := pipeline.built
	pipeline.built, pipeline.inFlight = number+1, append(pipeline.inFlight, number)
	s.puts++
	m.env.Loop.Go("tiered storage upload", func(t *task.Task) {
		err := m.sendObject(t, c, b.object, b.data, isDeposed)
		m.uploader.memory.release(weight)
		pipeline.inFlight = slices.DeleteFunc(pipeline.inFlight, func(n int) bool { return n == number })
		m.finishUpload(s, err)
	})
	return nil
}

// closedBytesFrom returns the size of the closed segments that end above the offset.
func closedBytesFrom(l *storage.Log, offset record.Offset) int64 {
	return max(l.BytesFrom(offset)-l.BytesFrom(l.ClosedEnd()), 0)
}

// resumePipeline returns the position of the next upload, or nil if there is nothing to upload.
func (m *Manager) resumePipeline(t *task.Task, s *replicaState, c *catalog, isDeposed func() bool) (*uploadPipeline, error) {
	m.applyMarkers(s, c)
	from := c.tieredEnd(s.Partition)
	if mutant.On(mutant.UploadsFromOldEnd) && len(c.objects) > 0 && c.objects[len(c.objects)-1].End < from {
		return nil, errObsolete
	}
	if p := s.pipeline; p != nil && (p.end == from || p.end > from && s.puts > 0) {
		if p.end >= uploadLimit(s.Partition) {
			return nil, nil
		}
		return p, nil
	}
	s.pipeline = nil
	// The other objects are verified before their segments are evicted.
	if err := m.verifyObjects(t, s, c, from-1, from); err != nil {
		return nil, err
	}
	if isDeposed() || from != c.tieredEnd(s.Partition) || from >= uploadLimit(s.Partition) {
		return nil, nil
	}
	snapshot, err := m.snapshotAt(t, s.Partition, c, from)
	switch unusable := c.covering(s.Partition, from-1); {
	case isDeposed() || from < s.Log.LocalStart():
		return nil, errObsolete
	case err != nil && !isStoreFailure(err) && from > s.Log.LocalStart() && len(unusable) > 0:
		// The tiered end falls back, so that the records are uploaded again before they are evicted.
		event.TierUploadingAgain.Logf(m.env.Log,
			"tiered storage of %s: uploading the records below offset %d again: %v", s.Log.Name, from, err)
		for _, e := range unusable {
			c.remove(e.Object)
		}
		return nil, nil
	case err != nil:
		return nil, err
	}
	s.pipeline = &uploadPipeline{end: from, snapshot: snapshot}
	return s.pipeline, nil
}

// buildObject copies batches of one leader epoch from the pipeline's end on. The object ends before
// a batch that cannot be read, so the next one fails there.
func (m *Manager) buildObject(
	t *task.Task, s *replicaState, pipeline *uploadPipeline, limit record.Offset, size int, isDeposed func() bool,
) (*objectBuilder, error) {
	l, from, epoch := s.Log, pipeline.end, leaderEpochOf(s.Partition)
	// The log forgets the aborted transactions below its local start offset.
	isObsolete := func() bool { return isDeposed() || l.LocalStart() > from }
	if isObsolete() {
		return nil, errObsolete
	}
	b, err := m.newBuilder(s, pipeline, limit)
	if err != nil {
		return nil, err
	}
	_, epochEnd := historyOf(s.Partition).epochAt(from)
	assert.AtMost(b.limit, epochEnd, l.Name, "an object holds records of one leader epoch")
	assert.AtMost(b.limit, s.LastStableOffset(), l.Name, "an object holds only records below the last stable offset")
	for !b.isDone() {
		slice, err := m.readBatches(t, l, b.object.End, m.env.Knobs.Of(simhook.KnobRead), isObsolete)
		if b.err = err; err != nil {
			break
		}
		_, _ = m.env.Work.Do(func(int) {
			if b.data == nil { // never reused, because a PUT that has failed may still read it
				b.data = make([]byte, 0, size+size/trailerDivisor+pipeline.trailerBytes)
			}
			slice.Batches(b.add)
		}).Wait(t)
		slice.Release()
	}
	switch {
	case isObsolete():
		return nil, errObsolete
	case len(b.data) == 0:
		return nil, b.err
	}
	assert.Equal(leaderEpochOf(s.Partition), epoch, l.Name, "an object must be built within one leader epoch")
	assert.AtMost(b.object.End, b.limit, l.Name, "an object must end within its leader epoch and the committed records")
	b.trailer.Aborted = l.AbortedIn(b.object.Base, b.object.End)
	start, wall, expiration := l.Start(), m.env.Clock.Wall(), m.options.ProducerExpiration()
	_, _ = m.env.Work.Do(func(int) {
		b.snapshot.Trim(start, wall, expiration)
		b.finish(int64(wall))
	}).Wait(t)
	return b, nil
}

func (m *Manager) newBuilder(s *replicaState, pipeline *uploadPipeline, limit record.Offset) (*objectBuilder, error) {
	from := pipeline.end
	epoch, epochEnd := historyOf(s.Partition).epochAt(from)
	if mutant.On(mutant.ObjectOfTwoEpochs) {
		epochEnd = noOffset
	}
	b := &objectBuilder{
		object:   Object{Base: from, End: from, Epoch: epoch, Generation: s.generation},
		trailer:  Trailer{TopicID: s.Log.TopicID, Partition: s.ID},
		snapshot: pipeline.snapshot, limit: min(epochEnd, limit, uploadLimit(s.Partition)),
		objectBytes: m.env.Knobs.Of(simhook.KnobObjectBytes), chunkBytes: m.env.Knobs.Of(simhook.KnobChunkBytes),
	}
	if mutant.On(mutant.UploadBufferReused) {
		b.data, m.uploader.reused = m.uploader.reused[:0], nil
	}
	switch {
	case epoch < 0:
		return nil, fmt.Errorf("offset %d has no leader epoch", from)
	case b.isDone():
		return nil, errObsolete
	}
	return b, nil
}

// sendObject stores an object and adds it to the catalog.
func (m *Manager) sendObject(t *task.Task, c *catalog, o Object, data []byte, isDeposed func() bool) error {
	name := o.Name()
	if mutant.On(mutant.NamedByBaseAlone) {
		if i := slices.IndexFunc(c.objects, func(other Object) bool { return other.Base == o.Base }); i >= 0 {
			name = c.objects[i].Name()
		}
	}
	if mutant.On(mutant.EvictedWhenSent) {
		c.insert(o)
	}
	if mutant.On(mutant.UploadBufferReused) {
		defer func() { m.uploader.reused = data }()
	}
	for attempt := 1; ; attempt++ {
		if m.uploader.quota.await(t, len(data), m.options.CopyRate, isDeposed); isDeposed() {
			return errObsolete
		}
		err := m.store.put(t, c.prefix+name, data)
		if err == nil {
			c.insert(o)
			c.damaged = slices.DeleteFunc(c.damaged, func(other Object) bool { return compareObjects(o, other) == 0 })
			m.env.Probe.Hit(simhook.ProbeObjectUploaded)
		}
		if err == nil || attempt == putAttempts {
			return err
		}
	}
}

// finishUpload is called when an object was stored or given up.
func (m *Manager) finishUpload(s *replicaState, err error) {
	s.puts--
	m.useCatalog(s)
	if err != nil {
		s.pipeline, s.mayLack = nil, true
		m.expectLateWrites(s)
	}
	if err != nil || s.uploadRetry.intervals == 0 { // a success does not cancel an earlier failure
		m.finishJob(s, &s.uploadRetry, err)
	}
	m.visit(s)
}

// writeTopic stores the topic object, unless this process has just done so and the topic is
// unchanged. Without that object, the topic's other objects would never be found after its deletion.
func (m *Manager) writeTopic(t *task.Task, id protocol.UUID) error {
	image, u := m.options.Image(), &m.uploader
	if image.Topic(id) == nil {
		return errObsolete
	}
	topic := describeTopic(image, image.Topic(id))
	undated := topic
	undated.ImageEnd = 0
	written := writtenTopic{id, undated.Encode(), m.env.Loop.Now()}
	maxAge := m.env.Knobs.Duration(simhook.KnobTopicObjectTrust)
	byID := func(a, b writtenTopic) int { return bytes.Compare(a.id[:], b.id[:]) }
	if i, found := slices.BinarySearchFunc(u.topics, written, byID); found &&
		bytes.Equal(u.topics[i].content, written.content) && written.at.Sub(u.topics[i].at) < maxAge {
		return nil
	}
	if err := m.store.put(t, TopicsPrefix(m.options.ClusterID)+id.String(), topic.Encode()); err != nil {
		return err
	}
	if i, found := slices.BinarySearchFunc(u.topics, written, byID); found {
		u.topics[i] = written
	} else {
		u.topics = slices.Insert(u.topics, i, written)
	}
	return nil
}
