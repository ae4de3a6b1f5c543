package api

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"barnabas/core/compress"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/security"
	"barnabas/core/share"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// With share.dead.letter.prefix, a record that a share group gives up is copied to a topic of the group first. The copy is committed before the
// record is over, so a crash may make a second one, and loses none.

// letter is copies on their way, of records of one batch.
type letter struct {
	queue       *queue
	dead        share.Dead
	first, last record.Offset
	topic       string
	batch       []byte // nil: the log has none of the records any more
	err         error
}

// deadPause is how long to wait before a copy is tried again.
const deadPause = time.Second

// bury copies the records that were given up, those of one batch at a time.
func (q *queue) bury() {
	if q.burying || q.isOver || q.state == nil {
		return
	}
	dead, has := q.state.Dead()
	if !has {
		return
	}
	q.burying = true
	l := &letter{queue: q, dead: dead, first: dead.First, last: dead.Last, topic: deadTopicOf(q.handlers.options.Shares.DeadLetterPrefix, q.key.Group)}
	l.read()
}

// deadTopicOf returns the dead-letter topic of a group. Read on the group is all that it takes to
// write there, so two groups must never share one. If prefix+group is not a usable topic name, it is
// folded into one and ends with a digest of the group id. So does a name that already ends that way.
func deadTopicOf(prefix, group string) string {
	const (
		nameBytesMax = 249
		separator    = "--"
		suffixBytes  = len(separator) + 16
	)
	name := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("._-", r) {
			return r
		}
		return '_'
	}, prefix+group)
	digits, hasSuffix := strings.CutPrefix(name[max(0, len(name)-suffixBytes):], separator)
	hasSuffix = hasSuffix && strings.Trim(digits, "0123456789abcdef") == ""
	if strings.HasSuffix(name, group) && len(name) <= nameBytesMax && !hasSuffix && !protocol.IsInternal(name) {
		return name
	}
	return fmt.Sprintf("%.*s%s%016x", nameBytesMax-suffixBytes, name, separator, security.Digest(group))
}

// read finds the batch that has the first of the records.
func (l *letter) read() {
	log, h := l.queue.partition.Log, l.queue.handlers
	slice := &storage.Slice{}
	err := log.Read(slice, l.first, l.queue.partition.VisibleEnd(), 0, true)
	switch {
	case errors.Is(err, storage.ErrNotInMemory):
		log.Load(l.first).Then(func(_ task.Done, err error) {
			if err != nil {
				l.done(err)
			} else if !l.queue.isOver {
				l.read()
			}
		})
		return
	case errors.Is(err, protocol.ErrOffsetOutOfRange):
		l.last = min(l.last, log.Start()-1)
		l.done(nil)
		return
	case err != nil:
		l.done(err)
		return
	}
	header, err := headerOf(slice)
	if err != nil || header.BaseOffset > l.first { // compaction has taken it away
		if err == nil {
			l.last = min(l.last, header.BaseOffset-1)
		}
		slice.Release()
		l.done(err)
		return
	}
	l.last = min(l.last, header.LastOffset())
	from := slice.Parts[0]
	h.env.Work.Do(func(int) { l.err = l.write(from, &header) }).Then(func(task.Done, error) {
		slice.Release()
		if l.err != nil || l.batch == nil {
			l.done(l.err)
			return
		}
		l.send()
	})
}

func headerOf(s *storage.Slice) (record.Header, error) {
	if len(s.Parts) == 0 {
		return record.Header{}, fmt.Errorf("%w: there is no batch", protocol.ErrKafkaStorageError)
	}
	return record.ParseHeader(s.Parts[0])
}

// write makes a batch of the records. Their headers say where they come from, and why.
func (l *letter) write(batch []byte, h *record.Header) error {
	records, err := compress.Opened(h.Attributes.Codec(), batch[record.HeaderBytes:h.Length])
	if err != nil {
		return err
	}
	d := &l.dead
	why := fmt.Sprintf("%v; member %s had it last", d.Why, d.Member)
	var b *record.Builder
	err = record.Walk(records, h.Count, func(r *record.Record) error {
		at := h.BaseOffset + record.Offset(r.OffsetDelta)
		if at < l.first || at > l.last {
			return nil
		}
		if b == nil {
			b = record.NewBuilder(nil, 0, -1)
		}
		headers := append([]record.RecordHeader(nil), r.Headers...)
		for _, one := range [][2]string{
			{"topic", l.queue.partition.Topic},
			{"partition", strconv.Itoa(int(l.queue.partition.ID))},
			{"offset", strconv.FormatInt(int64(at), 10)},
			{"group", l.queue.key.Group},
			{"delivery.count", strconv.Itoa(int(d.Tries))},
			{"message", why},
		} {
			headers = append(headers, record.RecordHeader{Key: "__dlq.errors." + one[0], Value: []byte(one[1])})
		}
		b.AppendWith(h.BaseTimestamp+r.TimestampDelta, r.Key, r.Value, headers)
		return nil
	})
	if b != nil {
		l.batch = b.Finish(0)
	}
	return err
}

// send writes the copies to the topic, which is made if it is not there.
func (l *letter) send() {
	h := l.queue.handlers
	topic := h.image().Topics.At(l.topic)
	if topic == nil {
		create := protocol.NewCreatableTopic()
		create.Name, create.NumPartitions, create.ReplicationFactor = l.topic, -1, -1
		h.controller.Ask(&protocol.CreateTopicsRequest{Topics: []protocol.CreatableTopic{create}, TimeoutMs: 30_000}, func(answer protocol.Message) {
			row := &answer.(*protocol.CreateTopicsResponse).Topics[0]
			if row.ErrorCode != protocol.ErrNone && row.ErrorCode != protocol.ErrTopicAlreadyExists {
				l.done(errorOf(row.ErrorCode, row.ErrorMessage))
				return
			}
			h.env.Loop.At(h.env.Loop.Now().Add(statePause), l.send)
		})
		return
	}
	to := topic.Partitions.At(l.queue.key.Partition % int32(topic.Partitions.Len()))
	if to.Leader == h.options.Self {
		l.append(h.replicas.Find(topic.ID, to.ID))
		return
	}
	peer := h.states.peers.to(to.Leader)
	if peer == nil {
		l.done(protocol.ErrLeaderNotAvailable)
		return
	}
	request := protocol.NewProduceRequest()
	request.Acks, request.TimeoutMs = int16(replica.AcksAll), int32(statePatience.Milliseconds())
	request.TopicData = []protocol.TopicProduceData{{Name: l.topic, PartitionData: []protocol.PartitionProduceData{
		{Index: to.ID, Records: protocol.Records{Bytes: l.batch}},
	}}}
	const version = 9
	peer.Ask(request, version, 2*statePatience).Then(func(answer *wire.Reply, err error) {
		if err == nil {
			rows := answer.Message.(*protocol.ProduceResponse).Responses
			if err = protocol.ErrLeaderNotAvailable; len(rows) == 1 && len(rows[0].PartitionResponses) == 1 {
				row := &rows[0].PartitionResponses[0]
				err = errorOf(row.ErrorCode, row.ErrorMessage)
			}
			answer.Release()
		}
		l.done(err)
	})
}

// append writes to a partition that is led here.
func (l *letter) append(p *replica.Partition) {
	if p == nil {
		l.done(protocol.ErrNotLeaderOrFollower)
		return
	}
	header, err := record.ParseHeader(l.batch)
	if err != nil {
		l.done(err)
		return
	}
	appended, err := p.Append(l.batch, header, replica.AcksAll)
	if errors.Is(err, storage.ErrBusy) {
		p.AwaitRoom(func() { l.append(p) })
		return
	}
	if err != nil {
		l.done(err)
		return
	}
	p.Await(appended, replica.AcksAll, replica.NewWait(l.done))
}

// done has the records be over, or tries again.
func (l *letter) done(err error) {
	q := l.queue
	if q.isOver {
		return
	}
	if err != nil {
		if q.lettersSaid != err.Error() {
			q.lettersSaid = err.Error()
			q.handlers.env.Talk.Say(fmt.Sprintf("share group %.100q gave up offset %d of %s, and its copy can't be written to %s yet: %v",
				q.key.Group, l.first, q.partition.Log.Name, l.topic, err))
		}
		q.handlers.env.Loop.At(q.now().Add(deadPause), func() {
			q.burying = false
			q.bury()
		})
		return
	}
	q.burying, q.lettersSaid = false, ""
	q.state.Copied(l.first, l.last)
	q.changed()
	q.next()
	q.wake()
}
