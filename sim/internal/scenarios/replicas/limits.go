package replicas

// In this scenario each broker leads more partitions than fit in one inter-node request, so
// follower fetches, ISR changes and transaction markers all have to be split.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/simhook"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

const wideTopic = "wide"

func limitsSetup(d *scenario.Draws) scenario.Setup {
	limit := plan.Limit{Name: simhook.KnobNodeElements.String(), Value: simhook.KnobNodeElements.Min() + d.Below(3)}
	return scenario.Setup{Brokers: 3, Limits: []plan.Limit{limit}}.With(
		"max.incremental.fetch.session.cache.slots", scenario.Pick(d, "0", "1000", "1000"))
}

func playLimits(r *scenario.Run) {
	partitions := int32(3 * (simhook.KnobNodeElements.Min() + 3))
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
	producer := ops.InitTransactions(r, id, time.Minute)
	r.Calm()

	batch := r.Values("value")
	batch.Producer, batch.Transactional = &producer, true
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
		r.Expect(scenario.Call[*protocol.ProduceResponse](r.To(broker), request, scenario.Latest))
	}

	ops.EndTransaction(r, id, producer, true, scenario.Latest)
	for index := range partitions {
		r.Within(scenario.RecoveryTimeout, func() string {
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
	records := 2 * simhook.KnobNodeElements.Min()
	topic := r.MakeTopic(name, 3)
	r.Set(scenario.GroupSettings, name, "share.auto.offset.reset", "earliest")
	join := protocoltest.ShareGroupHeartbeat(name, name, 0, name)
	r.Expect(scenario.CallCoordinator[*protocol.ShareGroupHeartbeatResponse](r, scenario.GroupCoordinator, name, join, scenario.Latest))
	for index := range int32(3) {
		r.Write(name, index, r.Values(make([]string, records)...))
		conn := r.Connect(r.Leader(name, index), scenario.Identity{})
		fetch := protocoltest.ShareFetch(name, fmt.Sprint("member-", index), topic, index, int32(records), 500*time.Millisecond)
		r.Within(scenario.RecoveryTimeout, func() string {
			response := scenario.Call[*protocol.ShareFetchResponse](conn, fetch, scenario.Latest)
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
		ack := &protocol.ShareAcknowledgeRequest{GroupId: fetch.GroupId, MemberId: fetch.MemberId, ShareSessionEpoch: 1}
		ack.Topics = []protocol.AcknowledgeTopic{{TopicId: topic, Partitions: []protocol.AcknowledgePartition{row}}}
		r.Expect(scenario.Call[*protocol.ShareAcknowledgeResponse](conn, ack, scenario.Latest))
	}
}
