package client

import (
	"fmt"
	"strconv"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/ledger"
)

// streamTxn is of the draws of who writes in transactions.
const streamTxn env.Stream = env.StreamSimulator + 290

// The topics of transactors: producers write to the first, and chains read that and write to the second.
const (
	PaymentsTopic = "payments"
	TotalsTopic   = "totals"
)

// TxnState is what all transactors of a world have in common.
type TxnState struct {
	History       linearizability.TransactionHistory
	Partitions    int32           // of each topic
	topic         string          // the only one, where they are not those of the world; see transact
	topicsCreated bool            // the topics are there
	activeWriters int             // that are no chains, and not done yet
	maybeFenced   map[string]bool // transactional ids that an answer may be missing for, so that anybody may be replaced
	endOffsets    map[ledger.Partition]int64
}

// NewTxnState returns what transactors share before there are any.
func NewTxnState(partitions int32) *TxnState {
	return &TxnState{Partitions: partitions, maybeFenced: make(map[string]bool), endOffsets: make(map[ledger.Partition]int64)}
}

// AllPartitions returns the partitions of both topics.
func (s *TxnState) AllPartitions() (all []ledger.Partition) {
	topics := []string{PaymentsTopic, TotalsTopic}
	if s.topic != "" {
		topics = []string{s.topic}
	}
	for _, topic := range topics {
		for index := range s.Partitions {
			all = append(all, ledger.Partition{Topic: topic, Index: index})
		}
	}
	return all
}

// beginTransaction notes that the producer begins a transaction, and returns its number.
func (s *TxnState) beginTransaction(producer uint32) uint32 {
	h := &s.History
	h.Transactions = append(h.Transactions, linearizability.Transaction{Producer: producer, Ends: linearizability.Never, Outcome: linearizability.Unknown})
	return uint32(len(h.Transactions) - 1)
}

// observeOffset notes where a record is.
func (s *TxnState) observeOffset(p ledger.Partition, offset int64) {
	s.endOffsets[p] = max(s.endOffsets[p], offset+1)
}

// encodeTxnValue names a record in its bytes.
func encodeTxnValue(v linearizability.TransactionalValue) []byte {
	return fmt.Appendf(nil, "%d.%d", v.Transaction, v.Write)
}

// decodeTxnValue reads it back. What is no such name is a value that nobody wrote.
func decodeTxnValue(p []byte) linearizability.TransactionalValue {
	for i, c := range p {
		if c != '.' {
			continue
		}
		transaction, err := strconv.ParseUint(string(p[:i]), 10, 32)
		write, err2 := strconv.ParseUint(string(p[i+1:]), 10, 32)
		if err == nil && err2 == nil {
			return linearizability.TransactionalValue{Transaction: uint32(transaction), Write: uint32(write)}
		}
	}
	return linearizability.TransactionalValue{Transaction: 1<<32 - 1}
}

// createTxnTopics makes both topics, where nobody has yet. Nothing of them is ever deleted.
func (c *Client) createTxnTopics(t *task.Task, s *TxnState, segmentBytes string) {
	request := protocol.NewCreateTopicsRequest()
	request.TimeoutMs = 1000
	for _, name := range []string{PaymentsTopic, TotalsTopic} {
		topic := protocol.NewCreatableTopic()
		topic.Name, topic.NumPartitions, topic.ReplicationFactor = name, s.Partitions, -1
		topic.Configs = []protocol.CreatableTopicConfig{
			{Name: "retention.ms", Value: protocol.String("-1")},
			{Name: "retention.bytes", Value: protocol.String("-1")},
			{Name: "internal.segment.bytes", Value: protocol.String(segmentBytes)},
		}
		request.Topics = append(request.Topics, topic)
	}
	for !s.topicsCreated {
		address := c.RandomBroker()
		reply, err := c.SharedConn(address, true).Send(request, 7, RequestTimeout).Wait(t)
		c.Hooks().CountOperation()
		if err == nil {
			s.topicsCreated = true
			for _, row := range reply.Message.(*protocol.CreateTopicsResponse).Topics {
				s.topicsCreated = s.topicsCreated && (row.ErrorCode == protocol.ErrNone || row.ErrorCode == protocol.ErrTopicAlreadyExists)
			}
			reply.Release()
		}
		if !s.topicsCreated {
			c.BackOff(t)
		}
	}
}

// awaitTxnTopics waits until somebody has made them.
func (c *Client) awaitTxnTopics(t *task.Task, s *TxnState) {
	for !s.topicsCreated {
		t.Sleep(c.Now().Add(50 * time.Millisecond))
	}
}
