package workload

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
)

// This file has the client by which liveness rounds check progress. It repeats a few independent
// operations. Each attempt begins with a lookup and ends at its first error, so the client has no
// state in which it could be stuck itself.

// MinimalName is the client's ID, topic, group and transactional ID.
const MinimalName = "minimal"

const (
	repeatInterval = 2 * time.Second
	retryInterval  = 500 * time.Millisecond
	maxTxnTimeout  = 15 * time.Minute // the default of transaction.max.timeout.ms
)

// MinimalClient runs the operations.
type MinimalClient struct {
	// Bootstrap has the addresses that get lookups and controller writes, in turn. All other requests
	// go to the broker that a lookup names, even if that one is faulty.
	Bootstrap  []string
	Operations []*MinimalOperation
	// ExtraTimeout extends the timeout of each request, for slow disks.
	ExtraTimeout time.Duration

	process    *client.Client
	partitions int32
	isStopping bool
}

// StartMinimalClient starts the operations. Their topic has a partition per broker, so that every broker leads.
// offsets and transactions are the partitions of the coordinators of Name.
func StartMinimalClient(process *client.Client, offsets, transactions ledger.Partition) *MinimalClient {
	c := &MinimalClient{Bootstrap: process.Brokers(), process: process, partitions: int32(len(process.Brokers()))}
	c.start("controller write", (*MinimalOperation).alterTopic)
	for index := range c.partitions {
		attempt := func(o *MinimalOperation) error { return o.produceAndFetch(index) }
		c.start("produce and fetch", attempt, ledger.Partition{Topic: MinimalName, Index: index})
	}
	c.start("offset commit", (*MinimalOperation).commitOffset, offsets)
	c.start("transaction", (*MinimalOperation).transact, transactions, ledger.Partition{Topic: MinimalName})
	return c
}

// Stop ends each operation after its next success, so that no transaction stays open.
func (c *MinimalClient) Stop() { c.isStopping = true }

// alterTopic changes a config of the topic, and creates the topic if necessary.
func (o *MinimalOperation) alterTopic() error {
	const topicResource = 2
	request := protocoltest.IncrementalAlterConfigs(topicResource, MinimalName, "segment.jitter.ms", strconv.Itoa(o.attempts))
	_, err := o.send(o.bootstrap(), request, 1)
	if errors.Is(err, protocol.ErrUnknownTopicOrPartition) {
		topic := protocoltest.Topic(MinimalName, o.client.partitions, -1,
			"cleanup.policy", "delete", "retention.ms", "-1", "retention.bytes", "-1")
		_, err = o.send(o.bootstrap(), protocoltest.CreateTopics(o.brokerTimeout(), topic), 7)
	}
	return err
}

func (o *MinimalOperation) produceAndFetch(index int32) error {
	leader, err := o.findLeader(index)
	if err != nil {
		return err
	}
	b := record.NewBuilder(nil, 0, -1)
	b.Append(o.client.process.Hooks().WallClock(), nil, []byte("plain"))
	offset, err := o.produce(leader, protocoltest.Produce(MinimalName, index, b.Finish(0), o.brokerTimeout()))
	if err != nil {
		return err
	}
	return o.fetch(leader, protocoltest.Fetch(MinimalName, index, offset))
}

func (o *MinimalOperation) commitOffset() error {
	coordinator, err := o.findCoordinator(client.GroupCoordinator)
	if err != nil {
		return err
	}
	row := protocol.NewOffsetCommitRequestPartition()
	row.CommittedOffset = int64(o.attempts)
	_, err = o.send(coordinator, protocoltest.OffsetCommit(MinimalName, MinimalName, row), 8)
	return err
}

// transact commits one record, and reads it under read_committed, which requires its marker.
func (o *MinimalOperation) transact() error {
	coordinator, err := o.findCoordinator(client.TransactionCoordinator)
	if err != nil {
		return err
	}
	leader, err := o.findLeader(0)
	if err != nil {
		return err
	}
	timeout := min(10*time.Second+3*o.client.ExtraTimeout, maxTxnTimeout) // three requests keep the transaction open
	response, err := o.send(coordinator, protocoltest.InitProducerID(MinimalName, timeout), 4)
	if err != nil {
		return err
	}
	producer := response.(*protocol.InitProducerIdResponse)
	id, epoch := producer.ProducerId, producer.ProducerEpoch
	if _, err := o.send(coordinator, protocoltest.AddPartitionToTxn(MinimalName, id, epoch, MinimalName, 0), 3); err != nil {
		return err
	}
	b := record.NewBuilder(nil, record.TransactionalBatch, -1)
	b.SetProducer(id, epoch, 0)
	b.Append(o.client.process.Hooks().WallClock(), nil, []byte("transactional"))
	write := protocoltest.Produce(MinimalName, 0, b.Finish(0), o.brokerTimeout())
	write.TransactionalId = protocol.String(MinimalName)
	offset, err := o.produce(leader, write)
	if err != nil {
		return err
	}
	commit := &protocol.EndTxnRequest{TransactionalId: MinimalName, ProducerId: id, ProducerEpoch: epoch, Committed: true}
	if _, err := o.send(coordinator, commit, 3); err != nil {
		return err
	}
	read := protocoltest.Fetch(MinimalName, 0, offset)
	read.IsolationLevel = 1
	return o.fetch(leader, read)
}

func (o *MinimalOperation) produce(leader string, request *protocol.ProduceRequest) (offset int64, err error) {
	response, err := o.send(leader, request, 9)
	if err != nil {
		return 0, err
	}
	return response.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0].BaseOffset, nil
}

func (o *MinimalOperation) fetch(leader string, request *protocol.FetchRequest) error {
	request.MinBytes, request.MaxWaitMs = 1, int32(o.brokerTimeout().Milliseconds())
	response, err := o.send(leader, request, 12)
	if err == nil && len(response.(*protocol.FetchResponse).Responses[0].Partitions[0].Records.Bytes) == 0 {
		return fmt.Errorf("the fetch from %s returned no records", leader)
	}
	return err
}

func (o *MinimalOperation) findLeader(index int32) (address string, err error) {
	from := o.bootstrap()
	response, err := o.send(from, protocoltest.MetadataWithoutAutoCreate(MinimalName), 12)
	if response == nil { // an error code may concern another partition
		return "", err
	}
	m := response.(*protocol.MetadataResponse)
	for _, p := range m.Topics[0].Partitions {
		for _, b := range m.Brokers {
			if p.PartitionIndex == index && b.NodeId == p.LeaderId {
				return client.JoinAddress(b.Host, b.Port), nil
			}
		}
	}
	return "", fmt.Errorf("%s names no leader", from)
}

func (o *MinimalOperation) findCoordinator(kind int8) (address string, err error) {
	request := &protocol.FindCoordinatorRequest{KeyType: kind, CoordinatorKeys: []string{MinimalName}}
	response, err := o.send(o.bootstrap(), request, 6)
	if err != nil {
		return "", err
	}
	found := &response.(*protocol.FindCoordinatorResponse).Coordinators[0]
	return client.JoinAddress(found.Host, found.Port), nil
}
