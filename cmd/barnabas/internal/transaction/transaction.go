package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const transactionListHelp = `There is a row for each transactional id that a producer has used in the last days. OPEN is how long its transaction has been open.

Exit codes: 0 done, 1 the cluster could not be asked, 2 wrong usage.
`

const transactionDescribeHelp = `A word with a colon and a number at its end is a partition, anything else is a transactional id. Without any, all partitions are looked at in
which a transaction is open.

  barnabas transaction describe checkout       what a producer has open, and where
  barnabas transaction describe orders:0       who holds up the consumers of committed records there

FIRST is the offset where a transaction begins in the partition. Consumers of committed records read no further than the first of these.

Exit codes: 0 done, 1 the cluster could not be asked or something is not there, 2 wrong usage.
`

const transactionAbortHelp = `The producer of a TRANSACTION can't write any more until it begins anew, and the transaction that it has open is aborted.

With --partition, what one producer has open in one partition is aborted, though no coordinator knows of it any more. What a coordinator knows
is refused: it ends by itself, or by the name that the error gives.

  barnabas transaction abort checkout
  barnabas transaction abort --partition orders:0 --producer 1001

On a terminal it asks first. Elsewhere it wants --yes.

Exit codes: 0 all were aborted, 1 at least one was not (stderr says which and why), 2 wrong usage.
`

func prepareTransactionList(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas transaction list"
	return p.onCluster(path, flags, func(s *session, f *clusterFlags) int {
		all, err := s.allTransactions()
		if err != nil {
			return p.failed(path, refusal(err, ""))
		}
		return p.print(showTransactions(all, time.Now(), f.json()))
	})
}

// allTransactions describes every transactional id there is.
func (s *session) allTransactions() ([]kadm.DescribedTransaction, error) {
	listed, err := s.admin.ListTransactions(s.ctx, nil, nil)
	if err != nil || len(listed) == 0 {
		return nil, err
	}
	described, err := s.admin.DescribeTransactions(s.ctx, listed.TransactionalIDs()...)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(described.Sorted(), func(t kadm.DescribedTransaction) bool { return t.Err != nil }), nil // it is gone since
}

func prepareTransactionDescribe(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas transaction describe"
	return p.onCluster(path, flags, func(s *session, f *clusterFlags) int {
		code := exitDone
		var b strings.Builder
		partitions := make(kadm.TopicsSet)
		for _, word := range flags.Args() {
			if topic, partition, is := partitionWord(word); is {
				partitions.Add(topic, partition)
				continue
			}
			view, err := s.describeTransaction(word)
			if err != nil {
				code = p.failed(path, fmt.Errorf("transaction %s: %w", word, refusal(err, "")))
				continue
			}
			view.show(&b, f.json())
		}
		if len(partitions) > 0 || flags.NArg() == 0 {
			open, failed, err := s.openIn(partitions)
			if err != nil {
				return p.failed(path, refusal(err, ""))
			}
			for _, err := range failed {
				code = p.failed(path, err)
			}
			showOpen(&b, open, f.json())
		}
		return max(code, p.print(b.String()))
	})
}

func prepareTransactionAbort(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas transaction abort"
	var f clusterFlags
	f.declareBrokers(p, flags)
	yes := flags.BoolP("yes", "y", false, "do not ask")
	partition := flags.String("partition", "", "the partition in which a producer has something open: `TOPIC:NUMBER`")
	producer := flags.Int64("producer", -1, "its `ID`, as barnabas transaction describe shows it")
	return func() int {
		topic, number, isPartition := partitionWord(*partition)
		err := f.check()
		switch {
		case *partition == "" && *producer < 0:
			if flags.NArg() == 0 || slices.Contains(flags.Args(), "") {
				err = errors.Join(err, usagef("name a transactional id, or a partition and a producer"))
			}
		case !isPartition || *producer < 0 || flags.NArg() > 0:
			err = errors.Join(err, usagef("write either transactional ids, or --partition TOPIC:NUMBER and --producer ID"))
		}
		if err != nil {
			return p.misused(path, err)
		}
		what := strings.Join(flags.Args(), ", ")
		if isPartition {
			what = fmt.Sprintf("what producer %d has open in %s", *producer, *partition)
		}
		if err := p.confirm(*yes, "abort "+what+"?"); err != nil {
			return p.misused(path, err)
		}
		s, err := f.open()
		if err != nil {
			return p.failed(path, err)
		}
		defer s.close()
		if isPartition {
			if err := s.abortIn(topic, number, *producer); err != nil {
				return p.failed(path, fmt.Errorf("partition %s: %w", *partition, refusal(err, "")))
			}
			return exitDone
		}
		code := exitDone
		for _, id := range flags.Args() {
			if err := s.abort(id); err != nil {
				code = p.failed(path, fmt.Errorf("transaction %s: %w", id, refusal(err, "")))
			}
		}
		return code
	}
}

// abort takes the transactional id from its producer, as a producer does that begins anew: the coordinator aborts what is open then.
func (s *session) abort(id string) error {
	if _, err := s.describeTransaction(id); err != nil {
		return err // who begins anew would make an id that is not there
	}
	for deadline := time.Now().Add(clientPatience); ; time.Sleep(50 * time.Millisecond) {
		request := kmsg.NewPtrInitProducerIDRequest()
		request.TransactionalID, request.TransactionTimeoutMillis = &id, 1
		answer, err := request.RequestWith(s.ctx, s.Client)
		if err == nil {
			err = kerr.ErrorForCode(answer.ErrorCode)
		}
		if !errors.Is(err, kerr.ConcurrentTransactions) || time.Now().After(deadline) { // it is being aborted
			return err
		}
	}
}

// abortIn ends a transaction of a producer in one partition, if no coordinator knows of it.
func (s *session) abortIn(topic string, partition int32, producer int64) error {
	in := make(kadm.TopicsSet)
	in.Add(topic, partition)
	open, failed, err := s.openIn(in)
	if err = errors.Join(append(failed, err)...); err != nil {
		return err
	}
	i := slices.IndexFunc(open, func(o openView) bool { return o.Producer == producer })
	if i < 0 {
		return fmt.Errorf("producer %d has no transaction open there", producer)
	}
	if open[i].Transaction != "" {
		return fmt.Errorf("its coordinator knows it: barnabas transaction abort %s", plainWord(open[i].Transaction))
	}
	answers, err := s.admin.WriteTxnMarkers(s.ctx, kadm.TxnMarkers{
		ProducerID: producer, ProducerEpoch: open[i].Epoch, CoordinatorEpoch: open[i].coordinatorEpoch, Topics: in,
	})
	if err != nil {
		return err
	}
	for _, a := range answers.SortedPartitions() {
		err = errors.Join(err, a.Err)
	}
	return err
}
