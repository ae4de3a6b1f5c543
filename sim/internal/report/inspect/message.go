package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/report/traffic"
	"barnabas/sim/kernel"
)

// messageState is the part of a Recorder that follows requests.
type messageState struct {
	decoder  *traffic.Decoder
	sentAt   time.Duration // of the bytes that are being delivered
	produced map[*traffic.Call][]*sentBatch
	waiting  map[sentKey][]*sentBatch // not appended yet, oldest first
}

// sentBatch is a batch in a Produce request.
type sentBatch struct {
	key      sentKey
	crc      uint32
	stage    Stage
	appended *Batch // nil if it was rejected, is a duplicate, or is still waiting
}

// sentKey matches a request's batch to an append, by fields that survive recompression.
type sentKey struct {
	broker          string
	log             *Log
	producerID      int64
	sequence, count int32
}

// routineRequests are sent all the time, and rarely change anything.
var routineRequests = []string{
	"ApiVersions", "Metadata", "Fetch", "ShareFetch", "FindCoordinator", "ListOffsets", "BrokerHeartbeat", "Heartbeat",
	"ConsumerGroupHeartbeat", "ShareGroupHeartbeat", "StreamsGroupHeartbeat", "OffsetFetch",
}

func (r *Recorder) observeMessages() {
	r.produced, r.waiting = make(map[*traffic.Call][]*sentBatch), make(map[sentKey][]*sentBatch)
	r.decoder = traffic.NewDecoder(r.onCall)
	r.decoder.TopicName = func(id protocol.UUID) string {
		if l := r.findLog("", id, 0); l != nil {
			return l.Topic
		}
		return ""
	}
	next := r.cluster.Kernel.Trace
	r.cluster.Kernel.Trace = func(e kernel.Event, in task.Input) {
		next(e, in)
		if chunk, ok := in.(interface{ SentAt() task.Instant }); ok {
			r.sentAt = time.Duration(chunk.SentAt())
		}
		if !r.hasEnded() {
			r.decoder.Observe(e, in)
		}
	}
}

// findLog returns the partition that a message names by topic ID or else by name, or nil.
func (r *Recorder) findLog(topic string, id protocol.UUID, index int32) *Log {
	if id.IsZero() {
		return r.logsByName[fmt.Sprintf("%s-%d", topic, index)]
	}
	return r.logs[view.LogKey{Topic: id, Partition: index}]
}

func (r *Recorder) onCall(c *traffic.Call) {
	client, server := r.nameOfNode(c.Client), r.nameOfNode(c.Server)
	m := &Message{SentAt: r.sentAt, From: client, To: server, Label: c.Name}
	e := Event{Kind: KindMessage, Message: m, Partitions: slices.Clip(c.Subject.Partitions), Detail: c.Request}
	e.IsRoutine = slices.Contains(routineRequests, c.Name)
	switch c.State {
	case traffic.Waiting, traffic.OneWay:
		e.Text = fmt.Sprintf("%s receives %s from %s", server, c.Name, client)
	case traffic.Disconnected:
		e.Message, e.Text = nil, fmt.Sprintf("%s gets no response to %s from %s: the connection closed", client, c.Name, server)
	case traffic.Responded:
		m.From, m.To, m.Label, e.Detail = server, client, "ok", "request: "+c.Request+"\nresponse: "+c.Response
		m.Subject = r.subjectOf(c)
		if m.IsError = len(c.Subject.Errors) > 0; m.IsError {
			m.Label, e.IsRoutine = c.Subject.Errors[0], false
		}
		e.Text = fmt.Sprintf("%s receives %s to %s from %s", client, cmp.Or(strings.Join(c.Subject.Errors, ", "), "the response"), c.Name, server)
	}
	switch body := c.Message.(type) {
	case *protocol.ProduceRequest:
		r.onProduce(c, body, m)
	case *protocol.ProduceResponse:
		r.onProduced(c, body, &e)
	case *protocol.FetchResponse:
		r.onFetched(c, body, &e)
	}
	if c.State == traffic.Responded || c.State == traffic.Disconnected {
		for _, sent := range r.produced[c] {
			r.stopWaiting(sent)
		}
	}
	if c.State == traffic.Responded || c.State == traffic.OneWay {
		delete(r.produced, c)
	}
	r.add(e)
}

// subjectOf returns what a client's call is about, or nil for a call between nodes.
func (r *Recorder) subjectOf(c *traffic.Call) *violation.Subject {
	server := r.cluster.BrokerOfNode(c.Server)
	if server == nil || r.cluster.BrokerOfNode(c.Client) != nil {
		return nil
	}
	only := func(names []string) string {
		if len(names) != 1 {
			return ""
		}
		return names[0]
	}
	s := &violation.Subject{Partition: only(c.Subject.Partitions), Group: only(c.Subject.Groups), Node: server.ID}
	if s.Partition == "" {
		s.Topic = only(c.Subject.Topics)
	}
	return s
}

func (r *Recorder) onProduce(c *traffic.Call, request *protocol.ProduceRequest, m *Message) {
	acks := strings.Replace(fmt.Sprint(request.Acks), "-1", "all", 1)
	for _, topic := range request.TopicData {
		for _, row := range topic.PartitionData {
			h, err := record.ParseHeader(row.Records.Bytes)
			if err != nil {
				continue
			}
			if h.Attributes.IsTransactional() {
				r.transactionalIDs[h.ProducerID] = strings.Clone(request.TransactionalId.Value)
			}
			key := sentKey{m.To, r.findLog(topic.Name, topic.TopicId, row.Index), h.ProducerID, h.BaseSequence, h.Count}
			sent := &sentBatch{key: key, crc: h.CRC, stage: Stage{m.SentAt, "sent", fmt.Sprintf("by %s with acks=%s", m.From, acks)}}
			r.produced[c], r.waiting[key] = append(r.produced[c], sent), append(r.waiting[key], sent)
		}
	}
}

// linkRequest tells a batch that was just appended which client sent it. If the broker has changed its
// checksum, requests with the same key are matched in the order of their arrival.
func (r *Recorder) linkRequest(b *Batch, h *record.Header) {
	if queue := r.waiting[sentKey{NodeName(b.leader), b.Log, h.ProducerID, h.BaseSequence, h.Count}]; len(queue) > 0 {
		sent := queue[max(0, slices.IndexFunc(queue, func(s *sentBatch) bool { return s.crc == h.CRC }))]
		sent.appended = b
		b.addClientStage(sent.stage)
		r.stopWaiting(sent)
	}
}

func (r *Recorder) stopWaiting(sent *sentBatch) {
	r.waiting[sent.key] = slices.DeleteFunc(r.waiting[sent.key], func(other *sentBatch) bool { return other == sent })
	if len(r.waiting[sent.key]) == 0 {
		delete(r.waiting, sent.key)
	}
}

func (r *Recorder) onProduced(c *traffic.Call, response *protocol.ProduceResponse, e *Event) {
	for _, topic := range response.Responses {
		for i := range topic.PartitionResponses {
			row := &topic.PartitionResponses[i]
			l, broker := r.findLog(topic.Name, topic.TopicId, row.Index), r.cluster.BrokerOfNode(c.Server)
			if l == nil || broker == nil || row.ErrorCode != protocol.ErrNone {
				continue
			}
			// The response to a retry names a batch that the broker already had.
			then := l.replicaAt(broker.ID, r.sentAt)
			b := l.batchAt(then.epochAt(row.BaseOffset), row.BaseOffset)
			for _, sent := range r.produced[c] {
				if sent.appended != nil && sent.key.log == l && sent.appended.Base == row.BaseOffset {
					b = sent.appended
				}
			}
			if b == nil {
				continue
			}
			b.addClientStage(Stage{r.now(), "acknowledged", "to " + e.Message.To})
			if len(e.Partitions) == 1 {
				e.Batch, e.Message.Label = b.ID, fmt.Sprintf("ack %d", b.Base)
				e.Text = fmt.Sprintf("%s receives the acknowledgment of %s of %s from %s",
					e.Message.To, formatOffsets(b.Base, b.End), l.Name, e.Message.From)
			}
		}
	}
}

// onFetched describes a response by its records, if it has any.
func (r *Recorder) onFetched(c *traffic.Call, response *protocol.FetchResponse, e *Event) {
	var ranges, partitions []string
	for _, topic := range response.Responses {
		for i := range topic.Partitions {
			row := &topic.Partitions[i]
			batches := r.findLog(topic.Topic, topic.TopicId, row.PartitionIndex).batchesIn(row.Records.Bytes)
			if len(batches) == 0 {
				continue
			}
			first := batches[0]
			e.Batch, e.Message.Label = first.ID, formatOffsets(first.Base, batches[len(batches)-1].End)
			ranges, partitions = append(ranges, e.Message.Label+" of "+first.Log.Name), append(partitions, first.Log.Name)
			if r.cluster.BrokerOfNode(c.Client) == nil {
				r.onRead(c, batches, e.Message.To)
			}
		}
	}
	if len(ranges) > 0 && !e.Message.IsError {
		e.IsRoutine, e.Partitions = false, partitions
		e.Text = fmt.Sprintf("%s fetches %s from %s%s", e.Message.To, strings.Join(ranges, " and "), e.Message.From, isolationOf(c))
	}
}

// onRead records that a consumer has fetched the batches. A read_committed consumer also gets aborted
// batches, and drops them itself.
func (r *Recorder) onRead(c *traffic.Call, batches []*Batch, consumer string) {
	isolation, server := isolationOf(c), r.cluster.BrokerOfNode(c.Server)
	for _, b := range batches {
		stage := Stage{r.now(), "read", "by " + consumer + isolation}
		if isolation != "" && b.isTransactional && server != nil {
			if served := b.Log.lastReplica(server.ID); b.Log.outcome(&served.Replica, b) == "abort" {
				stage.Name = "skipped"
			}
		}
		b.addClientStage(stage)
	}
}

func isolationOf(fetch *traffic.Call) string {
	if strings.Contains(fetch.Request, "IsolationLevel=1") {
		return " with read_committed"
	}
	return ""
}

// batchesIn returns the recorded batches among the complete ones in p. l may be nil.
func (l *Log) batchesIn(p []byte) (batches []*Batch) {
	for l != nil {
		h, err := record.ParseHeader(p)
		if err != nil || h.Length > len(p) {
			break
		}
		if b := l.batchAt(int32(h.LeaderEpoch), int64(h.BaseOffset)); b != nil {
			batches = append(batches, b)
		}
		p = p[h.Length:]
	}
	return batches
}
