package replicas

// In this scenario each broker leads more partitions than fit in one inter-node request, so
// follower fetches, ISR changes and transaction markers all have to be split.

import (
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

const wideTopic = "wide"

func limitsSetup(d *scenario.Draws) scenario.Setup {
	limit := plan.Limit{Name: env.LimitNodeElements.String(), Value: env.LimitNodeElements.Min() + d.Below(3)}
	return scenario.Setup{Brokers: 3, Limits: []plan.Limit{limit}}.With(
		"max.incremental.fetch.session.cache.slots", scenario.Pick(d, "0", "1000", "1000"))
}

func playLimits(r *scenario.Run) {
	partitions := int32(3 * (env.LimitNodeElements.Min() + 3))
	r.MakeTopic(wideTopic, partitions)
	r.Step("a transaction writes to all %d partitions", partitions)
	commitEverywhere(r, partitions)
	r.Step("a share consumer acknowledges records one by one")
	acknowledgeAlternately(r)
	id := scenario.Pick(r, r.Brokers()...)
	r.Step("broker %d restarts, and rejoins the ISR of all partitions", id)
	r.End(id)
	r.Settle()
	r.Start(id)
	r.Calm()
}

// commitEverywhere writes one record to each partition in one transaction, and waits until
// read_committed consumers see all of them.
func commitEverywhere(r *scenario.Run, partitions int32) {
	const id = "wide"
	init := protocol.NewInitProducerIdRequest()
	init.TransactionalId, init.TransactionTimeoutMs = protocol.String(id), 60_000
	producer := scenario.AskCoordinator[*protocol.InitProducerIdResponse](r, scenario.OfTransaction, id, init, scenario.Latest)
	r.Expect(producer)
	r.Calm()

	batch := r.Values("value")
	batch.Producer, batch.Transactional = &scenario.Producer{ID: producer.ProducerId, Epoch: producer.ProducerEpoch}, true
	for _, broker := range r.Brokers() {
		request := r.ProduceRequest(wideTopic, 0, nil)
		request.TransactionalId = protocol.String(id)
		topic := &request.TopicData[0]
		topic.PartitionData = nil
		for index := range partitions {
			if r.Leader(wideTopic, index) == broker {
				row := protocol.PartitionProduceData{Index: index, Records: protocol.Records{Bytes: batch.Bytes()}}
				topic.PartitionData = append(topic.PartitionData, row)
			}
		}
		r.Expect(scenario.Ask[*protocol.ProduceResponse](r.To(broker), request, scenario.Latest))
	}

	end := protocol.NewEndTxnRequest()
	end.TransactionalId, end.ProducerId, end.ProducerEpoch, end.Committed = id, producer.ProducerId, producer.ProducerEpoch, true
	r.Expect(scenario.AskCoordinator[*protocol.EndTxnResponse](r, scenario.OfTransaction, id, end, scenario.Latest))
	for index := range partitions {
		r.Within(scenario.Patience, func() string {
			const want = 2 // the record and its marker
			if got := r.Offset(wideTopic, index, scenario.End, true); got != want {
				return fmt.Sprintf("last stable offset of partition %d: got %d, want %d", index, got, want)
			}
			return ""
		})
	}
}

// acknowledgeAlternately makes a share consumer accept every other record, so that a partition's
// state write has one batch per record. The topic has a partition on each broker, so that some
// state is stored on a broker other than the leader.
func acknowledgeAlternately(r *scenario.Run) {
	const name, accept, release = "shared", 1, 2
	records := 2 * env.LimitNodeElements.Min()
	topic := r.MakeTopic(name, 3)
	r.Set(scenario.GroupSettings, name, "share.auto.offset.reset", "earliest")
	join := protocol.NewShareGroupHeartbeatRequest()
	join.GroupId, join.MemberId, join.SubscribedTopicNames = name, name, []string{name}
	r.Expect(scenario.AskCoordinator[*protocol.ShareGroupHeartbeatResponse](r, scenario.OfGroup, name, join, scenario.Latest))
	for index := range int32(3) {
		r.Write(name, index, r.Values(make([]string, records)...))
		conn, member := r.Connect(r.Leader(name, index), scenario.Who{}), protocol.String(fmt.Sprint("member-", index))
		fetch := protocol.NewShareFetchRequest()
		fetch.GroupId, fetch.MemberId = protocol.String(name), member
		fetch.MaxWaitMs, fetch.MinBytes, fetch.MaxBytes, fetch.MaxRecords = 500, 1, 1<<20, int32(records)
		fetch.Topics = []protocol.ShareFetchFetchTopic{{TopicId: topic, Partitions: []protocol.ShareFetchFetchPartition{{PartitionIndex: index}}}}
		r.Within(scenario.Patience, func() string {
			response := scenario.Ask[*protocol.ShareFetchResponse](conn, fetch, scenario.Latest)
			if len(response.Responses) == 0 || len(response.Responses[0].Partitions[0].AcquiredRecords) == 0 {
				return fmt.Sprintf("partition %d delivers no records: %v", index, scenario.Codes(response))
			}
			return ""
		})
		batch := protocol.ShareAcknowledgeAcknowledgementBatch{
			LastOffset: int64(records - 1), AcknowledgeTypes: slices.Repeat([]int8{release, accept}, records/2),
		}
		row := protocol.AcknowledgePartition{PartitionIndex: index}
		row.AcknowledgementBatches = append(row.AcknowledgementBatches, batch)
		ack := protocol.NewShareAcknowledgeRequest()
		ack.GroupId, ack.MemberId, ack.ShareSessionEpoch = fetch.GroupId, member, 1
		ack.Topics = []protocol.AcknowledgeTopic{{TopicId: topic, Partitions: []protocol.AcknowledgePartition{row}}}
		r.Expect(scenario.Ask[*protocol.ShareAcknowledgeResponse](conn, ack, scenario.Latest))
	}
}
