package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/ledger"
)

// work begins a transaction and writes its first records. It says whether there are any, and all were acknowledged.
func (p *process) work(t *task.Task) bool {
	p.open, p.sent, p.began, p.present = true, false, p.now(), p.shared.begin(p.number)
	p.announced = make(map[ledger.Partition]bool)
	if p.plan.Chain {
		return p.workOn(t)
	}
	return p.write(t, 1+p.draw(4))
}

// goOn writes more, as a process does that has slept, or does not know yet that it was replaced.
func (p *process) goOn(t *task.Task) bool {
	return !p.over && (p.plan.Chain || p.oneIn(2) || p.write(t, 1))
}

// write writes so many batches, each to a drawn partition.
func (p *process) write(t *task.Task, batches uint64) bool {
	for range batches {
		part := p.shared.Parts()[p.draw(uint64(p.shared.Partitions))] // of the first topic
		writes := make([]linearizability.TransactionalWrite, 1+p.draw(3))
		if !p.produce(t, part, writes) {
			return false
		}
		if p.oneIn(3) {
			t.Sleep(p.now().Add(time.Duration(p.draw(uint64(100 * time.Millisecond)))))
		}
	}
	return true
}

// produce writes one batch, and says whether it was acknowledged. If not, the transaction can't be committed.
func (p *process) produce(t *task.Task, part ledger.Partition, writes []linearizability.TransactionalWrite) bool {
	if p.sent = true; !p.plan.Newer && !p.announce(t, part) {
		return false
	}
	c, all := p.client, &p.shared.History.Transactions[p.present].Writes
	b := record.NewBuilder(nil, record.TransactionalBatch, -1)
	b.SetProducer(p.producer, p.epoch, p.sequences[part])
	first := len(*all)
	for i := range writes {
		writes[i].Partition, writes[i].Offset = part.String(), -1
		b.Append(c.options.Hooks.Wall(), nil, valueOf(linearizability.TransactionalValue{Transaction: p.present, Write: uint32(first + i)}))
	}
	*all = append(*all, writes...)
	request := protocol.NewProduceRequest()
	request.TransactionalId, request.Acks, request.TimeoutMs = protocol.String(p.id), -1, 1000
	data := protocol.TopicProduceData{PartitionData: []protocol.PartitionProduceData{{Index: part.Index, Records: protocol.Records{Bytes: b.Finish(0)}}}}
	version := 3 + int16(p.draw(9))
	if p.plan.Newer {
		version = 12 + int16(p.draw(2))
	}
	for unsure := false; ; c.backOff(t) {
		address, id := c.leader(t, part)
		if data.Name, data.TopicId = part.Topic, id; version < 13 {
			data.TopicId = protocol.UUID{}
		} else {
			data.Name = ""
		}
		request.TopicData = []protocol.TopicProduceData{data}
		was, asked := c.tenure(part, address), p.now()
		reply, err := c.peer(address, p.oneIn(2)).Ask(request, version, requestTimeout).Wait(t)
		c.options.Hooks.Operation()
		if err != nil {
			unsure, p.unsure = true, true
			c.forget(part, address)
			continue
		}
		row := reply.Message.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]
		reply.Release()
		c.judgeNotLeader("produce in a transaction", part, row.ErrorCode, was, asked)
		p.judgeBusy("Produce", row.ErrorCode)
		switch code := row.ErrorCode; code {
		case protocol.ErrNone:
			for i := range writes {
				p.shared.History.Transactions[p.present].Writes[first+i].Offset = row.BaseOffset + int64(i)
				p.shared.stands(part, row.BaseOffset+int64(i))
			}
			p.sequences[part] += int32(len(writes))
			c.options.Hooks.Acked()
			return true
		case protocol.ErrNotLeaderOrFollower, protocol.ErrRequestTimedOut, protocol.ErrUnknownTopicOrPartition, protocol.ErrUnknownTopicId,
			protocol.ErrNotEnoughReplicas, protocol.ErrNotEnoughReplicasAfterAppend, protocol.ErrKafkaStorageError, protocol.ErrConcurrentTransactions:
			p.why = "Produce: " + code.Error()
			unsure = unsure || code != protocol.ErrConcurrentTransactions
			p.unsure = p.unsure || unsure
			c.forget(part, address)
		default:
			// Whoever does not know all metadata may ask a former coordinator, which knows older transactions.
			if p.why = "Produce: " + code.Error(); !c.options.Movable || was.current >= asked {
				p.refuse("Produce", code)
			}
			p.unsure = p.unsure || unsure
			return false
		}
	}
}

// announce puts a partition into the transaction, as older clients do.
func (p *process) announce(t *task.Task, part ledger.Partition) bool {
	if p.announced[part] {
		return true
	}
	request := &protocol.AddPartitionsToTxnRequest{
		V3AndBelowTransactionalId: p.id, V3AndBelowProducerId: p.producer, V3AndBelowProducerEpoch: p.epoch,
		V3AndBelowTopics: []protocol.AddPartitionsToTxnTopic{{Name: part.Topic, Partitions: []int32{part.Index}}},
	}
	code, unsure := p.coordinate(t, coordinatesTransaction, p.id, request, int16(p.draw(4)), func(m protocol.Message) protocol.Error {
		return m.(*protocol.AddPartitionsToTxnResponse).ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode
	})
	if p.unsure = p.unsure || unsure; code != protocol.ErrNone {
		p.refuse("AddPartitionsToTxn", code)
		return false
	}
	p.announced[part] = true
	return true
}

// end ends the transaction, and notes what came of that.
func (p *process) end(t *task.Task, commits bool) {
	present := &p.shared.History.Transactions[p.present]
	present.Commits, present.Ends = commits, int64(p.now())
	if !p.sent || !p.plan.Newer && len(p.announced) == 0 { // there is nothing to end
		p.open, p.unsure, present.Outcome = false, p.unsure || p.sent, linearizability.Failed
		return
	}
	request := &protocol.EndTxnRequest{TransactionalId: p.id, ProducerId: p.producer, ProducerEpoch: p.epoch, Committed: commits}
	version := int16(p.draw(5))
	if p.plan.Newer {
		version = 5
	}
	producer, epoch := p.producer, p.epoch
	code, unsure := p.coordinate(t, coordinatesTransaction, p.id, request, version, func(m protocol.Message) protocol.Error {
		answer := m.(*protocol.EndTxnResponse)
		if answer.ErrorCode == protocol.ErrNone && version >= 5 {
			producer, epoch = answer.ProducerId, answer.ProducerEpoch
		}
		return answer.ErrorCode
	})
	present = &p.shared.History.Transactions[p.present]
	hooks := &p.client.options.Hooks
	p.late = p.late || p.now().Sub(p.began) >= p.timeout()
	switch {
	case code == protocol.ErrNone:
		present.Outcome = linearizability.OK
		switch {
		case commits && p.plan.Chain:
			hooks.Sometimes("chain-committed")
		case commits:
			hooks.Sometimes("transaction-committed")
		default:
			hooks.Sometimes("transaction-aborted")
		}
	default:
		if !unsure {
			present.Outcome = linearizability.Failed
		}
		p.refuse("EndTxn", code)
		p.over = true
	}
	if p.open = false; !commits || code != protocol.ErrNone {
		p.committed = -1
	}
	if !p.plan.Newer {
		p.unsure = p.unsure || unsure
		return
	}
	p.unsure = false // what is late has an old epoch
	if producer != p.producer || epoch != p.epoch {
		p.producer, p.epoch, p.sequences = producer, epoch, make(map[ledger.Partition]int32)
	}
}
