package client

import (
	"fmt"
	"strconv"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/generate/planinfo"
)

// streamTxn is the random stream of the transactional workloads. The share group administrator uses
// it too.
const streamTxn env.Stream = env.StreamSimulator + 290

// The topics of the transactional workload. Producers write to the first. Consume-transform-produce
// loops, called chains in plans, read it and write to the second.
const (
	PaymentsTopic = planinfo.PaymentsTopic
	TotalsTopic   = planinfo.TotalsTopic
)

// TxnState is the state that transactional producers and their readers share, including the history
// to check.
type TxnState struct {
	History       linearizability.TransactionHistory
	Partitions    int32  // partition count of each topic
	topic         string // if set, replaces both default topics; see Administrator.runTxnJob
	topicsCreated bool
	activeWriters int // unfinished producers, not counting chains
	// transactional IDs with an InitProducerId of unknown outcome, which may fence any instance
	maybeFenced map[string]bool
	endOffsets  map[ledger.Partition]int64
}

// NewTxnState returns an empty state for topics with the given partition count.
func NewTxnState(partitions int32) *TxnState {
	return &TxnState{Partitions: partitions, maybeFenced: make(map[string]bool), endOffsets: make(map[ledger.Partition]int64)}
}

// AllPartitions returns the partitions of all topics of the workload.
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

// beginTransaction adds an open transaction of producer to the history and returns its index.
func (s *TxnState) beginTransaction(producer uint32, now task.Instant) uint32 {
	h := &s.History
	h.Transactions = append(h.Transactions, linearizability.Transaction{
		Producer: producer, Begins: int64(now), Ends: linearizability.Never, Outcome: linearizability.Unknown,
	})
	return uint32(len(h.Transactions) - 1)
}

// observeOffset records that p has a record at offset.
func (s *TxnState) observeOffset(p ledger.Partition, offset int64) {
	s.endOffsets[p] = max(s.endOffsets[p], offset+1)
}

// encodeTxnValue encodes the identity of a write as a record value.
func encodeTxnValue(v linearizability.TransactionalValue) []byte {
	return fmt.Appendf(nil, "%d.%d", v.Transaction, v.Write)
}

// decodeTxnValue is the inverse of encodeTxnValue. Malformed input decodes to a value that no
// producer writes.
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

// createTxnTopics creates both topics, with unlimited retention, unless they already exist.
func (c *Client) createTxnTopics(t *task.Task, s *TxnState, segmentBytes string) {
	configs := []string{"retention.ms", "-1", "retention.bytes", "-1", "internal.segment.bytes", segmentBytes}
	request := protocoltest.CreateTopics(time.Second,
		protocoltest.Topic(PaymentsTopic, s.Partitions, -1, configs...),
		protocoltest.Topic(TotalsTopic, s.Partitions, -1, configs...))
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

// awaitTxnTopics waits until the topics have been created.
func (c *Client) awaitTxnTopics(t *task.Task, s *TxnState) {
	for !s.topicsCreated {
		t.Sleep(c.Now().Add(50 * time.Millisecond))
	}
}
