package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/ledger"
)

// shareSession is a worker's session with a broker that leads some of its partitions. It ends with its connection.
type shareSession struct {
	line     *line
	address  string
	topic    protocol.UUID
	wants    []int32 // the partitions that the broker knows of
	epoch    int32   // of the next request; 0 begins the session
	isOver   bool
	suspects []suspect
	began    standing // at the broker
	beganAt  task.Instant
}

// next returns the session with the leader whose turn it is, and those of the worker's partitions that it leads. There is none while the worker
// has no partitions.
func (w *Worker) next(t *task.Task) (s *shareSession, wants []int32) {
	assigned := w.place.assigned
	if len(assigned) == 0 {
		return nil, nil
	}
	w.turn++
	leaders, topic := make([]string, len(assigned)), protocol.UUID{}
	for i, index := range assigned {
		leaders[i], topic = w.client.leader(t, ledger.Partition{Topic: QueueTopic, Index: index})
	}
	address := leaders[w.turn%len(leaders)]
	for i, index := range assigned {
		if leaders[i] == address {
			wants = append(wants, index)
		}
	}
	for _, s := range slices.Clone(w.sessions) {
		if !slices.Contains(leaders, s.address) {
			w.drop(s)
		}
	}
	if at := slices.IndexFunc(w.sessions, func(s *shareSession) bool { return s.address == address }); at >= 0 {
		return w.sessions[at], wants
	}
	s = &shareSession{line: w.client.newLine(address, "sim-worker"), address: address, topic: topic}
	w.sessions = append(w.sessions, s)
	return s, wants
}

// fetch asks the next leader for records.
func (w *Worker) fetch(t *task.Task, wait time.Duration) {
	s, wants := w.next(t)
	if s == nil {
		w.client.backOff(t)
		return
	}
	if len(wants) < len(w.place.assigned) {
		wait = min(wait, time.Second) // other leaders may have some
	}
	w.ask(t, s, wants, nil, wait)
}

// ask has a leader give records out, of the partitions that the worker wants now, and tells it what became of others.
func (w *Worker) ask(t *task.Task, s *shareSession, wants []int32, said []*words, wait time.Duration) {
	request := protocol.NewShareFetchRequest()
	request.GroupId, request.MemberId, request.ShareSessionEpoch = protocol.String(queueGroup), protocol.String(w.place.id), s.epoch
	request.MaxWaitMs, request.MinBytes, request.MaxBytes = int32(wait.Milliseconds()), 1, 1+int32(w.draw(1<<16))
	request.MaxRecords = 1 + int32(w.draw(20))
	request.BatchSize = request.MaxRecords
	topic := protocol.ShareFetchFetchTopic{TopicId: s.topic}
	for _, one := range said {
		row := protocol.ShareFetchFetchPartition{PartitionIndex: one.lane.Index}
		for i, g := range one.gifts {
			row.AcknowledgementBatches = append(row.AcknowledgementBatches, protocol.ShareFetchAcknowledgementBatch{
				FirstOffset: g.offset, LastOffset: g.offset, AcknowledgeTypes: []int8{one.acks[i]},
			})
		}
		topic.Partitions = append(topic.Partitions, row)
	}
	for _, index := range wants {
		if !slices.Contains(s.wants, index) {
			topic.Partitions = append(topic.Partitions, protocol.ShareFetchFetchPartition{PartitionIndex: index})
		}
	}
	if len(topic.Partitions) > 0 {
		request.Topics = []protocol.ShareFetchFetchTopic{topic}
	}
	gone := protocol.ShareFetchForgottenTopic{TopicId: s.topic}
	for _, index := range s.wants {
		if !slices.Contains(wants, index) {
			gone.Partitions = append(gone.Partitions, index)
		}
	}
	if len(gone.Partitions) > 0 {
		request.ForgottenTopicsData = []protocol.ShareFetchForgottenTopic{gone}
	}
	s.wants = slices.Clone(wants)
	version, asked := 1+int16(w.draw(2)), w.now()
	reigns := make(map[int32]int32)
	for _, index := range wants {
		reigns[index] = w.reign(s, index)
	}
	w.send(t, s, request, version, wait+requestTimeout, func(m protocol.Message) protocol.Error {
		answer := m.(*protocol.ShareFetchResponse)
		code := answer.ErrorCode
		for _, topic := range answer.Responses {
			for i := range topic.Partitions {
				row := &topic.Partitions[i]
				if at := slices.IndexFunc(said, func(one *words) bool { return one.lane.Index == row.PartitionIndex }); at >= 0 {
					w.told(said[at], row.AcknowledgeErrorCode)
				}
				if row.ErrorCode != protocol.ErrNone {
					code = row.ErrorCode
					w.client.forget(ledger.Partition{Topic: QueueTopic, Index: row.PartitionIndex}, s.address)
					continue
				}
				reign := reigns[row.PartitionIndex]
				if w.reign(s, row.PartitionIndex) != reign {
					reign = -1
				}
				w.take(s, row, asked, reign)
			}
		}
		return code
	})
}

// reign returns the leader epoch in which the broker leads the partition, or -1 if that is not certain.
func (w *Worker) reign(s *shareSession, index int32) int32 {
	if epoch, ok := w.queue.Reign(ledger.Partition{Topic: QueueTopic, Index: index}, s.address); ok {
		return epoch
	}
	return -1
}

// giveBack has the worker have some records no longer.
func (w *Worker) giveBack(is func(*gift) bool) {
	w.has = slices.DeleteFunc(w.has, func(g *gift) bool {
		g.isBack = g.isBack || is(g)
		return is(g)
	})
}

// take takes over the records that are locked for the worker.
func (w *Worker) take(s *shareSession, row *protocol.ShareFetchPartitionData, asked task.Instant, reign int32) {
	hooks, l := &w.client.options.Hooks, w.queue.lanes[row.PartitionIndex]
	there := make(map[int64][]byte)
	if err := ledger.ReadBatches(row.Records.Bytes, func(offset int64, value []byte) { there[offset] = value }); err != nil {
		hooks.Violate("CorruptBatch", fmt.Sprintf("%s, for a share group: %v", l, err))
	}
	for _, a := range row.AcquiredRecords {
		for offset := a.FirstOffset; offset <= a.LastOffset; offset++ {
			value, has := there[offset]
			if !has {
				hooks.Violate("QueueLost", fmt.Sprintf("offset %d of %s is given out, and its record is not in the answer", offset, l))
				continue
			}
			w.has = slices.DeleteFunc(w.has, func(g *gift) bool { return g.lane == l && g.offset == offset }) // its lock was over
			g := &gift{lane: l, offset: offset, count: a.DeliveryCount, reign: reign, asked: asked, told: w.now(), from: s}
			w.queue.give(g, value, hooks.Violate)
			w.has = append(w.has, g)
		}
	}
}

// send sends a request of the session. What goes wrong ends it.
func (w *Worker) send(t *task.Task, s *shareSession, request protocol.Message, version int16, timeout time.Duration, take func(protocol.Message) protocol.Error) {
	hooks := &w.client.options.Hooks
	asked := w.now()
	reply, err := s.line.Ask(request, version, timeout).Wait(t)
	hooks.Operation()
	code := protocol.ErrUnknownServerError
	if err == nil {
		code = take(reply.Message)
		reply.Release()
		hooks.Answered("share", code)
		if s.epoch == 0 {
			s.began, s.beganAt = s.line.standing(), w.now()
		} else if !s.line.isLate(s.beganAt) {
			s.line.judgeSession("a member of a share group", code, s.began, asked)
		}
	} else {
		for _, index := range s.wants {
			w.client.forget(ledger.Partition{Topic: QueueTopic, Index: index}, s.address)
			if request.APIKey() == protocol.KeyShareFetch {
				w.queue.lanes[index].lost++ // it may have brought records
			}
		}
	}
	if code != protocol.ErrNone || s.isOver {
		w.drop(s)
		w.client.backOff(t)
		return
	}
	for len(s.suspects) > 0 && s.suspects[0].at <= asked { // the session was there then, and is now
		hooks.Violate("TwoHolders", s.suspects[0].what)
		s.suspects = s.suspects[1:]
	}
	if s.epoch++; s.epoch < 0 {
		s.epoch = 1
	}
}

// say tells the leaders what became of the records that the worker has.
func (w *Worker) say(t *task.Task, of func(*gift) int8) {
	for _, s := range slices.Clone(w.sessions) {
		var said []*words
		renews := false
		for _, g := range w.has {
			if g.from != s {
				continue
			}
			at := slices.IndexFunc(said, func(one *words) bool { return one.lane == g.lane })
			if at < 0 {
				at, said = len(said), append(said, &words{lane: g.lane, round: w.queue.round})
			}
			said[at].gifts = append(said[at].gifts, g)
		}
		for _, one := range said {
			one.sort()
			for _, g := range one.gifts {
				ack := of(g)
				one.acks, renews = append(one.acks, ack), renews || ack == ackRenew
				if ack == ackAccept || ack == ackReject {
					g.job().unsure = true
				}
			}
		}
		w.giveBack(func(g *gift) bool { return g.from == s })
		switch {
		case len(said) == 0 || s.isOver:
		case !renews && w.draw(3) == 0:
			w.ask(t, s, s.wants, said, 0)
		default:
			w.acknowledge(t, s, said, renews)
		}
	}
}

// acknowledge says it in a request of its own.
func (w *Worker) acknowledge(t *task.Task, s *shareSession, said []*words, renews bool) {
	request := protocol.NewShareAcknowledgeRequest()
	request.GroupId, request.MemberId, request.ShareSessionEpoch = protocol.String(queueGroup), protocol.String(w.place.id), s.epoch
	version := int16(2)
	if request.IsRenewAck = renews; !renews {
		version = 1 + int16(w.draw(2))
	}
	topic := protocol.AcknowledgeTopic{TopicId: s.topic}
	for _, one := range said {
		row := protocol.AcknowledgePartition{PartitionIndex: one.lane.Index}
		for i, g := range one.gifts {
			row.AcknowledgementBatches = append(row.AcknowledgementBatches, protocol.ShareAcknowledgeAcknowledgementBatch{
				FirstOffset: g.offset, LastOffset: g.offset, AcknowledgeTypes: []int8{one.acks[i]},
			})
		}
		topic.Partitions = append(topic.Partitions, row)
	}
	request.Topics = []protocol.AcknowledgeTopic{topic}
	w.send(t, s, request, version, requestTimeout, func(m protocol.Message) protocol.Error {
		answer := m.(*protocol.ShareAcknowledgeResponse)
		if answer.ErrorCode != protocol.ErrNone {
			return answer.ErrorCode
		}
		worst := protocol.ErrNone
		for i, row := range answer.Responses[0].Partitions {
			w.told(said[i], row.ErrorCode)
			if row.ErrorCode != protocol.ErrInvalidRecordState && row.ErrorCode != protocol.ErrNone { // else a lock was over, and the session goes on
				worst = row.ErrorCode
			}
		}
		return worst
	})
}

// told takes over whether what the worker said of a partition's records counts. Nothing does of what was refused as a whole.
func (w *Worker) told(said *words, code protocol.Error) {
	w.client.options.Hooks.Answered("acknowledge", code)
	if said.round != w.queue.round {
		return
	}
	for i, g := range said.gifts {
		j := g.job()
		isEnd := said.acks[i] == ackAccept || said.acks[i] == ackReject
		switch {
		case code == protocol.ErrNone && isEnd:
			j.confirmed, j.at, j.by = true, w.now(), g
		case code == protocol.ErrNone && said.acks[i] == ackRenew:
			w.has = append(w.has, g)
		case code == protocol.ErrInvalidRecordState && isEnd && len(j.gifts) == 1:
			j.unsure = false
		}
	}
}

// goHome ends the sessions as a client does that closes.
func (w *Worker) goHome(t *task.Task) {
	for _, s := range slices.Clone(w.sessions) {
		w.giveBack(func(g *gift) bool { return g.from == s })
		if s.epoch == 0 {
			continue
		}
		request := protocol.NewShareAcknowledgeRequest()
		request.GroupId, request.MemberId, request.ShareSessionEpoch = protocol.String(queueGroup), protocol.String(w.place.id), -1
		w.send(t, s, request, 1, requestTimeout, func(m protocol.Message) protocol.Error { return m.(*protocol.ShareAcknowledgeResponse).ErrorCode })
	}
	w.leave()
}
