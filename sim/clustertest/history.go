package clustertest

import (
	"cmp"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/sim/internal/report/traffic"
)

// history is what the instances have fetched, written and committed. All its lists are in the order
// of time. Only the driver accesses it.
type history struct {
	start            time.Time
	processes        []*processHistory
	fetches, commits map[partitionID][]offsetStep // commits omits those in transactions
	txnCommits       map[partitionID][]offsetStep // each has the exchange of its EndTxn
	sent             sentBatches
	brokerFaults     []faultStep

	written          map[string]bool // topics
	readsUncommitted map[string]bool // topics
	pending          map[*traffic.Call]*exchange
}

type partitionID struct {
	topic string
	index int32
}

// exchange is a request and its response.
type exchange struct {
	process         *processHistory
	broker          int
	at, respondedAt time.Duration
	outcome         outcome
	request         string // such as "Produce"
	errors          string // the names of the response's error codes

	batches []*sentBatch // of a Produce request
	ends    *transaction // of an EndTxn request
}

type outcome int

const (
	outcomeUnknown outcome = iota
	outcomeAcknowledged
	outcomeFailed
	outcomeDisconnected // the process has outlived the connection
)

// offsetStep is a fetch of the offsets from first up to end, or a commit of end.
type offsetStep struct {
	*exchange
	first, end int64
}

// faultStep is a fault of the nemesis, and a time at which it took effect.
type faultStep struct {
	Fault
	at time.Duration
}

// offsetFetch is an OffsetFetch request.
type offsetFetch struct {
	at             time.Duration
	requiresStable bool
}

// processHistory is the part of the history that concerns no partition.
type processHistory struct {
	name           string
	sends, commits []*exchange
	offsetFetches  []offsetFetch
	faults         []faultStep

	transactions map[int64]*transaction // the latest one of each producer ID
	positions    map[partitionID]int64  // the offset of its last fetch
	activity     processActivity

	hasWeakAcks, lacksIdempotence, commitsInTransactions bool

	rebalances []time.Duration // when it learned of one, or got a new assignment
	evictedAt  time.Duration   // when a fault last removed it from a group, or 0

	stoppedAt time.Duration // when it was asked to shut down, or 0
	endedAt   time.Duration // 0 while the process runs
	ending    string        // such as "was killed"
}

func newHistory() history {
	return history{
		start: time.Now(), sent: sentBatches{contents: make(map[string]string)},
		fetches: make(map[partitionID][]offsetStep), commits: make(map[partitionID][]offsetStep),
		txnCommits: make(map[partitionID][]offsetStep), written: make(map[string]bool),
		readsUncommitted: make(map[string]bool), pending: make(map[*traffic.Call]*exchange),
	}
}

// end keeps the first reason, because a process that has exited is killed too.
func (p *processHistory) end(at time.Duration, ending string) {
	if p.ending == "" {
		p.endedAt, p.ending = at, ending
	}
}

// recordCall adds a request or response of an instance's process to the history.
func (c *Cluster) recordCall(host *clientHost, call *traffic.Call) {
	h, p := &c.history, &host.history
	x := h.pending[call]
	if x == nil {
		x = &exchange{process: p, broker: c.brokers[call.Server].id, at: c.elapsed(), request: call.Name}
	}
	switch {
	case call.State == traffic.Waiting && !isBackground(call.Name):
		h.pending[call] = x
	case call.State == traffic.Responded:
		x.respondedAt, x.outcome = c.elapsed(), outcomeAcknowledged
		if len(call.Subject.Errors) > 0 {
			x.outcome, x.errors = outcomeFailed, strings.Join(call.Subject.Errors, ", ")
		}
		delete(h.pending, call)
	case call.State == traffic.Disconnected && !host.isKilled():
		x.outcome = outcomeDisconnected
	}
	p.activity.record(call.State, x)
	if announcesRebalance(call.Message) {
		p.rebalances = append(p.rebalances, c.elapsed())
	}
	switch m := call.Message.(type) {
	case *protocol.FetchRequest:
		c.recordPositions(p, m)
		for _, topic := range call.Subject.Topics {
			h.readsUncommitted[topic] = h.readsUncommitted[topic] || m.IsolationLevel == 0
		}
	case *protocol.FetchResponse:
		c.recordFetch(x, m)
	case *protocol.ProduceRequest:
		c.recordProduce(x, m)
	case *protocol.ProduceResponse:
		c.recordWrites(x, m)
	case *protocol.TxnOffsetCommitRequest:
		c.recordTxnOffsets(x, m)
	case *protocol.OffsetFetchRequest:
		p.offsetFetches = append(p.offsetFetches, offsetFetch{x.at, m.RequireStable})
	case *protocol.EndTxnRequest:
		x.ends = p.transaction(m.ProducerId, m.ProducerEpoch)
		x.ends.wantsCommit = m.Committed
	case *protocol.EndTxnResponse:
		h.recordTxnEnd(x)
	case *protocol.OffsetCommitRequest:
		p.commits = append(p.commits, x)
		for _, topic := range m.Topics {
			for _, row := range topic.Partitions {
				id := partitionID{cmp.Or(topic.Name, c.topicName(topic.TopicId)), row.PartitionIndex}
				h.commits[id] = append(h.commits[id], offsetStep{exchange: x, end: row.CommittedOffset})
			}
		}
	}
}

func announcesRebalance(message protocol.Message) bool {
	switch m := message.(type) {
	case *protocol.HeartbeatResponse:
		return m.ErrorCode == protocol.ErrRebalanceInProgress
	case *protocol.SyncGroupResponse: // a cooperative member revokes its partitions afterward
		return true
	case *protocol.ConsumerGroupHeartbeatResponse:
		return m.Assignment != nil
	}
	return false
}

func (c *Cluster) recordPositions(p *processHistory, request *protocol.FetchRequest) {
	if p.positions == nil {
		p.positions = make(map[partitionID]int64)
	}
	for _, topic := range request.Topics {
		name := cmp.Or(topic.Topic, c.topicName(topic.TopicId))
		for _, row := range topic.Partitions {
			p.positions[partitionID{name, row.Partition}] = row.FetchOffset
		}
	}
}

func (c *Cluster) recordFetch(x *exchange, response *protocol.FetchResponse) {
	for _, topic := range response.Responses {
		for _, row := range topic.Partitions {
			rest := row.Records.Bytes
			if len(rest) == 0 {
				continue
			}
			h, err := record.ParseHeader(rest)
			step := offsetStep{exchange: x, first: int64(h.BaseOffset)}
			for ; err == nil; h, err = record.ParseHeader(rest) {
				step.end, rest = int64(h.EndOffset()), rest[h.Length:]
			}
			x.process.activity.recordInput(x.at)
			id := partitionID{cmp.Or(topic.Topic, c.topicName(topic.TopicId)), row.PartitionIndex}
			c.history.fetches[id] = append(c.history.fetches[id], step)
		}
	}
}
