package api

import (
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/share"
	"barnabas/core/wire"
)

// shareAcknowledge takes what a member of a share group says of records: done, again, never, or that it takes longer.
//
// Key 79, versions 1–2 (flexible).
//
//   - The answer comes when it is known to count. Of a partition either everything counts that the request says, or nothing.
func (h *Handlers) shareAcknowledge(r *wire.Request, m *protocol.ShareAcknowledgeRequest) {
	err := h.mayShare(r, m.GroupId.Value, m.MemberId.Value)
	if err == nil && m.ShareSessionEpoch == shareEpochFirst {
		err = fmt.Errorf("%w: a session begins with a fetch", protocol.ErrInvalidShareSessionEpoch)
	}
	var session *shareSession
	if err == nil {
		session, err = h.shareSessions.find(r, m.GroupId.Value, m.MemberId.Value, m.ShareSessionEpoch)
	}
	if err != nil {
		h.refuse(r, err)
		return
	}
	isLast := m.ShareSessionEpoch == shareEpochLast
	if !isLast {
		session.advance()
	}
	var acks []placeAcks
	for i := range m.Topics {
		t := &m.Topics[i]
		for k := range t.Partitions {
			p := &t.Partitions[k]
			a := placeAcks{placeID: placeID{t.TopicId, p.PartitionIndex}, mayRenew: m.IsRenewAck}
			for _, b := range p.AcknowledgementBatches {
				a.all = append(a.all, share.Acks{First: record.Offset(b.FirstOffset), Last: record.Offset(b.LastOffset), Types: b.AcknowledgeTypes})
			}
			acks = append(acks, a)
		}
	}
	h.acknowledge(r, session, acks, func(rows []ackRow) {
		if isLast {
			h.shareSessions.end(session)
		}
		h.shareSessions.dropUnlocked(session)
		settings := h.options.Shares.SettingsOf(session.group)
		answer := protocol.NewShareAcknowledgeResponse()
		if r.Header.RequestApiVersion >= 2 {
			answer.AcquisitionLockTimeoutMs = int32(settings.Lock.Milliseconds())
		}
		answer.Responses = rowsFor(m.Topics, func(t *protocol.AcknowledgeTopic) protocol.ShareAcknowledgeTopicResponse {
			return protocol.ShareAcknowledgeTopicResponse{TopicId: t.TopicId, Partitions: rowsFor(t.Partitions,
				func(p *protocol.AcknowledgePartition) protocol.ShareAcknowledgePartitionData {
					row := protocol.NewShareAcknowledgePartitionData()
					row.PartitionIndex = p.PartitionIndex
					row.ErrorCode, row.ErrorMessage = codeOf(rows[0].err)
					row.CurrentLeader, answer.NodeEndpoints = h.ackLeader(r, &rows[0], answer.NodeEndpoints)
					rows = rows[1:]
					return row
				})}
		})
		r.Answer(answer, nil)
	})
}

// ackLeader returns who leads a partition whose acknowledgements were refused, if that is another broker.
func (h *Handlers) ackLeader(r *wire.Request, row *ackRow, nodes []protocol.ShareAcknowledgeNodeEndpoint) (
	protocol.ShareAcknowledgeLeaderIdAndEpoch, []protocol.ShareAcknowledgeNodeEndpoint,
) {
	nobody := protocol.ShareAcknowledgeLeaderIdAndEpoch{LeaderId: metadata.NoLeader, LeaderEpoch: -1}
	if row.err == nil {
		return nobody, nodes
	}
	known, err := h.known(r, OperationRead, "", row.topic, row.partition)
	if err != nil || known.Leader == h.options.Self {
		return nobody, nodes
	}
	if node, reached := h.nodeOf(r, known.Leader); reached {
		nodes = withNode(nodes, protocol.ShareAcknowledgeNodeEndpoint(node))
	}
	return protocol.ShareAcknowledgeLeaderIdAndEpoch{LeaderId: known.Leader, LeaderEpoch: known.LeaderEpoch}, nodes
}

// placeAcks is what a member says of records of one partition.
type placeAcks struct {
	placeID
	all      []share.Acks
	mayRenew bool // the request has IsRenewAck
}

func isRenewal(a share.Acks) bool { return slices.Contains(a.Types, int8(share.Renew)) }

// ackRow says whether that counts.
type ackRow struct {
	placeID
	err error
}

func acksIn(m *protocol.ShareFetchRequest) (acks []placeAcks) {
	for i := range m.Topics {
		t := &m.Topics[i]
		for k := range t.Partitions {
			p := &t.Partitions[k]
			if len(p.AcknowledgementBatches) == 0 {
				continue
			}
			a := placeAcks{placeID: placeID{t.TopicId, p.PartitionIndex}, mayRenew: m.IsRenewAck}
			for _, b := range p.AcknowledgementBatches {
				a.all = append(a.all, share.Acks{First: record.Offset(b.FirstOffset), Last: record.Offset(b.LastOffset), Types: b.AcknowledgeTypes})
			}
			acks = append(acks, a)
		}
	}
	return acks
}

// acknowledge does what a member says, and calls done when it is known of each partition whether it counts.
func (h *Handlers) acknowledge(r *wire.Request, s *shareSession, acks []placeAcks, done func([]ackRow)) {
	rows, left := make([]ackRow, len(acks)), len(acks)+1
	finish := func() {
		if left--; left == 0 {
			done(rows)
		}
	}
	for i := range acks {
		rows[i].placeID = acks[i].placeID
		h.acknowledgeIn(r, s, &acks[i], func(err error) {
			rows[i].err = err
			finish()
		})
	}
	finish()
}

func (h *Handlers) acknowledgeIn(r *wire.Request, s *shareSession, a *placeAcks, done func(error)) {
	p, err := h.find(r, OperationRead, "", a.topic, a.partition)
	if err == nil {
		err = p.CheckLeader(-1)
	}
	if err != nil {
		done(err)
		return
	}
	if len(a.all) == 0 {
		done(nil)
		return
	}
	if !a.mayRenew && slices.ContainsFunc(a.all, isRenewal) {
		done(fmt.Errorf("%w: a RENEW acknowledgement requires IsRenewAck", protocol.ErrInvalidRequest))
		return
	}
	q := h.queues.loaded(s.group, p)
	if q == nil {
		if err = share.CheckAcks(a.all); err == nil {
			err = fmt.Errorf("%w: the member has no records of this partition", protocol.ErrInvalidRecordState)
		}
		done(err)
		return
	}
	settings := h.options.Shares.SettingsOf(s.group)
	changes, err := q.state.Acknowledge(s.holder, q.now(), &settings.Settings, a.all)
	if err != nil {
		done(err)
		return
	}
	q.changed()
	q.confirm(changes, done)
	q.wake()
}

func refuseShareAcknowledge(_ *protocol.ShareAcknowledgeRequest, err error) *protocol.ShareAcknowledgeResponse {
	answer := protocol.NewShareAcknowledgeResponse()
	answer.ErrorCode, answer.ErrorMessage = codeOf(err)
	return answer
}

func namesInShareAcknowledge(m *protocol.ShareAcknowledgeRequest, name naming) {
	name.group(m.GroupId.Value)
	for i := range m.Topics {
		t := &m.Topics[i]
		name.partitions("", t.TopicId, rowsFor(t.Partitions, func(p *protocol.AcknowledgePartition) int32 { return p.PartitionIndex }))
	}
}
