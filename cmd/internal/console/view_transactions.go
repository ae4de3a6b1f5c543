package console

import (
	"cmp"
	"net/url"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

// openTransactions is a sample of the transactions that block read_committed consumers.
type openTransactions struct {
	Transactions []transactionView `json:"transactions"` // oldest first

	warnings warnings
	refresh  time.Duration
}

type transactionView struct {
	ID          string             `json:"id"`
	State       string             `json:"state"`
	Producer    int64              `json:"producer,string"`
	Epoch       int16              `json:"epoch"`
	Coordinator int32              `json:"coordinator"`
	Started     int64              `json:"started"`
	TimeoutMs   int32              `json:"timeout_ms"`
	Partitions  map[string][]int32 `json:"partitions"`
	Holds       []heldOffset       `json:"holds"`
}

// heldOffset is a last stable offset, which is the first offset of its oldest open transaction.
type heldOffset struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
}

var openStates = []string{"Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"}

// transactionsPace is the number of transactions that are described per interval.
const transactionsPace = 200

// partitionsPerTransaction is how many partitions cost as much to describe as a transaction.
const partitionsPerTransaction = 5

func (c *console) transactionsView(*topology, url.Values) (view, error) {
	s := c.transactions.get()
	return view{s, s.warnings, s.refresh}, nil
}

func (c *console) loadTransactions(*openTransactions) (*openTransactions, time.Duration) {
	t := c.topology.get()
	s := &openTransactions{}
	s.warnings.checkCoordinators(t, client.TransactionsTopic)
	ids := make(map[int32][]string)
	gather(c, t, &s.warnings, func(*broker) kmsg.Request {
		request := kmsg.NewPtrListTransactionsRequest()
		request.StateFilters = openStates
		return request
	}, func(b *broker, response *kmsg.ListTransactionsResponse) {
		s.warnings.check("transactions", response.ErrorCode)
		for _, x := range response.TransactionStates {
			ids[b.ID] = append(ids[b.ID], x.TransactionalID)
		}
	})
	gather(c, t, &s.warnings, func(b *broker) kmsg.Request {
		if ids[b.ID] == nil {
			return nil
		}
		return &kmsg.DescribeTransactionsRequest{TransactionalIDs: ids[b.ID]}
	}, func(b *broker, response *kmsg.DescribeTransactionsResponse) {
		for _, x := range response.TransactionStates {
			isExpired := x.ErrorCode == kerr.TransactionalIDNotFound.Code
			if isExpired || !s.warnings.check("transactions", x.ErrorCode) || !slices.Contains(openStates, x.State) {
				continue
			}
			partitions := make(map[string][]int32)
			for _, topic := range x.Topics {
				partitions[topic.Topic] = slices.Sorted(slices.Values(topic.Partitions))
			}
			s.Transactions = append(s.Transactions, transactionView{
				x.TransactionalID, x.State, x.ProducerID, x.ProducerEpoch, b.ID, x.StartTimestamp, x.TimeoutMillis, partitions, nil,
			})
		}
	})
	slices.SortFunc(s.Transactions, func(a, b transactionView) int {
		return cmp.Or(cmp.Compare(a.Started, b.Started), cmp.Compare(a.ID, b.ID))
	})
	partitions := c.findHolds(t, s)
	s.refresh = c.pace(len(s.Transactions)+partitions/partitionsPerTransaction, transactionsPace)
	return s, s.refresh
}

// findHolds fills in the last stable offsets that the transactions hold, and returns the number of
// partitions that it has asked about.
func (c *console) findHolds(t *topology, s *openTransactions) int {
	var ids []partitionID
	byProducer := make(map[int64]*transactionView)
	for i := range s.Transactions {
		x := &s.Transactions[i]
		byProducer[x.Producer] = x
		for topic, partitions := range x.Partitions {
			for _, index := range partitions {
				ids = append(ids, partitionID{topic, index})
			}
		}
	}
	slices.SortFunc(ids, partitionID.compare)
	ids = slices.Compact(ids)
	open := c.listOpen(t, ids, &s.warnings)
	for _, id := range ids {
		if len(open[id]) == 0 {
			continue
		}
		if x := byProducer[open[id][0].Producer]; x != nil {
			x.Holds = append(x.Holds, heldOffset{id.topic, id.index, open[id][0].Offset})
		}
	}
	return len(ids)
}
