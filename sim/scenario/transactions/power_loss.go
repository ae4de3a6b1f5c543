package transactions

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
	"barnabas/sim/scenario/internal/ops"
)

func powerLossSetup(d *scenario.Draws) scenario.Setup { return baseSetup(d).WithPageCache() }

// pipeline is a producer that writes to all partitions of a topic and commits an input offset in
// each transaction. Its model is the values and the offset of its acknowledged commits.
type pipeline struct {
	*scenario.Run
	producer  scenario.Producer
	committed [pipelinePartitions][]string
	offset    int64
}

const (
	pipelineName       = "pipeline" // the name of the topic, the group and the transactional ID
	pipelinePartitions = 2
)

// powerLoss cuts the power of all brokers under durability=replicated, during and after
// transactions that share their partitions with plain large appends. No part of a transaction may
// be lost.
func powerLoss(r *scenario.Run) {
	r.MakeTopic(pipelineName, pipelinePartitions)
	r.Coordinator(scenario.OfGroup, pipelineName)
	p := &pipeline{Run: r, producer: ops.InitTransactions(r, pipelineName, defaultMaxTimeout*time.Millisecond)}
	for round, syncs := range scenario.Shuffled(r, []bool{true, true, false, false}) {
		p.writePlain() // the first large append of a process only enables the next ones
		r.Sleep(300 * time.Millisecond)
		p.writePlain()
		p.writeTransaction(round)
		if r.OneIn(4) {
			r.LosePower()
		}
		p.commit()
		// Unsynced plain records may be lost, which the replica invariants do not allow for.
		if len(r.Nodes()) == 1 {
			p.writePlain()
		}
		if syncs {
			r.SyncJournals()
		}
		r.LosePower()
		p.check()
	}
}

func (p *pipeline) writePlain() {
	for index := range int32(pipelinePartitions) {
		p.Write(pipelineName, index, p.Values(strings.Repeat("plain", p.Between(1, 2000))))
	}
}

func (p *pipeline) writeTransaction(round int) {
	p.Step("write transaction %d", round)
	for index := range int32(pipelinePartitions) {
		for sequence := range int32(p.Between(1, 3)) {
			value := fmt.Sprintf("%d.%d", round, sequence)
			b := p.Values(value + strings.Repeat(" ", p.Below(6000)))
			b.Producer, b.Transactional = &scenario.Producer{ID: p.producer.ID, Epoch: p.producer.Epoch, Sequence: sequence}, true
			request := p.ProduceRequest(pipelineName, index, b.Bytes())
			request.TransactionalId = protocol.String(pipelineName)
			toLeader := func() *scenario.Conn { return p.To(p.Leader(pipelineName, index)) }
			p.Expect(scenario.AskAgain[*protocol.ProduceResponse](toLeader, request, produceImplicitAddVersion,
				protocol.ErrNotEnoughReplicas, protocol.ErrConcurrentTransactions))
			p.committed[index] = append(p.committed[index], value)
		}
	}
	p.offset++
	input := txnOffsetCommit{who: identity{p.producer.ID, p.producer.Epoch}, as: noMember}
	input.rows = []pendingOffset{{p.producer.ID, topicPartition{pipelineName, 0}, position{offset: p.offset}}}
	request := input.request(&txnModel{name: pipelineName}, &group{name: pipelineName})
	request.Topics[0].TopicId = p.TopicID(pipelineName)
	p.Expect(scenario.AskCoordinator[protocol.Message](p.Run, scenario.OfGroup, pipelineName, request, scenario.Latest))
}

func (p *pipeline) commit() {
	p.Step("commit the transaction")
	response := ops.EndTransaction(p.Run, pipelineName, p.producer, true, scenario.Latest)
	p.producer.ID, p.producer.Epoch = response.ProducerId, response.ProducerEpoch
}

// check requires that no transaction stays open, and that all committed records and offsets exist.
func (p *pipeline) check() {
	for index := range int32(pipelinePartitions) {
		p.Within(scenario.Patience, func() string {
			stable, end := p.Offset(pipelineName, index, scenario.End, true), p.Offset(pipelineName, index, scenario.End, false)
			if stable < end {
				p.requireRecords(index, false) // names the cause if records are missing
				return fmt.Sprintf("last stable offset of partition %d: got %d, want %d", index, stable, end)
			}
			return ""
		})
		p.requireRecords(index, true)
	}
	request := &protocol.OffsetFetchRequest{RequireStable: true, Groups: []protocol.OffsetFetchRequestGroup{{
		GroupId: pipelineName, MemberEpoch: -1,
		Topics: []protocol.OffsetFetchRequestTopics{{Name: pipelineName, PartitionIndexes: []int32{0}}},
	}}}
	toCoordinator := func() *scenario.Conn { return p.To(p.Coordinator(scenario.OfGroup, pipelineName)) }
	const lastTopicNameVersion = 9
	response := scenario.AskAgain[*protocol.OffsetFetchResponse](toCoordinator, request, lastTopicNameVersion,
		protocol.ErrUnstableOffsetCommit, protocol.ErrCoordinatorLoadInProgress, protocol.ErrNotCoordinator)
	p.Expect(response)
	scenario.Same(p.Run, "committed input offset", response.Groups[0].Topics[0].Partitions[0].CommittedOffset, p.offset)
}

func (p *pipeline) requireRecords(index int32, readCommitted bool) {
	var got []string
	for _, b := range p.ReadBatches(pipelineName, index, 0, readCommitted) {
		if b.Transactional && !b.Control {
			got = append(got, strings.TrimSpace(string(b.Records[0].Value)))
		}
	}
	scenario.Same(p.Run, fmt.Sprintf("transactional records of partition %d", index), got, p.committed[index])
}
