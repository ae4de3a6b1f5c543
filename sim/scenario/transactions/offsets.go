package transactions

// The model of a group knows its committed offsets, those that wait for the end of a transaction, and in which order all were written.
// Of two offsets for one partition the one counts that was written later, whenever its transaction ends.

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

type group struct {
	name      string
	kind      kind
	member    member
	committed map[place]position
	pending   []staged
}

// position is a committed offset. Offsets rise in the order in which they are written.
type position struct {
	offset   int64
	epoch    int32
	metadata string
}

// staged is an offset in a producer's open transaction.
type staged struct {
	producer int64
	place
	position
}

func (g *group) home() place { return placeOf(offsetsTopic, g.name) }

func (g *group) isPending(p place) bool {
	return slices.ContainsFunc(g.pending, func(s staged) bool { return s.place == p })
}

func (g *group) endTransaction(producer int64, commits bool) {
	for _, s := range g.pending {
		if s.producer == producer && commits && s.offset > g.committed[s.place].offset {
			g.committed[s.place] = s.position
		}
	}
	g.pending = slices.DeleteFunc(g.pending, func(s staged) bool { return s.producer == producer })
}

// metadataMax is offset.metadata.max.bytes in the scenario about offsets.
const metadataMax = 12

func withGroups(d *scenario.Draws) scenario.Setup {
	return mostlyOne(d).With("offset.metadata.max.bytes", fmt.Sprint(metadataMax),
		"group.consumer.session.timeout.ms", "600000", "group.consumer.max.session.timeout.ms", "600000")
}

// offsets is a walk in which producers and consumers commit offsets for the same few partitions.
func offsets(r *scenario.Run) {
	w := newWorld(r)
	w.makeTopic("left", 2)
	w.makeTopic("right", 1)
	w.makeTransactors(2)
	if t := w.drawTransactor(); w.OneIn(3) { // the first request about any group makes the topic of offsets
		w.addOffsets(t, w.holder(t), &group{name: "first"})
	}
	for _, k := range scenario.Shuffled(w, []kind{memberless, classic, consumer})[:2] {
		w.makeGroup(k)
	}
	withGroup := func(do func(*group)) func() {
		return func() {
			g := scenario.Pick(w, w.groups...)
			do(g)
			w.checkOffsets(g)
		}
	}
	w.walk(w.Between(35, 55),
		move{10, withGroup(w.stageSome)},
		move{3, withGroup(w.commitOffset)},
		move{2, withGroup(w.deleteOffset)},
		move{1, withGroup(w.join)},
		move{1, withGroup(w.markLate)},
		move{5, withGroup(func(*group) { w.finish(w.drawTransactor()) })},
		move{1, withGroup(func(*group) { w.replaceProducer(w.drawTransactor()) })},
		move{2, withGroup(func(g *group) { w.shake(scenario.Pick(w, g.home(), g.home(), w.drawTransactor().home())) })},
	)
}

func (w *world) drawPosition() position {
	w.written++
	return position{int64(w.written), int32(w.Below(9)), strings.Repeat("m", scenario.Pick(w, 0, 3, metadataMax))}
}

// addOffsets sends AddOffsetsToTxn.
func (w *world) addOffsets(t *transactor, who identity, g *group) {
	request := &protocol.AddOffsetsToTxnRequest{TransactionalId: t.name, ProducerId: who.id, ProducerEpoch: who.epoch, GroupId: g.name}
	version, began := w.Version(request, 0, scenario.Latest), w.Wall()
	w.Step("%+v of %s adds group %s in version %d", who, t.name, g.name, version)
	answer := ask[*protocol.AddOffsetsToTxnResponse](w, t.home(), request, version)
	w.Expect(answer, inVersion(t.enlist(who, g.home(), true, began), version, fencedSince))
}

// markLate sends the group's partition a marker of the transaction before an open one. The open one must go on.
func (w *world) markLate(g *group) {
	for _, t := range w.transactors {
		if slices.ContainsFunc(g.pending, func(s staged) bool { return s.producer == t.current.id }) {
			m := marker{ending{t.current, w.OneIn(2), w.coordinatorEpoch(t)}, true, []*partition{{place: g.home()}}}
			if m.epoch > 0 && w.OneIn(2) {
				m.epoch, m.bumped = m.epoch-1, false
			}
			w.Step("%s gets a late marker: %+v", g.name, m.ending)
			w.Expect(ask[*protocol.WriteTxnMarkersResponse](w, g.home(), markersRequest(m), scenario.Latest), protocol.ErrInvalidProducerEpoch)
		}
	}
}

// The versions of TxnOffsetCommit from which on it has leader epochs, names a member, and adds the group to the transaction.
const (
	stageEpochsSince  = 2
	stageMembersSince = 3
	stageAddsSince    = 5
)

// stageAbortableSince is the first version of TxnOffsetCommit that knows TRANSACTION_ABORTABLE.
const stageAbortableSince = 4

// staging is a TxnOffsetCommit.
type staging struct {
	who     identity
	as      member
	version int16
	rows    []staged
}

// stageSome has a drawn producer commit offsets in its transaction. Some rows are wrong, and some producers do not add the group first.
func (w *world) stageSome(g *group) {
	t := w.drawTransactor()
	s := staging{who: w.drawProducer(t), as: noMember, version: scenario.Pick(w, int16(w.Below(stageAddsSince)), stageAddsSince-1, stageAddsSince)}
	if s.version < stageAddsSince && !w.OneIn(4) {
		w.addOffsets(t, s.who, g)
	}
	if s.version >= stageMembersSince {
		s.as = w.drawMember(g)
	}
	for _, p := range scenario.Some(w, w.partitions) {
		row := staged{s.who.id, p.place, w.drawPosition()}
		switch w.Below(12) {
		case 0:
			row.metadata = strings.Repeat("m", metadataMax+1)
		case 1:
			row.index += 7
		}
		s.rows = append(s.rows, row)
	}
	w.stage(t, g, s)
}

// stageOne has a producer of the newer protocol commit an offset in its transaction.
func (w *world) stageOne(t *transactor, g *group, p place) {
	who := w.holder(t)
	w.stage(t, g, staging{who, noMember, stageAddsSince, []staged{{who.id, p, w.drawPosition()}}})
}

func (s staging) request(t *transactor, g *group) *protocol.TxnOffsetCommitRequest {
	request := &protocol.TxnOffsetCommitRequest{
		TransactionalId: t.name, GroupId: g.name, ProducerId: s.who.id, ProducerEpoch: s.who.epoch,
		GenerationId: s.as.generation, MemberId: s.as.id, GroupInstanceId: s.as.instance,
	}
	for _, row := range s.rows {
		if n := len(request.Topics); n == 0 || request.Topics[n-1].Name != row.topic {
			request.Topics = append(request.Topics, protocol.TxnOffsetCommitRequestTopic{Name: row.topic})
		}
		last := &request.Topics[len(request.Topics)-1]
		last.Partitions = append(last.Partitions, protocol.TxnOffsetCommitRequestPartition{
			PartitionIndex: row.index, CommittedOffset: row.offset, CommittedLeaderEpoch: row.epoch, CommittedMetadata: protocol.String(row.metadata),
		})
	}
	return request
}

// stage sends TxnOffsetCommit.
func (w *world) stage(t *transactor, g *group, s staging) {
	w.Step("%s commits offsets of %s: %+v", t.name, g.name, s)
	w.stepBegan = w.Wall()
	codes := make(map[place][]protocol.Error)
	for _, topic := range ask[*protocol.TxnOffsetCommitResponse](w, g.home(), s.request(t, g), s.version).Topics {
		for _, row := range topic.Partitions {
			p := place{topic.Name, row.PartitionIndex}
			codes[p] = append(codes[p], row.ErrorCode)
		}
	}
	for _, row := range s.rows {
		what := "TxnOffsetCommit for " + row.place.String()
		scenario.Same(w.Run, "the number of rows in "+what, len(codes[row.place]), 1)
		if w.expect(what, codes[row.place][0], w.judgeStaged(t, g, s, row)...); codes[row.place][0] == protocol.ErrNone {
			if s.version < stageEpochsSince {
				row.epoch = -1
			}
			g.pending = append(g.pending, row)
		}
	}
}

// judgeStaged returns the codes that are right for one row of a TxnOffsetCommit.
func (w *world) judgeStaged(t *transactor, g *group, s staging, row staged) []protocol.Error {
	if w.Partition(row.topic, row.index) == nil {
		return []protocol.Error{protocol.ErrUnknownTopicOrPartition}
	}
	switch code := t.enlist(s.who, g.home(), s.version >= stageAddsSince, w.stepBegan); code {
	case protocol.ErrNone:
	case protocol.ErrProducerFenced:
		return []protocol.Error{protocol.ErrInvalidProducerEpoch}
	case protocol.ErrTransactionAbortable:
		if s.version < stageAbortableSince {
			code = protocol.ErrInvalidTxnState
		}
		return []protocol.Error{code}
	default:
		return []protocol.Error{code}
	}
	// An earlier member epoch is checked for each valid row (KIP-1251). The member owns no partition, so any such row fails the request.
	isEarlier := g.kind == consumer && s.as.id == g.member.id && s.as.generation < g.member.generation
	hasValidRow := slices.ContainsFunc(s.rows, func(other staged) bool {
		return w.Partition(other.topic, other.index) != nil && len(other.metadata) <= metadataMax
	})
	if codes := g.refuses(s.as); codes != nil && (!isEarlier || hasValidRow) {
		return codes
	}
	if len(row.metadata) > metadataMax {
		return []protocol.Error{protocol.ErrOffsetMetadataTooLarge}
	}
	return []protocol.Error{protocol.ErrNone}
}
