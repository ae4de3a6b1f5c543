package transaction

import (
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// transactionView is the state of one transactional ID.
type transactionView struct {
	Transaction    string          `json:"transaction"`
	State          string          `json:"state"`
	Producer       int64           `json:"producer"`
	Epoch          int16           `json:"epoch"`
	Coordinator    int32           `json:"coordinator"`
	TimeoutMs      int32           `json:"timeout_ms"`
	StartTimestamp int64           `json:"started,omitempty"` // Unix milliseconds; 0 if no transaction is open
	Partitions     []partitionView `json:"partitions,omitempty"`
}

type partitionView struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	FirstOffset int64  `json:"first"` // -1 if the transaction has no records here or has ended here
}

// openTransaction is a producer's open transaction in one partition.
type openTransaction struct {
	Topic         string `json:"topic"`
	Partition     int32  `json:"partition"`
	Producer      int64  `json:"producer"`
	Epoch         int16  `json:"epoch"`
	FirstOffset   int64  `json:"first"`
	LastTimestamp int64  `json:"last_timestamp"`
	Transaction   string `json:"transaction,omitempty"` // transactional ID; "" for a hanging transaction

	coordinatorEpoch int32
	isUndecided      bool // an unavailable coordinator may know it
}

func newTransactionView(t kadm.DescribedTransaction) *transactionView {
	view := &transactionView{
		Transaction: t.TxnID, State: t.State, Producer: t.ProducerID, Epoch: t.ProducerEpoch, Coordinator: t.Coordinator, TimeoutMs: t.TimeoutMillis,
	}
	if isOpen(t.State) {
		view.StartTimestamp = t.StartTimestamp
	}
	return view
}

// isOpen reports whether a transaction in this state blocks read_committed consumers.
func isOpen(state string) bool { return state == "Ongoing" || strings.HasPrefix(state, "Prepare") }

// formatList returns one line per transactional ID.
func formatList(all []kadm.DescribedTransaction, now time.Time, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "TRANSACTION\tSTATE\tOPEN\tPRODUCER\tCOORDINATOR")
	}
	for _, t := range all {
		view := newTransactionView(t)
		if asJSON {
			cli.WriteJSON(&b, view)
			continue
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%d\n", cli.SafeName(view.Transaction), view.State, view.age(now), view.Producer, view.Coordinator)
	}
	_ = table.Flush()
	return b.String()
}

// age returns how long the transaction has been open, or "-".
func (v *transactionView) age(now time.Time) string {
	if v.StartTimestamp <= 0 {
		return "-"
	}
	return max(now.Sub(time.UnixMilli(v.StartTimestamp)), 0).Truncate(time.Second).String()
}

// describeTransaction returns the state of a transactional ID, with its transaction's first offset
// in each partition.
func describeTransaction(s *client.Session, id string) (*transactionView, error) {
	described, err := s.Admin.DescribeTransactions(s.Ctx, id)
	if err != nil {
		return nil, err
	}
	t := described[id]
	if t.Err != nil {
		return nil, t.Err
	}
	view := newTransactionView(t)
	if len(t.Topics) == 0 {
		return view, nil
	}
	producers, err := s.Admin.DescribeProducers(s.Ctx, t.Topics)
	if err != nil {
		return nil, err
	}
	for _, topic := range t.Topics.Sorted() {
		for _, n := range topic.Partitions {
			row := partitionView{topic.Topic, n, -1}
			if known, is := producers[topic.Topic].Partitions[n].ActiveProducers[t.ProducerID]; is {
				row.FirstOffset = known.CurrentTxnStartOffset
			}
			view.Partitions = append(view.Partitions, row)
		}
	}
	return view, nil
}

// findOpenTransactions returns the open transactions in the partitions, or in all partitions if
// none are given. failed has an error for the partitions that could not be described, and for
// each transaction that only an unavailable coordinator may know.
func findOpenTransactions(s *client.Session, partitions kadm.TopicsSet) (open []openTransaction, failed []error, err error) {
	if len(partitions) == 0 {
		topics, err := s.Admin.ListTopicsWithInternal(s.Ctx)
		if err != nil {
			return nil, nil, err
		}
		partitions = topics.TopicsSet()
	}
	if len(partitions) == 0 {
		return nil, nil, nil
	}
	described, err := s.Admin.DescribeProducers(s.Ctx, partitions)
	if client.IsIncomplete(err) && len(described) > 0 {
		failed = append(failed, client.IncompleteList(err))
	} else if err != nil {
		return nil, nil, err
	}
	all, unavailable := describeAll(s)
	if unavailable != nil && !client.IsIncomplete(unavailable) {
		return nil, nil, unavailable
	}
	for _, p := range described.SortedPartitions() {
		for _, x := range p.ActiveProducers.Sorted() {
			if x.CurrentTxnStartOffset < 0 {
				continue
			}
			row := openTransaction{
				Topic: p.Topic, Partition: p.Partition, Producer: x.ProducerID, Epoch: x.ProducerEpoch, FirstOffset: x.CurrentTxnStartOffset,
				LastTimestamp: x.LastTimestamp, coordinatorEpoch: x.CoordinatorEpoch,
			}
			for _, t := range all {
				if t.ProducerID == x.ProducerID && isOpen(t.State) && t.Topics.Lookup(p.Topic, p.Partition) {
					row.Transaction = t.TxnID
				}
			}
			if row.Transaction == "" && unavailable != nil {
				row.isUndecided = true
				failed = append(failed, fmt.Errorf("cannot tell whether the transaction of producer %d in %s:%d is hanging: %w",
					row.Producer, p.Topic, p.Partition, unavailable))
			}
			open = append(open, row)
		}
	}
	return open, failed, nil
}

// write writes a transactional id and its partitions.
func (v *transactionView) write(b *strings.Builder, asJSON bool) {
	if asJSON {
		cli.WriteJSON(b, v)
		return
	}
	fmt.Fprintf(b, "%s  %s, open %s, producer %d, epoch %d, timeout %v, coordinator %d\n", cli.SafeName(v.Transaction), v.State, v.age(time.Now()),
		v.Producer, v.Epoch, time.Duration(v.TimeoutMs)*time.Millisecond, v.Coordinator)
	if len(v.Partitions) > 0 {
		table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "  TOPIC\tPARTITION\tFIRST")
		for _, p := range v.Partitions {
			fmt.Fprintf(table, "  %s\t%d\t%s\n", p.Topic, p.Partition, cli.NumberOr(p.FirstOffset, "-"))
		}
		_ = table.Flush()
	}
	fmt.Fprintln(b)
}

// writeOpenTransactions writes one line per transaction and partition.
func writeOpenTransactions(b *strings.Builder, all []openTransaction, asJSON bool) {
	if asJSON {
		for _, o := range all {
			cli.WriteJSON(b, o)
		}
		return
	}
	table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "TOPIC\tPARTITION\tFIRST\tPRODUCER\tEPOCH\tTRANSACTION")
	for _, o := range all {
		whose := "none: barnabas transaction abort ends it"
		if o.Transaction != "" {
			whose = cli.SafeName(o.Transaction)
		} else if o.isUndecided {
			whose = "unknown"
		}
		fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%d\t%s\n", o.Topic, o.Partition, o.FirstOffset, o.Producer, o.Epoch, whose)
	}
	_ = table.Flush()
}

// parseTopicPartition parses TOPIC:PARTITION.
func parseTopicPartition(word string) (topic string, partition int32, is bool) {
	at := strings.LastIndexByte(word, ':')
	if at <= 0 {
		return "", 0, false
	}
	n, err := cli.ParseID(word[at+1:])
	return word[:at], n, err == nil
}
