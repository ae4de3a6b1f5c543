package clustertest

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/sim/internal/traffic"
)

// history is what the instances have fetched, written and committed. All its lists are in the order
// of time. Only the driver accesses it.
type history struct {
	start            time.Time
	processes        []*processHistory
	fetches, commits map[partitionID][]offsetStep // commits omits those in transactions
	writes           map[partitionID][]offsetStep // the acknowledged ones
	brokerFaults     []faultStep

	written          map[string]bool // topics
	readsUncommitted map[string]bool // topics
	pending          map[*traffic.Call]*exchange
}

type partitionID struct {
	topic string
	index int32
}

// exchange is a request and its response.
type exchange struct {
	process         *processHistory
	broker          int
	at, respondedAt time.Duration
	outcome         outcome
}

type outcome int

const (
	outcomeUnknown outcome = iota
	outcomeAcknowledged
	outcomeFailed
	outcomeRejected     // a send has failed with an error that is not retriable
	outcomeDisconnected // the process has outlived the connection
)

// offsetStep is a fetch of the offsets from first up to end, a write at first, or a commit of end.
type offsetStep struct {
	*exchange
	first, end int64
}

// faultStep is a fault of the nemesis, and a time at which it took effect.
type faultStep struct {
	Fault
	at time.Duration
}

// processHistory is the part of the history that concerns no partition.
type processHistory struct {
	name           string
	sends, commits []*exchange
	faults         []faultStep

	hasWeakAcks, lacksIdempotence bool

	endedAt time.Duration // 0 while the process runs
	ending  string        // such as "was killed"
}

func newHistory() history {
	return history{
		start:   time.Now(),
		fetches: make(map[partitionID][]offsetStep), commits: make(map[partitionID][]offsetStep),
		writes: make(map[partitionID][]offsetStep), written: make(map[string]bool),
		readsUncommitted: make(map[string]bool), pending: make(map[*traffic.Call]*exchange),
	}
}

// end keeps the first reason, because a process that has exited is killed too.
func (p *processHistory) end(at time.Duration, ending string) {
	if p.ending == "" {
		p.endedAt, p.ending = at, ending
	}
}

// recordCall adds a request or response of an instance's process to the history.
func (c *Cluster) recordCall(host *clientHost, call *traffic.Call) {
	h, p := &c.history, &host.history
	x := h.pending[call]
	if x == nil {
		x = &exchange{process: p, broker: c.brokers[call.Server].id, at: c.elapsed()}
	}
	switch {
	case call.State == traffic.Responded:
		x.respondedAt, x.outcome = c.elapsed(), outcomeAcknowledged
		if len(call.Subject.Errors) > 0 {
			x.outcome = outcomeFailed
		}
		delete(h.pending, call)
	case call.State == traffic.Disconnected && !host.isKilled():
		x.outcome = outcomeDisconnected
	}
	switch m := call.Message.(type) {
	case *protocol.FetchRequest:
		for _, topic := range call.Subject.Topics {
			h.readsUncommitted[topic] = h.readsUncommitted[topic] || m.IsolationLevel == 0
		}
	case *protocol.FetchResponse:
		c.recordFetch(x, m)
	case *protocol.ProduceRequest:
		h.pending[call], p.sends = x, append(p.sends, x)
		c.recordProduce(p, m)
	case *protocol.ProduceResponse:
		c.recordWrites(x, m)
	case *protocol.OffsetCommitRequest:
		h.pending[call], p.commits = x, append(p.commits, x)
		for _, topic := range m.Topics {
			for _, row := range topic.Partitions {
				id := partitionID{cmp.Or(topic.Name, c.topicName(topic.TopicId)), row.PartitionIndex}
				h.commits[id] = append(h.commits[id], offsetStep{exchange: x, end: row.CommittedOffset})
			}
		}
	}
}

func (c *Cluster) recordFetch(x *exchange, response *protocol.FetchResponse) {
	for _, topic := range response.Responses {
		for _, row := range topic.Partitions {
			rest := row.Records.Bytes
			if len(rest) == 0 {
				continue
			}
			h, err := record.ParseHeader(rest)
			step := offsetStep{exchange: x, first: int64(h.BaseOffset)}
			for ; err == nil; h, err = record.ParseHeader(rest) {
				step.end, rest = int64(h.EndOffset()), rest[h.Length:]
			}
			id := partitionID{cmp.Or(topic.Topic, c.topicName(topic.TopicId)), row.PartitionIndex}
			c.history.fetches[id] = append(c.history.fetches[id], step)
		}
	}
}

func (c *Cluster) recordProduce(p *processHistory, request *protocol.ProduceRequest) {
	p.hasWeakAcks = p.hasWeakAcks || request.Acks != -1
	for _, topic := range request.TopicData {
		c.history.written[cmp.Or(topic.Name, c.topicName(topic.TopicId))] = true
		for _, row := range topic.PartitionData {
			if h, err := record.ParseHeader(row.Records.Bytes); err == nil && h.ProducerID < 0 {
				p.lacksIdempotence = true
			}
		}
	}
}

// finalSendErrors are those that clients report to the application instead of recovering.
var finalSendErrors = []protocol.Error{protocol.ErrInvalidRecord, protocol.ErrMessageTooLarge, protocol.ErrTopicAuthorizationFailed}

func (c *Cluster) recordWrites(x *exchange, response *protocol.ProduceResponse) {
	for _, topic := range response.Responses {
		for _, row := range topic.PartitionResponses {
			id := partitionID{cmp.Or(topic.Name, c.topicName(topic.TopicId)), row.Index}
			if row.ErrorCode.Err() == nil {
				c.history.writes[id] = append(c.history.writes[id], offsetStep{exchange: x, first: row.BaseOffset})
			} else if slices.Contains(finalSendErrors, row.ErrorCode) {
				x.outcome = outcomeRejected
			}
		}
	}
}
