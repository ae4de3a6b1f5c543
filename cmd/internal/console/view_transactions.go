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
	Producer    int64              `json:"producer"`
	Epoch       int16              `json:"epoch"`
	Coordinator int32              `json:"coordinator"`
	Started     int64              `json:"started"`
	TimeoutMs   int32              `json:"timeout_ms"`
	Partitions  map[string][]int32 `json:"partitions"`
}

var openStates = []string{"Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"}

// transactionsPace is the number of transactions that are described per interval.
const transactionsPace = 200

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
				x.TransactionalID, x.State, x.ProducerID, x.ProducerEpoch, b.ID, x.StartTimestamp, x.TimeoutMillis, partitions,
			})
		}
	})
	slices.SortFunc(s.Transactions, func(a, b transactionView) int {
		return cmp.Or(cmp.Compare(a.Started, b.Started), cmp.Compare(a.ID, b.ID))
	})
	s.refresh = c.pace(len(s.Transactions), transactionsPace)
	return s, s.refresh
}
