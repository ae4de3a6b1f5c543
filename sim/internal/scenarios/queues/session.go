package queues

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// session is a member's share session with one broker.
type session struct {
	group     *group
	member    string
	conn      *scenario.Conn // the connection that opened it
	epoch     int32          // share session epoch of the next request
	fetched   []*sharePartition
	forgotten []*sharePartition // no longer fetched, but the member keeps its locks in them
}

// The acknowledgement types, and the share session epoch that closes a session.
const (
	gap int8 = iota
	accept
	release
	reject
	renew

	finalEpoch = -1
)

// renewVersion is the first version with lock renewal.
const renewVersion = 2

// partitionAcks holds a member's acknowledgements for one partition.
type partitionAcks struct {
	partition  *sharePartition
	batches    []ackBatch
	wantErrors []protocol.Error // the acceptable errors; empty if the acknowledgements must succeed
}

type ackBatch = protocol.ShareAcknowledgeAcknowledgementBatch

// acksOf acknowledges all offsets from first to last with one type.
func acksOf(q *sharePartition, first, last int64, kind int8) partitionAcks {
	return partitionAcks{partition: q, batches: []ackBatch{{FirstOffset: first, LastOffset: last, AcknowledgeTypes: []int8{kind}}}}
}

func (a partitionAcks) String() string {
	text := a.partition.partition.String()
	for _, b := range a.batches {
		text += fmt.Sprintf(" %d-%d:%d", b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
	}
	return text
}

func hasRenew(all []partitionAcks) bool {
	return slices.ContainsFunc(all, func(a partitionAcks) bool {
		return slices.ContainsFunc(a.batches, func(b ackBatch) bool { return slices.Contains(b.AcknowledgeTypes, renew) })
	})
}

func newSession(r *scenario.Run, g *group, member string, broker int32) *session {
	return &session{group: g, member: member, conn: r.Connect(broker, scenario.Identity{})}
}

func (s *session) String() string {
	return fmt.Sprintf("%s of %s at broker %d", s.member, s.group.name, s.conn.Broker)
}

// sharePartitions returns the share partitions in which the member may hold locks.
func (s *session) sharePartitions() []*sharePartition { return slices.Concat(s.fetched, s.forgotten) }

// nextEpoch returns the share session epoch of the next request, and increments it.
func (s *session) nextEpoch() int32 {
	s.epoch++
	return s.epoch - 1
}

// fetchRequest returns a non-blocking fetch for these share partitions and those of the
// acknowledgements.
func (s *session) fetchRequest(epoch int32, named []*sharePartition, all []partitionAcks) *protocol.ShareFetchRequest {
	request := protocol.NewShareFetchRequest()
	request.GroupId, request.MemberId, request.ShareSessionEpoch = protocol.String(s.group.name), protocol.String(s.member), epoch
	if request.IsRenewAck = hasRenew(all); request.IsRenewAck {
		request.MaxBytes = 0
	} else {
		request.MinBytes, request.MaxBytes, request.MaxRecords = 1, 1<<20, defaultMaxRecords
	}
	for _, q := range named {
		if !slices.ContainsFunc(all, func(a partitionAcks) bool { return a.partition == q }) {
			all = append(slices.Clip(all), partitionAcks{partition: q})
		}
	}
	for _, a := range all {
		row := protocol.ShareFetchFetchPartition{PartitionIndex: a.partition.index}
		for _, b := range a.batches {
			row.AcknowledgementBatches = append(row.AcknowledgementBatches, protocol.ShareFetchAcknowledgementBatch(b))
		}
		if n := len(request.Topics); n == 0 || request.Topics[n-1].TopicId != a.partition.id {
			request.Topics = append(request.Topics, protocol.ShareFetchFetchTopic{TopicId: a.partition.id})
		}
		topic := &request.Topics[len(request.Topics)-1]
		topic.Partitions = append(topic.Partitions, row)
	}
	return request
}

// defaultMaxRecords is the default MaxRecords of a fetch.
const defaultMaxRecords = 500

func (s *session) acknowledgeRequest(epoch int32, all ...partitionAcks) *protocol.ShareAcknowledgeRequest {
	request := protocol.NewShareAcknowledgeRequest()
	request.GroupId, request.MemberId, request.ShareSessionEpoch = protocol.String(s.group.name), protocol.String(s.member), epoch
	request.IsRenewAck = hasRenew(all)
	for _, a := range all {
		if n := len(request.Topics); n == 0 || request.Topics[n-1].TopicId != a.partition.id {
			request.Topics = append(request.Topics, protocol.AcknowledgeTopic{TopicId: a.partition.id})
		}
		topic := &request.Topics[len(request.Topics)-1]
		topic.Partitions = append(topic.Partitions, protocol.AcknowledgePartition{PartitionIndex: a.partition.index, AcknowledgementBatches: a.batches})
	}
	return request
}

// sendAcks sends acknowledgements in the session's next epoch, without waiting for the response.
func (s *session) sendAcks(all ...partitionAcks) *scenario.Sent {
	return s.conn.Send(s.acknowledgeRequest(s.nextEpoch(), all...), scenario.Latest)
}

// delivery is a record that a member has acquired.
type delivery struct {
	Offset int64
	Count  int16
}

func deliveriesIn(row *protocol.ShareFetchPartitionData) (all []delivery) {
	for _, a := range row.AcquiredRecords {
		for offset := a.FirstOffset; offset <= a.LastOffset; offset++ {
			all = append(all, delivery{offset, a.DeliveryCount})
		}
	}
	return all
}

// rowOf returns a response's entry for a share partition, or nil.
func rowOf(response *protocol.ShareFetchResponse, q *sharePartition) *protocol.ShareFetchPartitionData {
	for _, t := range response.Responses {
		for i := range t.Partitions {
			if t.TopicId == q.id && t.Partitions[i].PartitionIndex == q.index {
				return &t.Partitions[i]
			}
		}
	}
	return nil
}
