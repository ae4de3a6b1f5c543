package api

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"

	"barnabas/core/compress"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/share"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/tier"
	"barnabas/core/wire"
)

// A record that a share group gives up on is first copied to the group's dead-letter topic, if the
// group names one or share.dead.letter.prefix is set. The copy is committed before the record is
// archived, so a crash can duplicate a dead letter but never loses one.
//
// No dead letter blocks its share partition. A batch that is too large for the topic is split, and
// a single record falls back through the deadLetterForms. Whatever is omitted is logged.

// deadLetterBatch is an in-progress write of dead letters that come from one source batch.
type deadLetterBatch struct {
	source      *sharePartition
	dead        share.DeadLetter
	first, last record.Offset
	topic       string
	named       *DeadLetterTopic // nil for a topic of share.dead.letter.prefix
	batch       []byte           // nil if the log no longer has any of the records
	count       int              // records in batch
	form        deadLetterForm
	rules       replica.ProduceConfig // the produce configs of the dead-letter topic
	maxBytes    int                   // size limit for a batch of several records
	err         error
	leaveGate   func() // see Handlers.deadLetterGate
}

// deadLetterBackoff is the delay before a failed write is retried.
const deadLetterBackoff = time.Second

// sendDeadLetters starts writing the next pending dead letters, one source batch at a time.
func (q *sharePartition) sendDeadLetters() {
	if q.isSendingDeadLetters || q.isClosed || q.state == nil {
		return
	}
	dead, has := q.state.NextDeadLetter()
	if !has { // all were written, or their records were deleted
		q.deadLetterBytes, q.lastDeadLetterError = 0, ""
		return
	}
	q.isSendingDeadLetters = true
	l := &deadLetterBatch{source: q, dead: dead, first: dead.First, last: dead.Last, leaveGate: func() {}}
	options := &q.handlers.options.Shares
	switch named := options.SettingsOf(q.key.Group).DeadLetterTopic; {
	case named.Name != "":
		l.topic, l.named = named.Name, &named
	case options.DeadLetterPrefix != "":
		l.topic = deadLetterTopic(options.DeadLetterPrefix, q.key.Group)
	default: // the group no longer has a dead-letter topic
		q.handlers.env.Loop.At(q.now(), func() { l.complete(nil) })
		return
	}
	l.start()
}

// smallDeadLetterBytes is the size of a batch that is written outside the gate, so that an
// unavailable topic rarely delays the dead letters of other groups.
const smallDeadLetterBytes = 4 << 10

// start reads the source batch once the gate admits it.
func (l *deadLetterBatch) start() {
	l.batch = nil
	l.source.handlers.deadLetterGate.enter(new(gateLine), func(leave func()) {
		l.leaveGate = leave
		l.read()
	})
}

// read reads the source batch that contains l.first, then encodes and sends the dead letters.
func (l *deadLetterBatch) read() {
	if l.source.isClosed {
		l.leaveGate()
		return
	}
	log, h := l.source.partition.Log, l.source.handlers
	slice := &storage.Slice{}
	wait := tier.WaitLimit{Deadline: task.Never, IsCanceled: func() bool { return l.source.isClosed }}
	reader := logReader{h, l.source.partition}
	load, err := reader.readBatch(slice, l.first, l.source.partition.VisibleEnd(), wait)
	switch {
	case load != nil:
		resume := l.read
		if reader.isRemote(l.first) {
			l.leaveGate()
			resume = l.start
		}
		load.Then(func(_ task.Done, err error) {
			if err != nil {
				l.complete(err)
			} else {
				resume()
			}
		})
		return
	case errors.Is(err, protocol.ErrOffsetOutOfRange):
		l.skipDeleted(log.Start())
		return
	case err != nil:
		l.complete(err)
		return
	}
	header, err := firstBatchHeader(slice)
	if slice.Bytes == 0 && log.GapEnd(l.first) > l.first {
		header.BaseOffset, err = log.GapEnd(l.first), nil
	}
	if err != nil || header.BaseOffset > l.first { // compaction has removed the record
		slice.Release()
		if err != nil {
			l.complete(err)
		} else {
			l.skipDeleted(header.BaseOffset)
		}
		return
	}
	l.last = min(l.last, header.LastOffset())
	l.rules = h.options.Shares.RulesOf(l.topic)
	limit := l.sizeLimit()
	l.maxBytes = min(limit, cmp.Or(l.source.deadLetterBytes, math.MaxInt))
	from, now := slice.Parts[0], int64(h.env.Clock.Wall())
	encode := func(worker int) { l.err = l.encode(&h.scratch[worker], from, &header, now, limit) }
	h.env.Work.Do(encode).Then(func(task.Done, error) {
		slice.Release()
		switch {
		case errors.Is(l.err, compress.ErrOutput):
			l.complete(fmt.Errorf("%w: the batch exceeds the limit of %d bytes", protocol.ErrMessageTooLarge, limit))
		case l.err != nil:
			l.complete(l.err)
		case l.batch == nil:
			l.skipDeleted(l.last + 1)
		case len(l.batch) <= smallDeadLetterBytes:
			l.leaveGate()
			l.send()
		default:
			l.send()
		}
	})
}

// sizeLimit returns the size of the largest batch that the topic accepts, as far as this broker
// knows.
func (l *deadLetterBatch) sizeLimit() int {
	return min(l.rules.MessageBytesMax, l.rules.SegmentBytesMax, l.source.handlers.options.FrameBytesMax/2)
}

// skipDeleted completes the records before end, which the log no longer has.
func (l *deadLetterBatch) skipDeleted(end record.Offset) {
	l.count = 0
	if l.last = min(l.last, end-1); l.last >= l.first {
		l.source.logDeleted(l.first, l.last)
	}
	l.complete(nil)
}

func (q *sharePartition) logDeleted(first, last record.Offset) {
	event.ShareDeadLettersExpired.Logf(q.handlers.env.Log,
		"share group %.100q: offsets %d to %d of %s were deleted before their dead letters were written",
		q.key.Group, first, last, q.partition.Log.Name)
}

// followLogStart drops the records that the log no longer has.
func (q *sharePartition) followLogStart() {
	start := q.partition.Log.Start()
	if start <= q.state.Start() {
		return
	}
	if dead, has := q.state.NextDeadLetter(); has && dead.First < start {
		q.logDeleted(dead.First, start-1)
	}
	q.state.AdvanceLogStart(start)
}

// shrink retries with a smaller batch after one was too large.
func (l *deadLetterBatch) shrink(err error) {
	q := l.source
	switch {
	case l.count > 1:
		q.deadLetterBytes = len(l.batch) / 2
	case l.form < deadLetterReference:
		l.form++
	default:
		event.ShareDeadLetterRejected.Logf(q.handlers.env.Log,
			"share group %.100q: offset %d of %s has no dead letter, because %s rejects even its headers: %v",
			q.key.Group, l.last, q.partition.Log.Name, l.topic, err)
		l.count = 0
		l.complete(nil)
		return
	}
	l.start()
}

func firstBatchHeader(s *storage.Slice) (record.Header, error) {
	if len(s.Parts) == 0 {
		return record.Header{}, fmt.Errorf("%w: the read returned no batch", protocol.ErrKafkaStorageError)
	}
	return record.ParseHeader(s.Parts[0])
}

// send writes the batch to the dead-letter topic, creating the topic if necessary.
func (l *deadLetterBatch) send() {
	h := l.source.handlers
	if l.named != nil {
		if err := l.named.check(h.image()); err != nil {
			l.complete(err)
			return
		}
	}
	topic := h.image().Topics.At(l.topic)
	if topic == nil {
		create := protocol.NewCreatableTopic()
		create.Name, create.NumPartitions, create.ReplicationFactor = l.topic, -1, -1
		if l.named != nil {
			create.Configs = []protocol.CreatableTopicConfig{
				{Name: deadLetterOptIn, Value: protocol.String("true")},
				{Name: "message.timestamp.type", Value: protocol.String("CreateTime")},
			}
		}
		h.controller.Send(&protocol.CreateTopicsRequest{Topics: []protocol.CreatableTopic{create}, TimeoutMs: 30_000}, func(response protocol.Message) {
			row := &response.(*protocol.CreateTopicsResponse).Topics[0]
			if row.ErrorCode != protocol.ErrNone && row.ErrorCode != protocol.ErrTopicAlreadyExists {
				l.complete(errorFromCode(row.ErrorCode, row.ErrorMessage))
				return
			}
			h.env.Loop.At(h.env.Loop.Now().Add(shareStateBackoff), l.send)
		})
		return
	}
	to := topic.Partitions.At(l.source.key.Partition % int32(topic.Partitions.Len()))
	if to.Leader == h.options.Self {
		l.append(h.replicas.Find(topic.ID, to.ID))
		return
	}
	peer := h.shareCoordinator.peers.get(to.Leader)
	if peer == nil {
		l.complete(protocol.ErrLeaderNotAvailable)
		return
	}
	timeout, sentAt := &h.shareCoordinator.deadLetterTimeout, h.env.Loop.Now()
	request := protocol.NewProduceRequest()
	request.Acks, request.TimeoutMs = int16(replica.AcksAll), int32(timeout.Duration().Milliseconds())
	request.TopicData = []protocol.TopicProduceData{{Name: l.topic, PartitionData: []protocol.PartitionProduceData{
		{Index: to.ID, Records: protocol.Records{Bytes: l.batch}},
	}}}
	const version = 9
	peer.Send(request, version, timeout.Duration()+shareStateTimeout).Then(func(response *wire.Reply, err error) {
		if err == nil {
			timeout.Observe(h.env.Loop.Now(), h.env.Loop.Now().Sub(sentAt))
			rows := response.Message.(*protocol.ProduceResponse).Responses
			if err = protocol.ErrLeaderNotAvailable; len(rows) == 1 && len(rows[0].PartitionResponses) == 1 {
				row := &rows[0].PartitionResponses[0]
				err = errorFromCode(row.ErrorCode, row.ErrorMessage)
			}
			response.Release()
		}
		l.complete(err)
	})
}

// append writes the batch to a partition that this broker leads.
func (l *deadLetterBatch) append(p *replica.Partition) {
	if p == nil {
		l.complete(protocol.ErrNotLeaderOrFollower)
		return
	}
	header, err := record.ParseHeader(l.batch)
	if err != nil {
		l.complete(err)
		return
	}
	appended, err := p.Append(l.batch, header, replica.AcksAll)
	if errors.Is(err, storage.ErrBusy) {
		p.AwaitJournalSpace(func() { l.append(p) })
		return
	}
	if err != nil {
		l.complete(err)
		return
	}
	l.batch = nil // the journal has a copy
	l.leaveGate()
	p.Await(appended, replica.AcksAll, replica.NewWait(l.complete))
}

// complete archives the records after a successful write, and retries after an error.
func (l *deadLetterBatch) complete(err error) {
	l.leaveGate()
	q := l.source
	if q.isClosed {
		return
	}
	if errors.Is(err, protocol.ErrMessageTooLarge) || errors.Is(err, protocol.ErrRecordListTooLarge) {
		l.shrink(err)
		return
	}
	if err != nil {
		if q.lastDeadLetterError != err.Error() {
			q.lastDeadLetterError = err.Error()
			event.ShareDeadLetterDelayed.Logf(q.handlers.env.Log,
				"share group %.100q: the dead letter for offset %d of %s cannot be "+
					"written to %s yet: %v",
				q.key.Group, l.first, q.partition.Log.Name, l.topic, err)
		}
		q.handlers.env.Loop.At(q.now().Add(deadLetterBackoff), func() {
			q.isSendingDeadLetters = false
			q.sendDeadLetters()
		})
		return
	}
	if l.form == deadLetterReference && l.count > 0 {
		event.ShareDeadLetterTruncated.Logf(q.handlers.env.Log,
			"share group %.100q: offset %d of %s is too large for %s, so its dead letter only refers to it",
			q.key.Group, l.last, q.partition.Log.Name, l.topic)
	}
	q.isSendingDeadLetters, q.lastDeadLetterError = false, ""
	q.state.DeadLettersWritten(l.first, l.last)
	q.onStateChanged()
	q.dropOrReload()
	q.wakeFetches()
}
