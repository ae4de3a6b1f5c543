package replicas

// Requests between nodes fail with every retriable error, while a client that retries keeps all
// kinds of them coming. All its work must complete exactly once.

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
	"barnabas/sim/scenario/internal/ops"
)

func peerErrorsSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 3, PeerErrors: true}
}

func playPeerErrors(r *scenario.Run) {
	const topic, partitions, id = "orders", 3, "writer"
	injector := r.Cluster.(scenario.Injector)
	r.MakeTopic(topic, partitions)
	r.Coordinator(scenario.OfTransaction, id)
	r.Calm()

	injector.FailPeerRequests(r.Between(4, 8))
	toCoordinator := func() *scenario.Conn { return r.To(r.Coordinator(scenario.OfTransaction, id)) }
	issued := retry[*protocol.InitProducerIdResponse](r, toCoordinator, protocoltest.InitProducerID(id, time.Minute), ops.ExplicitTxnVersion)
	var committed [partitions][]string
	var sequence int32
	for round := range 8 {
		commits := r.OneIn(2)
		r.Step("transaction %d commits: %t", round, commits)
		for index := range int32(partitions) {
			add := protocoltest.AddPartitionToTxn(id, issued.ProducerId, issued.ProducerEpoch, topic, index)
			retry[protocol.Message](r, toCoordinator, add, ops.ExplicitTxnVersion)
			b := r.Values(fmt.Sprint("round ", round))
			b.Transactional, b.Producer = true, &scenario.Producer{ID: issued.ProducerId, Epoch: issued.ProducerEpoch, Sequence: sequence}
			produce := r.ProduceRequest(topic, index, b.Bytes())
			produce.TransactionalId = protocol.String(id)
			retry[protocol.Message](r, func() *scenario.Conn { return toLeader(r, topic, index) }, produce, verifiedProduceVersion)
			if commits {
				committed[index] = append(committed[index], string(b.Records[0].Value))
			}
		}
		sequence++
		end := &protocol.EndTxnRequest{TransactionalId: id, ProducerId: issued.ProducerId, ProducerEpoch: issued.ProducerEpoch, Committed: commits}
		retry[protocol.Message](r, toCoordinator, end, ops.ExplicitTxnVersion)
		causePeerRequests(r, topic, int32(r.Below(partitions)))
	}

	injector.FailPeerRequests(0)
	r.Calm()
	r.AwaitMarkersRecorded(id)
	r.Calm()
	for index := range int32(partitions) {
		var got []string
		for _, one := range r.Read(topic, index, 0, true) {
			got = append(got, string(one.Value))
		}
		scenario.Same(r, fmt.Sprint("committed records of partition ", index), got, committed[index])
	}
}

// verifiedProduceVersion is the last version of Produce whose partitions the producer adds itself.
const verifiedProduceVersion = 11

// causePeerRequests makes the nodes send each other requests that transactions do not need.
func causePeerRequests(r *scenario.Run, topic string, index int32) {
	switch node := scenario.Pick(r, r.Nodes()...); r.Below(6) {
	case 0:
		r.Step("restart node %d", node)
		r.End(node)
		r.Start(node)
	case 1:
		r.Step("reorder the replicas of partition %d", index)
		retry[protocol.Message](r, r.Any, protocoltest.Reassign(topic, index, scenario.Shuffled(r, r.Brokers()), time.Second), scenario.Latest)
	case 2:
		r.Step("set the offset of a share group")
		toGroup := func() *scenario.Conn { return r.To(r.Coordinator(scenario.OfGroup, "workers")) }
		retry[protocol.Message](r, toGroup, protocoltest.AlterShareGroupOffset("workers", topic, index, 0), scenario.Latest)
	}
}

// toLeader waits until the partition has a serving leader, and returns the connection to it.
func toLeader(r *scenario.Run, topic string, index int32) *scenario.Conn {
	r.Within(scenario.Patience, func() string {
		if !r.IsServing(r.Leader(topic, index)) {
			return fmt.Sprintf("%s-%d has no leader", topic, index)
		}
		return ""
	})
	return r.To(r.Leader(topic, index))
}

// retry repeats a request after every retriable error. It must succeed in the end.
func retry[T protocol.Message](r *scenario.Run, to func() *scenario.Conn, request protocol.Message, version int16) T {
	response := scenario.AskAgain[T](to, request, version, scenario.RetriableErrors()...)
	r.Expect(response)
	return response
}
