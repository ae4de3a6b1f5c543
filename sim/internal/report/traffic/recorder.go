package traffic

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/kernel"
)

// Topic is a topic as one broker knows it.
type Topic struct {
	Name        string
	ID          protocol.UUID
	IsCompacted bool
}

// Cluster is what a BatchRecorder needs to know beyond the requests.
type Cluster interface {
	// Topic returns the topic with the ID, or with the name if the ID is zero, at the broker on the
	// node. ok is false if the broker does not know it.
	Topic(node int, name string, id protocol.UUID) (t Topic, ok bool)
	// Records reports whether the topic's batches belong in the history.
	Records(topic string) bool
	// IsDurableAck reports whether a batch that is acknowledged with these acks must never be lost.
	IsDurableAck(acks int16) bool
}

// BatchRecorder records the batches that clients produce and fetch, whatever workload or scenario
// they belong to. A request is called when it reaches the broker, and returns when its response
// reaches the client.
type BatchRecorder struct {
	cluster  Cluster
	decoder  *Decoder
	now      task.Instant
	hasEnded bool
	attempts map[int32][]*attempt // by partition index, in the order of arrival
	logs     []*partitionLog      // in the order of their first observation
	byID     map[partitionID]*partitionLog
	topics   map[protocol.UUID]*observedTopic
}

type partitionID struct {
	topic protocol.UUID
	index int32
}

// observedTopic is a topic that was compacted if any broker ever said so.
type observedTopic struct {
	Topic
	node int // the broker that served it last
}

// target is a partition as a request names it.
type target struct {
	name  string        // "" if the request has topic IDs
	id    protocol.UUID // zero if it has names
	index int32
}

// requested is one partition of a request.
type requested struct {
	target
	topicID protocol.UUID // what the target meant when the request arrived, or zero
	from    int64         // the fetch offset, or -1 if it is unknown
	attempt *attempt      // nil for a fetch
}

// attempt is one batch of one Produce request.
type attempt struct {
	*batch
	target
	client    int
	isDurable bool
	call, ret task.Instant
	log       *partitionLog // the log that responded, or nil if that is unknown
	outcome   linearizability.Outcome
	offset    int64
}

// partitionLog is what clients observed of one partition of one topic ID.
type partitionLog struct {
	topic        *observedTopic
	index        int32
	observations []observation // in the order of their responses
	fetched      []*batch      // each version of each batch once
	versions     map[batchVersion]*batch
}

// batchVersion avoids parsing a batch again at each fetch.
type batchVersion struct {
	base record.Offset
	crc  uint32
}

// observation is an acknowledgement, or the batches of a fetch response.
type observation struct {
	acked     *attempt
	client    int
	call, ret task.Instant
	from      int64 // the fetch offset, or -1 if the response may skip batches
	batches   []*batch
}

// NewBatchRecorder returns a recorder with an empty history.
func NewBatchRecorder(cluster Cluster) *BatchRecorder {
	r := &BatchRecorder{
		cluster: cluster, attempts: make(map[int32][]*attempt), byID: make(map[partitionID]*partitionLog),
		topics: make(map[protocol.UUID]*observedTopic),
	}
	r.decoder = NewDecoder(r.onCall)
	r.decoder.only = []int16{
		protocol.KeyProduce, protocol.KeyFetch, protocol.KeyShareFetch,
		protocol.KeyElectLeaders, protocol.KeyAlterConfigs, protocol.KeyIncrementalAlterConfigs,
	}
	return r
}

// Observe takes the deliveries of the kernel, in order. Those between brokers may be omitted.
func (r *BatchRecorder) Observe(e kernel.Event, in task.Input) {
	if r.now = e.At; !r.hasEnded {
		r.decoder.Observe(e, in)
	}
}

// End ends the history, because logs may legally lose records from now on. A client that requests
// an unclean election ends it too.
func (r *BatchRecorder) End() { r.hasEnded = true }

// uncleanElection is the type of an ElectLeaders request that may lose records.
const uncleanElection = 1

func (r *BatchRecorder) onCall(c *Call) {
	if r.hasEnded {
		return
	}
	switch m := c.Message.(type) {
	case *protocol.ProduceRequest:
		r.onProduce(c, m)
	case *protocol.FetchRequest:
		r.onFetch(c, m)
	case *protocol.ShareFetchRequest:
		c.wantsResponse = true
	case *protocol.ElectLeadersRequest:
		r.hasEnded = m.ElectionType == uncleanElection
	case *protocol.AlterConfigsRequest, *protocol.IncrementalAlterConfigsRequest: // compaction may be about to end
		for _, l := range r.logs {
			if t, ok := r.cluster.Topic(l.topic.node, "", l.topic.ID); ok && t.IsCompacted {
				l.topic.IsCompacted = true
			}
		}
	case *protocol.ProduceResponse:
		for _, topic := range m.Responses {
			for i := range topic.PartitionResponses {
				row := &topic.PartitionResponses[i]
				r.onProduced(c, target{topic.Name, topic.TopicId, row.Index}, row)
			}
		}
	case *protocol.FetchResponse:
		for _, topic := range m.Responses {
			for i := range topic.Partitions {
				row := &topic.Partitions[i]
				if q, l := r.resolve(c, target{topic.Topic, topic.TopicId, row.PartitionIndex}); l != nil && row.ErrorCode == protocol.ErrNone {
					r.onFetched(c, l, q.from, row.Records.Bytes)
				}
			}
		}
	case *protocol.ShareFetchResponse:
		for _, topic := range m.Responses {
			for i := range topic.Partitions {
				row := &topic.Partitions[i]
				if t, ok := r.cluster.Topic(c.Server, "", topic.TopicId); ok && row.ErrorCode == protocol.ErrNone && r.cluster.Records(t.Name) {
					r.onFetched(c, r.log(c.Server, t, row.PartitionIndex), -1, row.Records.Bytes)
				}
			}
		}
	}
}

// addRequested notes a partition of a request. It returns nil if the topic is not recorded.
func (r *BatchRecorder) addRequested(c *Call, to target) *requested {
	t, ok := r.cluster.Topic(c.Server, to.name, to.id)
	if ok && !r.cluster.Records(t.Name) {
		return nil
	}
	c.wantsResponse, c.partitions = true, append(c.partitions, requested{target: to, topicID: t.ID})
	return &c.partitions[len(c.partitions)-1]
}

func (r *BatchRecorder) onProduce(c *Call, m *protocol.ProduceRequest) {
	for _, topic := range m.TopicData {
		for _, row := range topic.PartitionData {
			q := r.addRequested(c, target{topic.Name, topic.TopicId, row.Index})
			h, err := record.ParseHeader(row.Records.Bytes)
			if q == nil || err != nil || h.Length > len(row.Records.Bytes) || h.Count <= 0 || h.Count != h.LastOffsetDelta+1 {
				continue
			}
			q.attempt = &attempt{
				batch: newBatch(&h, row.Records.Bytes), target: q.target, client: c.Client, isDurable: r.cluster.IsDurableAck(m.Acks),
				call: c.ArrivedAt, outcome: linearizability.Unknown,
			}
			r.attempts[row.Index] = append(r.attempts[row.Index], q.attempt)
		}
	}
}

func (r *BatchRecorder) onFetch(c *Call, m *protocol.FetchRequest) {
	if m.ReplicaId != -1 || m.ReplicaState.ReplicaId != -1 { // a scenario's fake follower reads uncommitted records
		return
	}
	for _, topic := range m.Topics {
		for i := range topic.Partitions {
			if q := r.addRequested(c, target{topic.Topic, topic.TopicId, topic.Partitions[i].Partition}); q != nil {
				q.from = topic.Partitions[i].FetchOffset
			}
		}
	}
}

// resolve returns the part of the request that a row of its response belongs to, and the log that
// served it. The log is nil if either is ambiguous: the request names the partition twice or only
// through its session, or the topic may have been replaced in the meantime.
func (r *BatchRecorder) resolve(c *Call, to target) (*requested, *partitionLog) {
	matches := func(q requested) bool { return q.target == to }
	at := slices.IndexFunc(c.partitions, matches)
	if at < 0 || slices.ContainsFunc(c.partitions[at+1:], matches) {
		return nil, nil
	}
	t, ok := r.cluster.Topic(c.Server, to.name, to.id)
	if !ok || t.ID != c.partitions[at].topicID {
		return nil, nil
	}
	return &c.partitions[at], r.log(c.Server, t, to.index)
}

func (r *BatchRecorder) log(node int, t Topic, index int32) *partitionLog {
	topic := r.topics[t.ID]
	if topic == nil {
		topic = &observedTopic{Topic: t}
		r.topics[t.ID] = topic
	}
	topic.node, topic.IsCompacted = node, topic.IsCompacted || t.IsCompacted
	l := r.byID[partitionID{t.ID, index}]
	if l == nil {
		l = &partitionLog{topic: topic, index: index, versions: make(map[batchVersion]*batch)}
		r.byID[partitionID{t.ID, index}], r.logs = l, append(r.logs, l)
	}
	return l
}

func (r *BatchRecorder) onProduced(c *Call, to target, row *protocol.PartitionProduceResponse) {
	q, l := r.resolve(c, to)
	if l == nil || q.attempt == nil {
		return
	}
	a := q.attempt
	a.log, a.ret, a.offset = l, r.now, row.BaseOffset
	switch outcome := linearizability.OutcomeOf(int16(row.ErrorCode)); {
	case outcome != linearizability.OK:
		a.outcome = outcome
	case a.isDurable:
		a.outcome = outcome
		l.observations = append(l.observations, observation{acked: a, client: c.Client, call: c.ArrivedAt, ret: r.now})
	}
}

// onFetched records the complete batches in p, except for markers and batches without records,
// which no client has sent.
func (r *BatchRecorder) onFetched(c *Call, l *partitionLog, from int64, p []byte) {
	o := observation{client: c.Client, call: c.ArrivedAt, ret: r.now, from: from}
	for {
		h, err := record.ParseHeader(p)
		if err != nil || h.Length > len(p) {
			break
		}
		if version := (batchVersion{h.BaseOffset, h.CRC}); !h.Attributes.IsControl() && h.Count > 0 {
			if l.versions[version] == nil {
				l.versions[version] = newBatch(&h, p)
				l.fetched = append(l.fetched, l.versions[version])
			}
			o.batches = append(o.batches, l.versions[version])
		}
		p = p[h.Length:]
	}
	if len(o.batches) > 0 {
		l.observations = append(l.observations, o)
	}
}
