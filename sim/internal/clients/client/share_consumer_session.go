package client

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
)

// shareSession is a consumer's share session with one partition leader. It ends with its
// connection.
type shareSession struct {
	conn        *Conn
	address     string
	topicID     protocol.UUID
	partitions  []int32 // the partitions in the session
	epoch       int32   // epoch of the next request; 0 opens the session
	closed      bool
	number      uint32 // in the history
	hasAcquired bool   // the history omits the session until it has acquired a record
	origin      sessionOrigin
}

// nextSession returns the session with the next leader in round-robin order, and the assigned
// partitions that this broker leads. It returns nil if the consumer has no assignment.
func (w *ShareConsumer) nextSession(t *task.Task) (s *shareSession, wants []int32) {
	assigned := w.membership.assigned
	if len(assigned) == 0 {
		return nil, nil
	}
	w.nextLeader++
	leaders, topic := make([]string, len(assigned)), protocol.UUID{}
	for i, index := range assigned {
		leaders[i], topic = w.client.Leader(t, ledger.Partition{Topic: ShareTopic, Index: index})
	}
	address := leaders[w.nextLeader%len(leaders)]
	for i, index := range assigned {
		if leaders[i] == address {
			wants = append(wants, index)
		}
	}
	for _, s := range slices.Clone(w.sessions) {
		if !slices.Contains(leaders, s.address) {
			w.dropSession(s)
		}
	}
	if at := slices.IndexFunc(w.sessions, func(s *shareSession) bool { return s.address == address }); at >= 0 {
		return w.sessions[at], wants
	}
	s = &shareSession{conn: w.client.NewConn(address, "sim-worker"), address: address, topicID: topic, number: w.model.sessionCount}
	w.model.sessionCount++
	w.sessions = append(w.sessions, s)
	return s, wants
}

// fetch sends a ShareFetch to the next leader.
func (w *ShareConsumer) fetch(t *task.Task, wait time.Duration) {
	s, wants := w.nextSession(t)
	if s == nil {
		w.client.BackOff(t)
		return
	}
	if len(wants) < len(w.membership.assigned) {
		wait = min(wait, time.Second) // other leaders may have records
	}
	if wait == maxLongPoll && w.now().Sub(s.conn.lastResponseAt) > time.Second {
		wait = 0 // the cached leader may be unresponsive, and a long poll would time out too late
	}
	w.shareFetch(t, s, wants, nil, wait)
}

// shareFetch sends a ShareFetch for the partitions in wants, with the acknowledgments in batches
// piggybacked.
func (w *ShareConsumer) shareFetch(t *task.Task, s *shareSession, wants []int32, batches []*ackBatch, wait time.Duration) {
	request := protocol.NewShareFetchRequest()
	request.GroupId, request.MemberId, request.ShareSessionEpoch = protocol.String(shareGroupID), protocol.String(w.membership.id), s.epoch
	request.MaxWaitMs, request.MinBytes, request.MaxBytes = int32(wait.Milliseconds()), 1, 1+int32(w.random(1<<16))
	request.MaxRecords = 1 + int32(w.random(20))
	request.BatchSize = request.MaxRecords
	topic := protocol.ShareFetchFetchTopic{TopicId: s.topicID}
	for _, one := range batches {
		row := protocol.ShareFetchFetchPartition{PartitionIndex: one.partition.Index}
		for i, g := range one.deliveries {
			row.AcknowledgementBatches = append(row.AcknowledgementBatches, protocol.ShareFetchAcknowledgementBatch{
				FirstOffset: g.offset, LastOffset: g.offset, AcknowledgeTypes: []int8{one.types[i]},
			})
		}
		topic.Partitions = append(topic.Partitions, row)
	}
	for _, index := range wants {
		if !slices.Contains(s.partitions, index) {
			topic.Partitions = append(topic.Partitions, protocol.ShareFetchFetchPartition{PartitionIndex: index})
		}
	}
	if len(topic.Partitions) > 0 {
		request.Topics = []protocol.ShareFetchFetchTopic{topic}
	}
	gone := protocol.ShareFetchForgottenTopic{TopicId: s.topicID}
	for _, index := range s.partitions {
		if !slices.Contains(wants, index) {
			gone.Partitions = append(gone.Partitions, index)
		}
	}
	if len(gone.Partitions) > 0 {
		request.ForgottenTopicsData = []protocol.ShareFetchForgottenTopic{gone}
	}
	s.partitions = slices.Clone(wants)
	version, sentAt := 1+int16(w.random(2)), w.now()
	epochs := make(map[int32]int32)
	for _, index := range wants {
		epochs[index] = w.leaderEpoch(s, index)
	}
	w.sendInSession(t, s, request, version, wait+RequestTimeout, func(m protocol.Message) protocol.Error {
		response := m.(*protocol.ShareFetchResponse)
		code := response.ErrorCode
		for _, topic := range response.Responses {
			for i := range topic.Partitions {
				row := &topic.Partitions[i]
				if at := slices.IndexFunc(batches, func(one *ackBatch) bool { return one.partition.Index == row.PartitionIndex }); at >= 0 {
					w.handleAckResult(batches[at], row.AcknowledgeErrorCode)
				}
				if row.ErrorCode != protocol.ErrNone {
					code = row.ErrorCode
					w.client.ForgetLeader(ledger.Partition{Topic: ShareTopic, Index: row.PartitionIndex}, s.address)
					continue
				}
				term := epochs[row.PartitionIndex]
				if w.leaderEpoch(s, row.PartitionIndex) != term {
					term = -1
				}
				w.handleAcquired(s, row, sentAt, term)
			}
		}
		return code
	})
}

// leaderEpoch returns the epoch in which the session's broker leads the partition, or -1 if that is
// uncertain.
func (w *ShareConsumer) leaderEpoch(s *shareSession, index int32) int32 {
	if epoch, ok := w.model.LeaderEpoch(ledger.Partition{Topic: ShareTopic, Index: index}, s.address); ok {
		return epoch
	}
	return -1
}

// forgetRecords removes the session's records from the acquired records.
func (w *ShareConsumer) forgetRecords(s *shareSession) {
	w.acquired = slices.DeleteFunc(w.acquired, func(g *delivery) bool { return g.session == s })
}

// abandonRecords gives up the records of a session that is about to end.
func (w *ShareConsumer) abandonRecords(s *shareSession) {
	if w.forgetRecords(s); s.hasAcquired {
		w.model.observe(w.client, shareEvent{Kind: linearizability.ShareClose, Session: s.number})
	}
}

// handleAcquired checks and records the records that a response has acquired for the consumer.
func (w *ShareConsumer) handleAcquired(s *shareSession, row *protocol.ShareFetchPartitionData, sentAt task.Instant, term int32) {
	hooks, l := w.client.Hooks(), w.model.partitions[row.PartitionIndex]
	there := make(map[int64][]byte)
	if err := ledger.ReadBatches(row.Records.Bytes, func(offset int64, value []byte) { there[offset] = value }); err != nil {
		hooks.reportf("CorruptBatch", "share fetch of %s: %v", violation.Partition(l.name), err)
	}
	for _, a := range row.AcquiredRecords {
		for offset := a.FirstOffset; offset <= a.LastOffset; offset++ {
			value, has := there[offset]
			if !has {
				hooks.reportf(linearizability.QueueLost.String(), "offset %d of %s was acquired, but its record is not in the response",
					violation.Offset(offset), violation.Partition(l.name))
				continue
			}
			w.acquired = slices.DeleteFunc(w.acquired, func(g *delivery) bool { return g.partition == l && g.offset == offset }) // the earlier lock has expired
			g := &delivery{partition: l, offset: offset, session: s}
			e := g.event(linearizability.ShareAcquire)
			e.Call, e.Count, e.Epoch = int64(sentAt), int32(a.DeliveryCount), term
			e.Transaction, s.hasAcquired = int64(decodeTxnValue(value).Transaction), true
			w.model.observe(w.client, e)
			w.acquired = append(w.acquired, g)
		}
	}
}

// sendInSession sends a request in a session. Any error ends the session.
func (w *ShareConsumer) sendInSession(t *task.Task, s *shareSession, request protocol.Message, version int16, timeout time.Duration, handle func(protocol.Message) protocol.Error) {
	hooks := w.client.Hooks()
	sentAt := w.now()
	reply, err := s.conn.Send(request, version, timeout).Wait(t)
	hooks.CountOperation()
	code := protocol.ErrUnknownServerError
	if err == nil {
		code = handle(reply.Message)
		reply.Release()
		hooks.CountResponse("share", code)
		if s.epoch == 0 {
			s.origin = s.conn.sessionOrigin()
		} else {
			check := excuse.ShareSessionLost
			if process, ok := w.membership.abandonedAt[s.address]; ok && process == s.origin.process {
				check = excuse.ShareSessionReplaced
			}
			s.conn.checkSessionError(check, "share session", code, s.origin)
		}
	} else {
		w.membership.abandonedAt[s.address] = hooks.Incarnation(s.address)
		for _, index := range s.partitions {
			w.client.ForgetLeader(ledger.Partition{Topic: ShareTopic, Index: index}, s.address)
			if request.APIKey() == protocol.KeyShareFetch {
				w.model.observe(w.client, shareEvent{Kind: linearizability.ShareNoResponse, Partition: w.model.partitions[index].name})
			}
		}
	}
	if code != protocol.ErrNone || s.closed {
		w.dropSession(s)
		w.client.BackOff(t)
		return
	}
	if s.hasAcquired {
		w.model.observe(w.client, shareEvent{Kind: linearizability.ShareAlive, Session: s.number, Call: int64(sentAt)})
	}
	if s.epoch++; s.epoch < 0 {
		s.epoch = 1
	}
}

// acknowledgeAll acknowledges every acquired record with the type that of returns for it.
func (w *ShareConsumer) acknowledgeAll(t *task.Task, of func(*delivery) int8) {
	for _, s := range slices.Clone(w.sessions) {
		var batches []*ackBatch
		renews := false
		for _, g := range w.acquired {
			if g.session != s {
				continue
			}
			at := slices.IndexFunc(batches, func(one *ackBatch) bool { return one.partition == g.partition })
			if at < 0 {
				at, batches = len(batches), append(batches, &ackBatch{partition: g.partition, resets: w.model.resets})
			}
			batches[at].deliveries = append(batches[at].deliveries, g)
		}
		for _, one := range batches {
			one.sort()
			for _, g := range one.deliveries {
				ack := of(g)
				one.types, renews = append(one.types, ack), renews || ack == ackRenew
				e := g.event(linearizability.ShareAck)
				e.Ack = linearizability.AckType(ack)
				w.model.observe(w.client, e)
			}
		}
		w.forgetRecords(s)
		switch {
		case len(batches) == 0 || s.closed:
		case !renews && w.random(3) == 0:
			w.shareFetch(t, s, s.partitions, batches, 0)
		default:
			w.acknowledge(t, s, batches, renews)
		}
	}
}

// acknowledge sends the acknowledgments in a ShareAcknowledge request.
func (w *ShareConsumer) acknowledge(t *task.Task, s *shareSession, batches []*ackBatch, renews bool) {
	request := protocol.NewShareAcknowledgeRequest()
	request.GroupId, request.MemberId, request.ShareSessionEpoch = protocol.String(shareGroupID), protocol.String(w.membership.id), s.epoch
	version := int16(2)
	if request.IsRenewAck = renews; !renews {
		version = 1 + int16(w.random(2))
	}
	topic := protocol.AcknowledgeTopic{TopicId: s.topicID}
	for _, one := range batches {
		row := protocol.AcknowledgePartition{PartitionIndex: one.partition.Index}
		for i, g := range one.deliveries {
			row.AcknowledgementBatches = append(row.AcknowledgementBatches, protocol.ShareAcknowledgeAcknowledgementBatch{
				FirstOffset: g.offset, LastOffset: g.offset, AcknowledgeTypes: []int8{one.types[i]},
			})
		}
		topic.Partitions = append(topic.Partitions, row)
	}
	request.Topics = []protocol.AcknowledgeTopic{topic}
	w.sendInSession(t, s, request, version, RequestTimeout, func(m protocol.Message) protocol.Error {
		response := m.(*protocol.ShareAcknowledgeResponse)
		if response.ErrorCode != protocol.ErrNone {
			return response.ErrorCode
		}
		worst := protocol.ErrNone
		for i, row := range response.Responses[0].Partitions {
			w.handleAckResult(batches[i], row.ErrorCode)
			// INVALID_RECORD_STATE means that a lock expired; the session continues
			if row.ErrorCode != protocol.ErrInvalidRecordState && row.ErrorCode != protocol.ErrNone {
				worst = row.ErrorCode
			}
		}
		return worst
	})
}

// handleAckResult records the result of one partition's acknowledgments. If the request was
// rejected, none of them took effect.
func (w *ShareConsumer) handleAckResult(batches *ackBatch, code protocol.Error) {
	w.client.Hooks().CountResponse("acknowledge", code)
	if batches.resets != w.model.resets {
		return
	}
	for i, g := range batches.deliveries {
		switch code {
		case protocol.ErrNone:
			w.model.observe(w.client, g.event(linearizability.ShareAckOK))
			if batches.types[i] == ackRenew {
				w.acquired = append(w.acquired, g)
			}
		case protocol.ErrInvalidRecordState:
			w.model.observe(w.client, g.event(linearizability.ShareAckFailed))
		}
	}
}

// closeSessions closes all sessions gracefully, as a client does on shutdown.
func (w *ShareConsumer) closeSessions(t *task.Task) {
	for _, s := range slices.Clone(w.sessions) {
		w.abandonRecords(s)
		if s.epoch == 0 {
			continue
		}
		request := protocol.NewShareAcknowledgeRequest()
		request.GroupId, request.MemberId, request.ShareSessionEpoch = protocol.String(shareGroupID), protocol.String(w.membership.id), -1
		w.sendInSession(t, s, request, 1, RequestTimeout, func(m protocol.Message) protocol.Error { return m.(*protocol.ShareAcknowledgeResponse).ErrorCode })
	}
	w.dropSessions()
}
