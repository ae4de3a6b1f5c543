package api

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/internal/history"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/wire"
)

// A new history gives the offsets of lost records to new ones, which a group would skip if it
// committed a position among the lost ones. So after a recovery, the coordinator asks the partition's
// leader whether its log has the position (rule S53).
//
// A position is an offset and the leader epoch of the record before it. Some clients commit a
// constant epoch, or repeat the one that they fetched at their start. So that they can commit again,
// the epoch is compared only until the recovery is confirmed. The log's end remains a limit.
//
// Until then, a position without an epoch counts as one of an earlier history, unless its client has
// begun in this one: as a member, as a transactional producer, or by fetching the group's offsets.

const (
	positionQueryTimeout        = time.Second // for a leader's response
	offsetForLeaderEpochVersion = 4
)

// position is one partition of an offset commit.
type position struct {
	topic     string
	partition int32
	offset    int64
	epoch     int32 // -1 if the client does not know it
}

// positionErrors holds the errors of rejected positions.
type positionErrors map[position]protocol.Error

// positionQuery asks a leader for the end of an epoch.
type positionQuery struct {
	position
	leaderEpoch int32 // the partition's current one
	endOfEpoch  int32
}

// positionCheck is the check of one request's positions.
type positionCheck struct {
	handlers      *Handlers
	request       *wire.Request
	isUnconfirmed bool
	lostError     protocol.Error
	rejected      positionErrors
}

// hasRecovered reports whether the cluster continues an earlier state of itself.
func (h *Handlers) hasRecovered() bool { return history.Clock.IsSet(h.image()) }

// committer is what a request shows about the client that commits.
type committer struct {
	isMember bool
	// beganInThisHistory is set if the client has joined, got its producer ID, or fetched the committed
	// offsets since the recovery.
	beganInThisHistory bool
}

// checkPositions calls done with the positions that must not be committed. Requires: their
// partitions exist.
//
// Errors: lostError for a position that the log lacks; COORDINATOR_LOAD_IN_PROGRESS if the leader
// does not respond and the recovery is unconfirmed.
func (h *Handlers) checkPositions(
	r *wire.Request, positions []position, by committer, lostError protocol.Error, done func(positionErrors),
) {
	c := &positionCheck{h, r, history.CleanupHold.IsSet(h.image()), lostError, positionErrors{}}
	var byLeader ordered.Map[int32, []positionQuery]
	for _, at := range positions {
		p := h.image().Topics.At(at.topic).Partitions.At(at.partition)
		// Without an epoch, the position of a member is trusted, because it joined in this history.
		firstEpoch := history.FirstEpoch(h.image(), p.LeaderEpoch)
		isOfThisHistory := at.epoch < 0 && by.isMember || firstEpoch <= at.epoch && at.epoch <= p.LeaderEpoch
		if at.offset <= 0 || isOfThisHistory && !c.isUnconfirmed {
			continue
		}
		q := positionQuery{position: at, leaderEpoch: p.LeaderEpoch, endOfEpoch: p.LeaderEpoch}
		switch {
		case !c.isUnconfirmed:
		case at.epoch >= 0:
			q.endOfEpoch = at.epoch
		case !by.beganInThisHistory:
			q.endOfEpoch = firstEpoch - 1 // -1 has no end: a topic that is newer than the recovery has no old position
		}
		if mutant.On(mutant.LostPositionNeedsEpoch) && at.epoch < 0 {
			q.endOfEpoch = p.LeaderEpoch
		}
		byLeader.Set(p.Leader, append(byLeader.At(p.Leader), q))
	}
	var asks []func(done func())
	for leader, all := range byLeader.All {
		// each query is two elements: a topic and a partition
		for queries := range slices.Chunk(all, h.maxRequestElements(protocol.KeyOffsetForLeaderEpoch)/2) {
			asks = append(asks, func(done func()) { c.ask(leader, queries, done) })
		}
	}
	fanOut(len(asks), func() { done(c.rejected) }, func(i int, done func()) { asks[i](done) })
}

// ask sends the queries to a leader, and evaluates its response.
func (c *positionCheck) ask(leader int32, queries []positionQuery, done func()) {
	h := c.handlers
	if leader == h.options.Self {
		for _, q := range queries {
			c.evaluate(q, h.localEpochEnd(q))
		}
		done()
		return
	}
	finish := func(topics []protocol.OffsetForLeaderTopicResult) {
		for i, q := range queries {
			end := protocol.OffsetForLeaderEpochEpochEndOffset{ErrorCode: protocol.ErrLeaderNotAvailable}
			if len(topics) == len(queries) && len(topics[i].Partitions) == 1 {
				end = topics[i].Partitions[0]
			}
			c.evaluate(q, end)
		}
		done()
	}
	peer := h.groups.peers.get(leader)
	if peer == nil {
		finish(nil)
		return
	}
	m := protocol.NewOffsetForLeaderEpochRequest()
	m.Topics = mapSlice(queries, func(q *positionQuery) protocol.OffsetForLeaderTopic {
		return protocol.OffsetForLeaderTopic{Topic: q.topic, Partitions: []protocol.OffsetForLeaderPartition{
			{Partition: q.partition, CurrentLeaderEpoch: q.leaderEpoch, LeaderEpoch: q.endOfEpoch},
		}}
	})
	peer.Send(m, offsetForLeaderEpochVersion, positionQueryTimeout).Then(func(reply *wire.Reply, err error) {
		if err != nil {
			finish(nil)
			return
		}
		defer reply.Release()
		finish(reply.Message.(*protocol.OffsetForLeaderEpochResponse).Topics)
	})
}

func (h *Handlers) localEpochEnd(q positionQuery) (row protocol.OffsetForLeaderEpochEpochEndOffset) {
	p, err := h.findReplica(nil, OperationDescribe, q.topic, protocol.UUID{}, q.partition)
	if err == nil {
		err = p.CheckLeader(q.leaderEpoch)
	}
	if row.ErrorCode, _ = errorCode(err); err == nil {
		epoch, end := p.Log.Epochs().EndOf(record.LeaderEpoch(q.endOfEpoch), p.Log.End())
		row.LeaderEpoch, row.EndOffset = int32(epoch), int64(end)
	}
	return row
}

// evaluate rejects the position unless the leader's response shows that the log has it.
func (c *positionCheck) evaluate(q positionQuery, end protocol.OffsetForLeaderEpochEpochEndOffset) {
	switch {
	case end.ErrorCode != protocol.ErrNone:
		if c.isUnconfirmed {
			c.rejected[q.position] = protocol.ErrCoordinatorLoadInProgress
		}
	case q.offset == end.EndOffset: // also in an epoch without records, which a restored log does not list
	case q.offset < end.EndOffset && (q.epoch < 0 || end.LeaderEpoch == q.endOfEpoch):
	default:
		c.rejected[q.position] = c.lostError
		c.handlers.logRejection(c.request, q.lostReason())
	}
}

func (q positionQuery) lostReason() error {
	if q.endOfEpoch == q.leaderEpoch {
		return fmt.Errorf("offset %d is beyond the end of %s-%d, and may be from before the cluster's recovery; "+
			"restart the application", q.offset, q.topic, q.partition)
	}
	if q.epoch < 0 {
		return fmt.Errorf("offset %d of %s-%d may be from before the cluster's recovery; restart the application or, "+
			"if it does not fetch its committed offsets, run barnabas cluster confirm-recovery", q.offset, q.topic, q.partition)
	}
	return fmt.Errorf("%s-%d has no offset %d in leader epoch %d since the cluster's recovery; restart the application "+
		"or, if its client commits wrong epochs, run barnabas cluster confirm-recovery", q.topic, q.partition, q.offset, q.epoch)
}

// removeLostCommits moves the positions that fail checkPositions from the request to rejected, and
// then calls done. A member gets the error after which clients rejoin and fetch the committed offsets.
func (h *Handlers) removeLostCommits(r *wire.Request, m *protocol.OffsetCommitRequest, rejected *rejectedCommits, done func()) {
	positionOf := func(topic string, p protocol.OffsetCommitRequestPartition) position {
		return position{topic, p.PartitionIndex, p.CommittedOffset, p.CommittedLeaderEpoch}
	}
	var positions []position
	for _, topic := range m.Topics {
		for _, p := range topic.Partitions {
			positions = append(positions, positionOf(topic.Name, p))
		}
	}
	isMember, lostError := m.GenerationIdOrMemberEpoch >= 0, protocol.ErrOffsetOutOfRange
	if isMember {
		lostError = protocol.ErrUnknownMemberId
	}
	by := committer{isMember: isMember, beganInThisHistory: isMember || r.Connection().HasFetchedOffsets}
	h.checkPositions(r, positions, by, lostError, func(codes positionErrors) {
		topics := m.Topics[:0:0]
		for _, topic := range m.Topics {
			good, bad := topic.Partitions[:0:0], protocol.OffsetCommitResponseTopic{Name: topic.Name, TopicId: topic.TopicId}
			for _, p := range topic.Partitions {
				if code := codes[positionOf(topic.Name, p)]; code != protocol.ErrNone {
					bad.Partitions = append(bad.Partitions, protocol.OffsetCommitResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: code})
				} else {
					good = append(good, p)
				}
			}
			if topic.Partitions = good; len(good) > 0 {
				topics = append(topics, topic)
			}
			if len(bad.Partitions) > 0 {
				*rejected = append(*rejected, bad)
			}
		}
		m.Topics = topics
		done()
	})
}

// checkTxnPositions calls done with an error if any position fails checkPositions, because the
// transaction must then be aborted. Clients do that after UNKNOWN_MEMBER_ID.
func (h *Handlers) checkTxnPositions(r *wire.Request, m *protocol.TxnOffsetCommitRequest, done func(error)) {
	if !h.hasRecovered() {
		done(nil)
		return
	}
	var positions []position
	for _, topic := range m.Topics {
		for _, p := range topic.Partitions {
			positions = append(positions, position{topic.Name, p.PartitionIndex, p.CommittedOffset, p.CommittedLeaderEpoch})
		}
	}
	by := committer{isMember: m.GenerationId >= 0, beganInThisHistory: true} // older producers are fenced (rule S50)
	h.checkPositions(r, positions, by, protocol.ErrUnknownMemberId, func(codes positionErrors) {
		for _, at := range positions {
			if code := codes[at]; code != protocol.ErrNone {
				done(code)
				return
			}
		}
		done(nil)
	})
}
