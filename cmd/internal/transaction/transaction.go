package transaction

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const listHelp = `Lists every transactional ID that has not expired. OPEN is the age of its open transaction.

Exit codes: 0 success, 1 failure, 2 usage error.
`

const describeHelp = `An argument that ends in :NUMBER is a partition, and any other is a transactional ID. Without
arguments, shows all partitions that have an open transaction.

  barnabas transaction describe checkout       show this producer's open transaction
  barnabas transaction describe orders:0       show what blocks read_committed consumers here

FIRST is the transaction's first offset in the partition. read_committed consumers cannot read past
the lowest one, the last stable offset.

Exit codes: 0 success, 1 failure or an ID or partition does not exist, 2 usage error.
`

const abortHelp = `Aborts the open transaction of each TRANSACTION (a transactional ID) and fences its producer, which
must initialize again before it can write.

--partition and --producer abort a hanging transaction: one that is open in a partition but unknown
to every coordinator. If a coordinator knows it, the command fails and names its ID; abort it by
that ID, or let it time out. The command also fails while a coordinator is unavailable.

  barnabas transaction abort checkout
  barnabas transaction abort --partition orders:0 --producer 1001

The command asks for confirmation; without a terminal it needs --yes.

Exit codes: 0 success, 1 at least one abort failed (see stderr), 2 usage error.
`

func prepareList(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas transaction list"
	return client.PrepareWithSession(p, path, flags, func(s *client.Session, f *client.ClusterFlags) int {
		all, err := describeAll(s)
		if err != nil && !client.IsIncomplete(err) {
			return p.Fail(path, client.BrokerError(err, ""))
		}
		code := p.Print(formatList(all, time.Now(), f.JSON()))
		if err != nil {
			return p.Fail(path, client.IncompleteList(err))
		}
		return code
	})
}

// describeAll describes every transactional ID. If the error is an *IncompleteError, it returns the others.
func describeAll(s *client.Session) ([]kadm.DescribedTransaction, error) {
	listed, errList := s.Admin.ListTransactions(s.Ctx)
	described, err := s.Admin.DescribeTransactions(s.Ctx, listed.TransactionalIDs()...)
	// An ID may have expired since it was listed.
	all := slices.DeleteFunc(described.Sorted(), func(t kadm.DescribedTransaction) bool { return t.Err != nil })
	return all, cmp.Or(err, errList)
}

func prepareDescribe(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas transaction describe"
	return client.PrepareWithSession(p, path, flags, func(s *client.Session, f *client.ClusterFlags) int {
		code := cli.ExitOK
		var b strings.Builder
		partitions := make(kadm.TopicsSet)
		for _, word := range flags.Args() {
			if topic, partition, is := parseTopicPartition(word); is {
				partitions.Add(topic, partition)
				continue
			}
			view, err := describeTransaction(s, word)
			if err != nil {
				code = p.Fail(path, fmt.Errorf("transaction %s: %w", word, client.BrokerError(err, "")))
				continue
			}
			view.write(&b, f.JSON())
		}
		if len(partitions) > 0 || flags.NArg() == 0 {
			open, failed, err := findOpenTransactions(s, partitions)
			if err != nil {
				return p.Fail(path, client.BrokerError(err, ""))
			}
			for _, err := range failed {
				code = p.Fail(path, err)
			}
			writeOpenTransactions(&b, open, f.JSON())
		}
		return max(code, p.Print(b.String()))
	})
}

func prepareAbort(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas transaction abort"
	var f client.ClusterFlags
	f.Register(p, flags)
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	partition := flags.String("partition", "", "`TOPIC:NUMBER` of the partition with a hanging transaction")
	producer := flags.Int64("producer", -1, "its producer `ID`, from barnabas transaction describe")
	return func() int {
		topic, number, isPartition := parseTopicPartition(*partition)
		err := f.Load()
		switch {
		case *partition == "" && *producer < 0:
			if flags.NArg() == 0 || slices.Contains(flags.Args(), "") {
				err = errors.Join(err, cli.Usagef("specify a transactional ID, or --partition and --producer"))
			}
		case !isPartition || *producer < 0 || flags.NArg() > 0:
			err = errors.Join(err, cli.Usagef("specify either transactional IDs, or --partition TOPIC:NUMBER and --producer ID"))
		}
		if err != nil {
			return p.FailUsage(path, err)
		}
		what := cli.SafeNames(flags.Args())
		if isPartition {
			what = fmt.Sprintf("the transaction of producer %d in %s:%d", *producer, topic, number)
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(path, err)
		}
		defer s.Close()
		if err := s.Confirm(*yes, "abort "+what+"?"); err != nil {
			return p.FailUsage(path, err)
		}
		report := func(r change.Resource) int {
			return p.Print(change.Format(false, f.JSON(), change.Of(change.Abort, r)))
		}
		if isPartition {
			if err := abortHanging(s, topic, number, *producer); err != nil {
				return p.Fail(path, fmt.Errorf("partition %s: %w", *partition, client.BrokerError(err, "")))
			}
			fields := map[string]any{"topic": topic, "partition": number, "producer": *producer}
			return report(change.Resource{Kind: "transaction", Fields: fields, Label: what})
		}
		code := cli.ExitOK
		for _, id := range flags.Args() {
			if err := abortByID(s, id); err != nil {
				code = p.Fail(path, fmt.Errorf("transaction %s: %w", id, client.BrokerError(err, "")))
				continue
			}
			code = max(code, report(change.Resource{Kind: "transaction", Name: id, Label: "any open transaction of " + cli.SafeName(id)}))
		}
		return code
	}
}

// abortByID fences the producer with InitProducerId, which makes the coordinator abort its open
// transaction.
func abortByID(s *client.Session, id string) error {
	described, err := s.Admin.DescribeTransactions(s.Ctx, id)
	if err = cmp.Or(err, described[id].Err); err != nil {
		return err // InitProducerId would create an unknown ID
	}
	deadline := time.Now().Add(client.RetryTimeout)
	for backoff := 2 * time.Millisecond; ; backoff = min(2*backoff, 50*time.Millisecond) {
		request := kmsg.NewPtrInitProducerIDRequest()
		request.TransactionalID, request.TransactionTimeoutMillis = &id, 1
		response, err := request.RequestWith(s.Ctx, s.Client)
		if err == nil {
			err = kerr.ErrorForCode(response.ErrorCode)
		}
		// retry while the abort is in progress
		if !errors.Is(err, kerr.ConcurrentTransactions) || time.Now().After(deadline) {
			return err
		}
		time.Sleep(backoff)
	}
}

// abortHanging writes an abort marker for a producer's transaction in one partition, provided that
// no coordinator knows the transaction.
func abortHanging(s *client.Session, topic string, partition int32, producer int64) error {
	in := make(kadm.TopicsSet)
	in.Add(topic, partition)
	open, failed, err := findOpenTransactions(s, in)
	if err = errors.Join(append(failed, err)...); err != nil {
		return err
	}
	i := slices.IndexFunc(open, func(o openTransaction) bool { return o.Producer == producer })
	if i < 0 {
		return fmt.Errorf("producer %d has no open transaction in this partition", producer)
	}
	if open[i].Transaction != "" {
		return fmt.Errorf("the transaction is not hanging; use barnabas transaction abort %s", cli.SafeName(open[i].Transaction))
	}
	responses, err := s.Admin.WriteTxnMarkers(s.Ctx, kadm.TxnMarkers{
		ProducerID: producer, ProducerEpoch: open[i].Epoch, CoordinatorEpoch: open[i].coordinatorEpoch, Topics: in,
	})
	if err != nil {
		return err
	}
	for _, a := range responses.SortedPartitions() {
		err = errors.Join(err, a.Err)
	}
	return err
}
