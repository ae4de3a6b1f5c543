package clustertest

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/sim/internal/traffic"
)

// history is what the instances have fetched, written and committed. Only the driver accesses it.
type history struct {
	fetches, commits map[partitionID][]offsetStep // in the order of time
	written          map[string]bool              // topics

	pendingCommits map[*traffic.Call]map[partitionID]int64
}

type partitionID struct {
	topic string
	index int32
}

// offsetStep is a fetch of the offsets from first up to end, or a commit of the offset end.
type offsetStep struct {
	process    *processHistory
	at         time.Duration
	first, end int64
}

// processHistory is the part of the history that concerns no partition.
type processHistory struct {
	name          string
	rejections    []time.Duration // of sends, with an error that is not retriable
	lostResponses []time.Duration // to sends

	hasWeakAcks, lacksIdempotence bool

	endedAt time.Duration // 0 while the process runs
	ending  string        // such as "was killed"
}

func newHistory() history {
	return history{
		fetches: make(map[partitionID][]offsetStep), commits: make(map[partitionID][]offsetStep),
		written: make(map[string]bool), pendingCommits: make(map[*traffic.Call]map[partitionID]int64),
	}
}

// end keeps the first reason, because a process that has exited is killed too.
func (p *processHistory) end(at time.Duration, ending string) {
	if p.ending == "" {
		p.endedAt, p.ending = at, ending
	}
}

// recordCall adds a request or response of an instance's process to the history.
func (c *Cluster) recordCall(h *clientHost, call *traffic.Call) {
	p, now := &h.history, c.elapsed()
	switch m := call.Message.(type) {
	case *protocol.FetchResponse:
		c.recordFetch(p, m)
	case *protocol.ProduceRequest:
		c.recordProduce(p, m)
	case *protocol.ProduceResponse:
		if isRejected(m) {
			p.rejections = append(p.rejections, now)
		}
	case *protocol.OffsetCommitRequest:
		offsets := make(map[partitionID]int64)
		for _, topic := range m.Topics {
			for _, row := range topic.Partitions {
				offsets[partitionID{cmp.Or(topic.Name, c.topicName(topic.TopicId)), row.PartitionIndex}] = row.CommittedOffset
			}
		}
		c.history.pendingCommits[call] = offsets
	case *protocol.OffsetCommitResponse:
		if len(call.Subject.Errors) == 0 {
			for id, offset := range c.history.pendingCommits[call] {
				c.history.commits[id] = append(c.history.commits[id], offsetStep{process: p, at: now, end: offset})
			}
		}
		delete(c.history.pendingCommits, call)
	}
	if call.State == traffic.Disconnected && call.Name == "Produce" && !h.isKilled() {
		p.lostResponses = append(p.lostResponses, now)
	}
}

func (c *Cluster) recordFetch(p *processHistory, response *protocol.FetchResponse) {
	for _, topic := range response.Responses {
		for _, row := range topic.Partitions {
			rest := row.Records.Bytes
			if len(rest) == 0 {
				continue
			}
			h, err := record.ParseHeader(rest)
			step := offsetStep{process: p, at: c.elapsed(), first: int64(h.BaseOffset)}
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

func isRejected(response *protocol.ProduceResponse) bool {
	for _, topic := range response.Responses {
		for _, row := range topic.PartitionResponses {
			if slices.Contains(finalSendErrors, row.ErrorCode) {
				return true
			}
		}
	}
	return false
}
