package transactions

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

func powerLossSetup(d *scenario.Draws) scenario.Setup { return baseSetup(d).WithPageCache() }

// pipeline is a producer that writes to all partitions of a topic and commits an input offset in
// each transaction. Its model is the values and the offset of its acknowledged commits.
type pipeline struct {
	run       *scenario.Run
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
	r.Coordinator(scenario.GroupCoordinator, pipelineName)
	p := &pipeline{run: r, producer: ops.InitTransactions(r, pipelineName, defaultMaxTimeout*time.Millisecond)}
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
		p.run.Write(pipelineName, index, p.run.Values(strings.Repeat("plain", p.run.Between(1, 2000))))
	}
}

func (p *pipeline) writeTransaction(round int) {
	p.run.Step("write transaction %d", round)
	for index := range int32(pipelinePartitions) {
		for sequence := range int32(p.run.Between(1, 3)) {
			value := fmt.Sprintf("%d.%d", round, sequence)
			b := p.run.Values(value + strings.Repeat(" ", p.run.Below(6000)))
			b.Producer, b.Transactional = &scenario.Producer{ID: p.producer.ID, Epoch: p.producer.Epoch, Sequence: sequence}, true
			request := p.run.ProduceRequest(pipelineName, index, b.Bytes())
			request.TransactionalId = protocol.String(pipelineName)
			toLeader := func() *scenario.Conn { return p.run.To(p.run.Leader(pipelineName, index)) }
			p.run.Expect(scenario.CallWithRetry[*protocol.ProduceResponse](toLeader, request, produceImplicitAddVersion,
				protocol.ErrNotEnoughReplicas, protocol.ErrConcurrentTransactions))
			p.committed[index] = append(p.committed[index], value)
		}
	}
	p.offset++
	input := txnOffsetCommit{who: identity{p.producer.ID, p.producer.Epoch}, as: noMember}
	input.rows = []pendingOffset{{p.producer.ID, topicPartition{pipelineName, 0}, position{offset: p.offset}}}
	request := input.request(&txnModel{name: pipelineName}, &group{name: pipelineName})
	request.Topics[0].TopicId = p.run.TopicID(pipelineName)
	p.run.Expect(scenario.CallCoordinator[protocol.Message](p.run, scenario.GroupCoordinator, pipelineName, request, scenario.Latest))
}

func (p *pipeline) commit() {
	p.run.Step("commit the transaction")
	response := ops.EndTransaction(p.run, pipelineName, p.producer, true, scenario.Latest)
	p.producer.ID, p.producer.Epoch = response.ProducerId, response.ProducerEpoch
}

// check requires that no transaction stays open, and that all committed records and offsets exist.
func (p *pipeline) check() {
	for index := range int32(pipelinePartitions) {
		p.run.Within(scenario.RecoveryTimeout, func() string {
			stable, end := p.run.Offset(pipelineName, index, scenario.End, true), p.run.Offset(pipelineName, index, scenario.End, false)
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
	toCoordinator := func() *scenario.Conn { return p.run.To(p.run.Coordinator(scenario.GroupCoordinator, pipelineName)) }
	const lastTopicNameVersion = 9
	response := scenario.CallWithRetry[*protocol.OffsetFetchResponse](toCoordinator, request, lastTopicNameVersion,
		protocol.ErrUnstableOffsetCommit, protocol.ErrCoordinatorLoadInProgress, protocol.ErrNotCoordinator)
	p.run.Expect(response)
	scenario.Same(p.run, "committed input offset", response.Groups[0].Topics[0].Partitions[0].CommittedOffset, p.offset)
}

func (p *pipeline) requireRecords(index int32, readCommitted bool) {
	var got []string
	for _, b := range p.run.ReadBatches(pipelineName, index, 0, readCommitted) {
		if b.Transactional && !b.Control {
			got = append(got, strings.TrimSpace(string(b.Records[0].Value)))
		}
	}
	scenario.Same(p.run, fmt.Sprintf("transactional records of partition %d", index), got, p.committed[index])
}
