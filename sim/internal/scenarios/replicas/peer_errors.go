package replicas

// Requests between nodes fail with every retriable error, while a client that retries keeps all
// kinds of them coming. All its work must complete exactly once.

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

func peerErrorsSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 3, PeerErrors: true}
}

const (
	peerTopic      = "orders"
	peerPartitions = 3
)

func playPeerErrors(r *scenario.Run) {
	const id = "writer"
	r.MakeTopic(peerTopic, peerPartitions)
	r.Coordinator(scenario.TransactionCoordinator, id)
	r.Calm()

	r.FailPeerRequests(r.Between(4, 8))
	w := newRetryingWriter(r, id)
	for range 8 {
		w.transact(r, 0)
		causePeerRequests(r, peerTopic, int32(r.Below(peerPartitions)))
	}
	r.FailPeerRequests(0)
	checkWriters(r, w)
}

// retryingWriter is a transactional producer that writes to all partitions of peerTopic.
type retryingWriter struct {
	id        string
	producer  scenario.Producer
	committed []string
}

func newRetryingWriter(r *scenario.Run, id string) *retryingWriter {
	w := &retryingWriter{id: id}
	issued := w.askCoordinator(r, protocoltest.InitProducerID(id, 5*time.Minute)).(*protocol.InitProducerIdResponse)
	w.producer = scenario.Producer{ID: issued.ProducerId, Epoch: issued.ProducerEpoch}
	return w
}

func (w *retryingWriter) askCoordinator(r *scenario.Run, request protocol.Message) protocol.Message {
	toCoordinator := func() *scenario.Conn { return r.To(r.Coordinator(scenario.TransactionCoordinator, w.id)) }
	return retry[protocol.Message](r, toCoordinator, request, ops.ExplicitTxnVersion)
}

// transact commits or aborts one transaction, which stays open for the given time after its writes.
func (w *retryingWriter) transact(r *scenario.Run, linger time.Duration) {
	p, commits := &w.producer, r.OneIn(2)
	value := fmt.Sprint(w.id, " ", p.Sequence)
	r.Step("transaction %d of %s commits: %t", p.Sequence, w.id, commits)
	for index := range int32(peerPartitions) {
		w.askCoordinator(r, protocoltest.AddPartitionToTxn(w.id, p.ID, p.Epoch, peerTopic, index))
		b := r.Values(value)
		b.Transactional, b.Producer = true, p
		produce := r.ProduceRequest(peerTopic, index, b.Bytes())
		produce.TransactionalId = protocol.String(w.id)
		retry[protocol.Message](r, func() *scenario.Conn { return toLeader(r, peerTopic, index) }, produce, verifiedProduceVersion)
	}
	p.Sequence++
	r.Sleep(linger)
	w.askCoordinator(r, &protocol.EndTxnRequest{TransactionalId: w.id, ProducerId: p.ID, ProducerEpoch: p.Epoch, Committed: commits})
	if commits {
		w.committed = append(w.committed, value)
	}
}

// checkWriters checks that each partition has exactly the committed records of each writer. The faults
// must have ended.
func checkWriters(r *scenario.Run, writers ...*retryingWriter) {
	r.Calm()
	for _, w := range writers {
		r.AwaitMarkersRecorded(w.id)
	}
	r.Calm()
	for index := range int32(peerPartitions) {
		got := map[string][]string{}
		for _, one := range r.Read(peerTopic, index, 0, true) {
			id, _, _ := strings.Cut(string(one.Value), " ")
			got[id] = append(got[id], string(one.Value))
		}
		for _, w := range writers {
			scenario.Same(r, fmt.Sprint("committed records of partition ", index), got[w.id], w.committed)
		}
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
		setShareOffset(r, topic, index)
	}
}

func setShareOffset(r *scenario.Run, topic string, index int32) {
	r.Step("set the offset of a share group")
	toGroup := func() *scenario.Conn { return r.To(r.Coordinator(scenario.GroupCoordinator, "workers")) }
	retry[protocol.Message](r, toGroup, protocoltest.AlterShareGroupOffset("workers", topic, index, 0), scenario.Latest)
}

// toLeader waits until the partition has a serving leader, and returns the connection to it.
func toLeader(r *scenario.Run, topic string, index int32) *scenario.Conn {
	r.Within(scenario.RecoveryTimeout, func() string {
		if !r.IsServing(r.Leader(topic, index)) {
			return fmt.Sprintf("%s-%d has no leader", topic, index)
		}
		return ""
	})
	return r.To(r.Leader(topic, index))
}

// retry repeats a request after every retriable error. It must succeed in the end.
func retry[T protocol.Message](r *scenario.Run, to func() *scenario.Conn, request protocol.Message, version int16) T {
	response := scenario.CallWithRetry[T](to, request, version, scenario.RetriableErrors()...)
	r.Expect(response)
	return response
}
