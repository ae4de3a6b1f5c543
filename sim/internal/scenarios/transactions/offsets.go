package transactions

// The model of a group tracks its committed offsets, those pending in transactions, and the order
// in which they were written. Of two offsets for a partition, the one written later wins,
// regardless of when its transaction ends.

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

type group struct {
	name      string
	groupType groupType
	member    member
	committed map[topicPartition]position
	pending   []pendingOffset
}

// position is a committed offset. Offsets increase in the order in which they are written.
type position struct {
	offset   int64
	epoch    int32
	metadata string
}

// pendingOffset is an offset in a producer's open transaction.
type pendingOffset struct {
	producer int64
	place    topicPartition
	position
}

func (g *group) coordinatorPartition() topicPartition { return partitionFor(offsetsTopic, g.name) }

func (g *group) isPending(p topicPartition) bool {
	return slices.ContainsFunc(g.pending, func(s pendingOffset) bool { return s.place == p })
}

func (g *group) endTransaction(producer int64, commits bool) {
	for _, s := range g.pending {
		if s.producer == producer && commits && s.offset > g.committed[s.place].offset {
			g.committed[s.place] = s.position
		}
	}
	g.pending = slices.DeleteFunc(g.pending, func(s pendingOffset) bool { return s.producer == producer })
}

// maxMetadataBytes is offset.metadata.max.bytes in the offsets scenario.
const maxMetadataBytes = 12

func offsetsSetup(d *scenario.Draws) scenario.Setup {
	return baseSetup(d).With("offset.metadata.max.bytes", fmt.Sprint(maxMetadataBytes),
		"group.consumer.session.timeout.ms", "600000", "group.consumer.max.session.timeout.ms", "600000")
}

// offsets is a random walk in which producers and consumers commit offsets for the same few
// partitions.
func offsets(r *scenario.Run) {
	w := newHarness(r)
	w.createTopic("left", 2)
	w.createTopic("right", 1)
	w.createTxnIDs(2)
	if t := w.randomTxnModel(); w.OneIn(3) { // the first request for any group creates __consumer_offsets
		w.addOffsets(t, w.currentProducer(t), &group{name: "first"})
	}
	for _, k := range scenario.Shuffled(w, []groupType{memberless, classic, consumer})[:2] {
		w.createGroup(k)
	}
	withGroup := func(do func(*group)) func() {
		return func() {
			g := scenario.Pick(w, w.groups...)
			do(g)
			w.checkOffsets(g)
		}
	}
	w.randomWalk(w.Between(35, 55),
		action{10, withGroup(w.txnCommitSome)},
		action{3, withGroup(w.commitOffset)},
		action{2, withGroup(w.deleteOffset)},
		action{1, withGroup(w.join)},
		action{1, withGroup(w.writeLateMarker)},
		action{5, withGroup(func(*group) { w.endAndComplete(w.randomTxnModel()) })},
		action{1, withGroup(func(*group) { w.replaceProducer(w.randomTxnModel()) })},
		action{2, withGroup(func(g *group) {
			w.disruptLeader(scenario.Pick(w, g.coordinatorPartition(), g.coordinatorPartition(), w.randomTxnModel().coordinatorPartition()))
		})},
	)
}

func (w *harness) randomPosition() position {
	w.serial++
	return position{int64(w.serial), int32(w.Below(9)), strings.Repeat("m", scenario.Pick(w, 0, 3, maxMetadataBytes))}
}

// addOffsets sends AddOffsetsToTxn.
func (w *harness) addOffsets(t *txnModel, producer identity, g *group) {
	request := &protocol.AddOffsetsToTxnRequest{TransactionalId: t.name, ProducerId: producer.id, ProducerEpoch: producer.epoch, GroupId: g.name}
	version, start := w.Version(request, 0, scenario.Latest), w.Wall()
	w.Step("%+v of %s adds group %s in version %d", producer, t.name, g.name, version)
	response := sendToCoordinator[*protocol.AddOffsetsToTxnResponse](w, t.coordinatorPartition(), request, version)
	w.Expect(response, errorForVersion(t.addOrVerify(producer, g.coordinatorPartition(), true, start), version, producerFencedVersion))
}

// writeLateMarker sends the group's partition a marker of the previous transaction. The open
// transaction must be unaffected.
func (w *harness) writeLateMarker(g *group) {
	for _, t := range w.txnModels {
		if slices.ContainsFunc(g.pending, func(s pendingOffset) bool { return s.producer == t.current.id }) {
			m := marker{txnOutcome{t.current, w.OneIn(2), w.coordinatorEpoch(t)}, true, []*partition{{topicPartition: g.coordinatorPartition()}}}
			if m.epoch > 0 && w.OneIn(2) {
				m.epoch, m.bumped = m.epoch-1, false
			}
			w.Step("%s gets a late marker: %+v", g.name, m.txnOutcome)
			w.Expect(sendToCoordinator[*protocol.WriteTxnMarkersResponse](w, g.coordinatorPartition(), markersRequest(m), scenario.Latest), protocol.ErrInvalidProducerEpoch)
		}
	}
}

// The first versions of TxnOffsetCommit that have leader epochs, identify a member, and add the
// group to the transaction implicitly.
const (
	txnCommitLeaderEpochVersion = 2
	txnCommitMemberVersion      = 3
	txnCommitImplicitAddVersion = 5
)

// txnCommitAbortableVersion is the first version of TxnOffsetCommit that supports
// TRANSACTION_ABORTABLE.
const txnCommitAbortableVersion = 4

// txnCommitLoadingVersion is the first version of TxnOffsetCommit in which a request that may be late gets
// COORDINATOR_LOAD_IN_PROGRESS. Earlier ones get UNKNOWN_TOPIC_OR_PARTITION (rule S35).
const txnCommitLoadingVersion = 2

// txnOffsetCommit describes a TxnOffsetCommit request.
type txnOffsetCommit struct {
	who     identity
	as      member
	version int16
	rows    []pendingOffset
}

// txnCommitSome commits offsets in a random producer's transaction. Some partitions are invalid,
// and some producers do not add the group first.
func (w *harness) txnCommitSome(g *group) {
	t := w.randomTxnModel()
	s := txnOffsetCommit{who: w.randomProducer(t), as: noMember, version: scenario.Pick(w, int16(w.Below(txnCommitImplicitAddVersion)), txnCommitImplicitAddVersion-1, txnCommitImplicitAddVersion)}
	if s.version < txnCommitImplicitAddVersion && !w.OneIn(4) {
		w.addOffsets(t, s.who, g)
	}
	if s.version >= txnCommitMemberVersion {
		s.as = w.randomMember(g)
	}
	for _, p := range scenario.Some(w, w.partitions) {
		row := pendingOffset{s.who.id, p.topicPartition, w.randomPosition()}
		switch w.Below(12) {
		case 0:
			row.metadata = strings.Repeat("m", maxMetadataBytes+1)
		case 1:
			row.place.index += 7
		}
		s.rows = append(s.rows, row)
	}
	w.txnCommit(t, g, s)
}

// txnCommitOne commits one offset in a transaction, under transaction version 2.
func (w *harness) txnCommitOne(t *txnModel, g *group, p topicPartition) {
	producer := w.currentProducer(t)
	w.txnCommit(t, g, txnOffsetCommit{producer, noMember, txnCommitImplicitAddVersion, []pendingOffset{{producer.id, p, w.randomPosition()}}})
}

func (s txnOffsetCommit) request(t *txnModel, g *group) *protocol.TxnOffsetCommitRequest {
	request := &protocol.TxnOffsetCommitRequest{
		TransactionalId: t.name, GroupId: g.name, ProducerId: s.who.id, ProducerEpoch: s.who.epoch,
		GenerationId: s.as.generation, MemberId: s.as.id, GroupInstanceId: s.as.instance,
	}
	for _, row := range s.rows {
		if n := len(request.Topics); n == 0 || request.Topics[n-1].Name != row.place.topic {
			request.Topics = append(request.Topics, protocol.TxnOffsetCommitRequestTopic{Name: row.place.topic})
		}
		last := &request.Topics[len(request.Topics)-1]
		last.Partitions = append(last.Partitions, protocol.TxnOffsetCommitRequestPartition{
			PartitionIndex: row.place.index, CommittedOffset: row.offset, CommittedLeaderEpoch: row.epoch, CommittedMetadata: protocol.String(row.metadata),
		})
	}
	return request
}

// txnCommit sends TxnOffsetCommit.
func (w *harness) txnCommit(t *txnModel, g *group, s txnOffsetCommit) {
	w.Step("%s commits offsets of %s: %+v", t.name, g.name, s)
	w.stepStart = w.Wall()
	send := func() map[topicPartition][]protocol.Error {
		codes := make(map[topicPartition][]protocol.Error)
		for _, topic := range sendToCoordinator[*protocol.TxnOffsetCommitResponse](w, g.coordinatorPartition(), s.request(t, g), s.version).Topics {
			for _, row := range topic.Partitions {
				p := topicPartition{topic.Name, row.PartitionIndex}
				codes[p] = append(codes[p], row.ErrorCode)
			}
		}
		return codes
	}
	codes := send()
	isRejectedAsLate := func(row pendingOffset) bool {
		return w.Partition(row.place.topic, row.place.index) != nil &&
			slices.Contains(codes[row.place], protocol.ErrUnknownTopicOrPartition)
	}
	if s.version < txnCommitLoadingVersion && slices.ContainsFunc(s.rows, isRejectedAsLate) {
		codes = send()
	}
	for _, row := range s.rows {
		what := "TxnOffsetCommit for " + row.place.String()
		scenario.Same(w.Run, "number of results in "+what, len(codes[row.place]), 1)
		if w.expectError(what, codes[row.place][0], w.expectedTxnCommitErrors(t, g, s, row)...); codes[row.place][0] == protocol.ErrNone {
			if s.version < txnCommitLeaderEpochVersion {
				row.epoch = -1
			}
			g.pending = append(g.pending, row)
		}
	}
}

// expectedTxnCommitErrors returns the acceptable codes for one partition of a TxnOffsetCommit.
func (w *harness) expectedTxnCommitErrors(t *txnModel, g *group, s txnOffsetCommit, row pendingOffset) []protocol.Error {
	if w.Partition(row.place.topic, row.place.index) == nil {
		return []protocol.Error{protocol.ErrUnknownTopicOrPartition}
	}
	switch code := t.addOrVerify(s.who, g.coordinatorPartition(), s.version >= txnCommitImplicitAddVersion, w.stepStart); code {
	case protocol.ErrNone:
	case protocol.ErrProducerFenced:
		return []protocol.Error{protocol.ErrInvalidProducerEpoch}
	case protocol.ErrTransactionAbortable:
		if s.version < txnCommitAbortableVersion {
			code = protocol.ErrInvalidTxnState
		}
		return []protocol.Error{code}
	default:
		return []protocol.Error{code}
	}
	// An earlier member epoch is checked for each valid partition (KIP-1251). The member owns none,
	// so any such partition fails the request.
	isEarlier := g.groupType == consumer && s.as.id == g.member.id && s.as.generation < g.member.generation
	hasValidRow := slices.ContainsFunc(s.rows, func(other pendingOffset) bool {
		return w.Partition(other.place.topic, other.place.index) != nil && len(other.metadata) <= maxMetadataBytes
	})
	if codes := g.memberErrors(s.as); codes != nil && (!isEarlier || hasValidRow) {
		return codes
	}
	if len(row.metadata) > maxMetadataBytes {
		return []protocol.Error{protocol.ErrOffsetMetadataTooLarge}
	}
	return []protocol.Error{protocol.ErrNone}
}
