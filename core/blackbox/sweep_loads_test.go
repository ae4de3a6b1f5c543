package blackbox

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/wire"
)

var sweepLoads = []sweepLoad{
	{"producers", clientsOn(12, produceRound)},
	{"topics", func(c *cluster, n int) (int, func(*loadClient) func()) {
		all := c.createLoadTopics(n, 1)
		return n, func(k *loadClient) func() { return produceRound(k, all[k.index:][:1]) }
	}},
	{"fetch-sessions", clientsOn(12, fetchRound)},
	{"transactional-producers", clientsOn(3, transactionRound)},
	{"transactions-with-offsets", clientsOn(3, offsetsTransactionRound)},
	{"partitions-per-transaction", func(c *cluster, n int) (int, func(*loadClient) func()) {
		return oneClientOn(c.createLoadTopics(1, n), transactionRound)
	}},
	{"topics-per-transaction", func(c *cluster, n int) (int, func(*loadClient) func()) {
		return oneClientOn(c.createLoadTopics(n, 1), transactionRound)
	}},
	{"committing-groups", clientsOn(12, func(k *loadClient, all []loadPartition) func() {
		return func() { k.check(k.commit(k.name, all)) }
	})},
	{"classic-members", clientsOn(1, classicRebalanceRound)},
	{"consumer-members", clientsOn(100, consumerJoinRound)},
	{"share-members", clientsOn(100, shareJoinRound)},
	{"share-groups", clientsOn(3, shareRound)},
	{"share-partitions", func(c *cluster, n int) (int, func(*loadClient) func()) {
		return oneClientOn(c.createLoadTopics(1, n), shareRound)
	}},
	{"forwarded-requests", clientsOn(1, forwardedRound)},
}

// roundOn sets up a client for the partitions, and returns its round.
type roundOn func(*loadClient, []loadPartition) func()

// clientsOn is a load of n clients that share a topic.
func clientsOn(partitions int, start roundOn) func(*cluster, int) (int, func(*loadClient) func()) {
	return func(c *cluster, n int) (int, func(*loadClient) func()) {
		_, each := oneClientOn(c.createLoadTopics(1, partitions), start)
		return n, each
	}
}

func oneClientOn(all []loadPartition, start roundOn) (int, func(*loadClient) func()) {
	return 1, func(k *loadClient) func() { return start(k, all) }
}

// loadProducer is an idempotent producer, or a transactional one that uses KIP-890.
type loadProducer struct {
	*loadClient
	transactionalID string
	coordinator     int32
	id              int64
	epoch           int16
	sequence        int32
}

func (k *loadClient) initProducer(transactionalID string) (*loadProducer, protocol.Error) {
	at := k.coordinatorOf(protocol.TransactionState, transactionalID)
	r := roundTrip[*protocol.InitProducerIdResponse](k, at, protocoltest.InitProducerID(transactionalID, time.Minute))
	return &loadProducer{k, transactionalID, at, r.ProducerId, r.ProducerEpoch, 0}, r.ErrorCode
}

func (k *loadClient) newProducer(transactionalID string) *loadProducer {
	p, code := k.initProducer(transactionalID)
	k.check(code)
	return p
}

// write sends a record to each partition, with one request per leader.
func (p *loadProducer) write(all []loadPartition) (code protocol.Error) {
	var attributes record.Attributes
	if p.transactionalID != "" {
		attributes = record.TransactionalBatch
	}
	b := record.NewBuilder(nil, attributes, -1)
	b.SetProducer(p.id, p.epoch, p.sequence)
	b.Append(1, nil, []byte("value"))
	batch := b.Finish(0)
	var pending []*task.Pending[*wire.Reply]
	for _, n := range p.nodes {
		m := &protocol.ProduceRequest{Acks: -1, TimeoutMs: 20_000}
		m.TransactionalId = protocol.NullString{Value: p.transactionalID, Valid: p.transactionalID != ""}
		for _, to := range all {
			if to.leader == n.id {
				m.TopicData = append(m.TopicData, protocoltest.Produce(to.id, to.index, batch, 0).TopicData...)
			}
		}
		if len(m.TopicData) > 0 {
			pending = append(pending, p.begin(n.id, m))
		}
	}
	for _, one := range pending {
		for _, topic := range await[*protocol.ProduceResponse](p.loadClient, one).Responses {
			if got := topic.PartitionResponses[0].ErrorCode; got != protocol.ErrNone {
				code = got
			}
		}
	}
	if code == protocol.ErrConcurrentTransactions {
		return p.write(all)
	}
	p.sequence++
	return code
}

func (p *loadProducer) commitTransaction() {
	r := roundTrip[*protocol.EndTxnResponse](p.loadClient, p.coordinator, &protocol.EndTxnRequest{
		TransactionalId: p.transactionalID, ProducerId: p.id, ProducerEpoch: p.epoch, Committed: true,
	})
	p.check(r.ErrorCode)
	p.id, p.epoch, p.sequence = r.ProducerId, r.ProducerEpoch, 0
}

func (p *loadProducer) commitInTransaction(group string, at loadPartition) protocol.Error {
	m := protocol.NewTxnOffsetCommitRequest()
	m.TransactionalId, m.GroupId, m.ProducerId, m.ProducerEpoch = p.transactionalID, group, p.id, p.epoch
	m.Topics = []protocol.TxnOffsetCommitRequestTopic{
		{TopicId: at.id, Partitions: []protocol.TxnOffsetCommitRequestPartition{{PartitionIndex: at.index}}},
	}
	r := roundTrip[*protocol.TxnOffsetCommitResponse](p.loadClient, p.groupCoordinator(group), m)
	return r.Topics[0].Partitions[0].ErrorCode
}

func produceRound(k *loadClient, all []loadPartition) func() {
	p := k.newProducer("")
	return func() { k.check(p.write(all[k.index%len(all):][:1])) }
}

func transactionRound(k *loadClient, all []loadPartition) func() {
	p := k.newProducer(k.name)
	return func() {
		k.check(p.write(all))
		p.commitTransaction()
	}
}

func offsetsTransactionRound(k *loadClient, all []loadPartition) func() {
	p := k.newProducer(k.name)
	return func() {
		k.check(p.write(all))
		k.check(p.commitInTransaction("group", all[0]))
		p.commitTransaction()
	}
}

func fetchRound(k *loadClient, all []loadPartition) func() {
	m := protocoltest.Fetch(all[0].id, 0, 0)
	m.SessionEpoch = 0
	return func() {
		r := roundTrip[*protocol.FetchResponse](k, all[0].leader, m)
		k.check(r.ErrorCode)
		if r.SessionId != 0 {
			m.SessionId, m.SessionEpoch = r.SessionId, m.SessionEpoch+1
		}
	}
}

func (c *cluster) groupCoordinator(group string) int32 {
	return c.coordinatorOf(protocol.ConsumerOffsets, group)
}

// commit commits an offset for each partition of one topic.
func (k *loadClient) commit(group string, all []loadPartition) protocol.Error {
	offsets := make([]protocol.OffsetCommitRequestPartition, len(all))
	for i, p := range all {
		offsets[i].PartitionIndex = p.index
	}
	m := protocoltest.OffsetCommit(group, "", offsets...)
	m.Topics[0].TopicId = all[0].id
	return roundTrip[*protocol.OffsetCommitResponse](k, k.groupCoordinator(group), m).Topics[0].Partitions[0].ErrorCode
}

// classicRebalanceRound rejoins with new metadata, and syncs.
func classicRebalanceRound(k *loadClient, _ []loadPartition) func() {
	at, m := k.groupCoordinator("group"), protocoltest.JoinGroup("group", "", time.Minute, time.Minute, "range", []byte{0})
	m.MemberId = roundTrip[*protocol.JoinGroupResponse](k, at, m).MemberId
	return func() {
		m.Protocols[0].Metadata[0]++
		joined := roundTrip[*protocol.JoinGroupResponse](k, at, m)
		k.check(joined.ErrorCode)
		sync := &protocol.SyncGroupRequest{GroupId: "group", MemberId: m.MemberId, GenerationId: joined.GenerationId}
		if code := roundTrip[*protocol.SyncGroupResponse](k, at, sync).ErrorCode; code != protocol.ErrRebalanceInProgress {
			k.check(code)
		}
	}
}

// consumerJoinRound joins and leaves.
func consumerJoinRound(k *loadClient, all []loadPartition) func() {
	return func() {
		for _, m := range []protocol.Message{
			protocoltest.JoinConsumerGroup("group", k.name, time.Minute, all[0].topic),
			protocoltest.ConsumerGroupHeartbeat("group", k.name, -1),
		} {
			k.check(roundTrip[*protocol.ConsumerGroupHeartbeatResponse](k, k.groupCoordinator("group"), m).ErrorCode)
		}
	}
}

// shareJoinRound joins and leaves.
func shareJoinRound(k *loadClient, all []loadPartition) func() {
	return func() {
		for _, epoch := range []int32{0, -1} {
			m := protocoltest.ShareGroupHeartbeat("group", k.name, epoch, all[0].topic)
			k.check(roundTrip[*protocol.ShareGroupHeartbeatResponse](k, k.groupCoordinator("group"), m).ErrorCode)
		}
	}
}

// shareRound acknowledges one record of each partition, in a group of its own.
func shareRound(k *loadClient, all []loadPartition) func() {
	records := min(41, 5+400/len(all))
	if k.index == 0 {
		p := k.newProducer("")
		for range records {
			k.check(p.write(all))
		}
	}
	reset := protocoltest.AlterShareGroupOffset(k.name, all[0].topic, 0, 0)
	for _, p := range all[1:] {
		row := protocol.AlterShareGroupOffsetsRequestPartition{PartitionIndex: p.index}
		reset.Topics[0].Partitions = append(reset.Topics[0].Partitions, row)
	}
	k.check(roundTrip[*protocol.AlterShareGroupOffsetsResponse](k, k.groupCoordinator(k.name), reset).ErrorCode)
	k.task.Sleep(k.env.Loop.Now().Add(time.Second)) // until client 0 has written the records
	acknowledged := []protocol.ShareAcknowledgeAcknowledgementBatch{{AcknowledgeTypes: []int8{1}}}
	requests := make([]protocol.ShareAcknowledgeRequest, len(k.nodes))
	for _, p := range all {
		m := &requests[p.leader-1]
		fetch := protocoltest.ShareFetch(k.name, "member", p.id, p.index, int32(records), 5*time.Second)
		fetch.ShareSessionEpoch = m.ShareSessionEpoch
		k.check(roundTrip[*protocol.ShareFetchResponse](k, p.leader, fetch).ErrorCode)
		m.GroupId, m.MemberId, m.ShareSessionEpoch = fetch.GroupId, fetch.MemberId, m.ShareSessionEpoch+1
		m.Topics = append(m.Topics, protocol.AcknowledgeTopic{
			TopicId: p.id, Partitions: []protocol.AcknowledgePartition{{PartitionIndex: p.index, AcknowledgementBatches: acknowledged}},
		})
	}
	return func() {
		var pending []*task.Pending[*wire.Reply]
		for i := range requests {
			if m := &requests[i]; m.Topics != nil {
				pending = append(pending, k.begin(int32(i+1), m))
				m.ShareSessionEpoch++
			}
		}
		for _, one := range pending {
			r := await[*protocol.ShareAcknowledgeResponse](k, one)
			k.check(r.ErrorCode)
			for _, topic := range r.Responses {
				k.check(topic.Partitions[0].ErrorCode)
			}
		}
		acknowledged[0].FirstOffset++
		acknowledged[0].LastOffset++
	}
}

// forwardedRound changes a group's config through a broker that is not the controller.
func forwardedRound(k *loadClient, _ []loadPartition) func() {
	const groupResource = 32
	via, value := (k.activeController().id+int32(k.index%2))%3+1, 45_000
	return func() {
		value++
		m := protocoltest.IncrementalAlterConfigs(groupResource, k.name, "consumer.session.timeout.ms", fmt.Sprint(value))
		k.check(roundTrip[*protocol.IncrementalAlterConfigsResponse](k, via, m).Responses[0].ErrorCode)
	}
}
