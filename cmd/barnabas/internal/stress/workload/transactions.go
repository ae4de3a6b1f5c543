package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"barnabas/linearizability"
)

const (
	transactorsPerTopic   = 4
	recordsPerTransaction = 3
	takeoverOdds          = 20 // one transaction in this many is fenced before its end
	maxOpenTime           = 5 * time.Second
)

// transactor runs the transactions of one transactional ID.
type transactor struct {
	*Recorder
	id       string
	topic    []*partition
	activity *activity

	// The lock guards these.
	earlyEnds      int64 // transactions that began before the last fault ended, and were completed
	hasFinalCommit bool  // a later transaction has committed
}

func (r *Recorder) transactionalID(workload string, n int) string {
	return fmt.Sprintf("%s-%d", r.name(workload), n)
}

func (r *Recorder) startTransactions(ctx context.Context) {
	start := func(topic []*partition, percent int) {
		for n := range transactorsPerTopic {
			interval := recordsPerTransaction * r.interval(percent, transactorsPerTopic)
			t := &transactor{
				Recorder: r, id: r.transactionalID(topic[0].workload, n), topic: topic,
				activity: r.addActivity(Transactions, interval),
			}
			r.addGoal(t.activity, t.checkGoal)
			r.load.Go(func() { t.run(ctx) })
		}
	}
	if r.runs(Transactions) {
		start(r.transacted, transactionsPercent)
		if r.runs(Compaction) {
			start(r.compacted, compactedTransactionsPercent)
		}
	}
}

func (t *transactor) checkGoal() (int64, string) {
	if t.hasFinalCommit {
		return t.earlyEnds, ""
	}
	return t.earlyEnds, fmt.Sprintf("the transactional ID %s has committed no new transaction", t.id)
}

// owesCommit reports whether Finish is waiting for a commit of this transactional ID.
func (t *transactor) owesCommit() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.finishing.Err() != nil && !t.hasFinalCommit
}

// run replaces the producer after an error, even once the load has ended: initializing the new
// producer ends the transaction that the old one left open.
func (t *transactor) run(ctx context.Context) {
	for Sleep(ctx, retryBackoff) {
		err := t.withProducer(ctx, func(client *kgo.Client, producer uint32) (err error) {
			for err == nil && t.pause(max(time.Millisecond, t.activity.interval-maxOpenTime)) {
				err = t.transact(ctx, client, producer)
			}
			return err
		})
		if err == nil {
			return
		}
		t.noteError(t.activity, err)
	}
}

// withProducer initializes a producer, which fences the earlier ones, and calls use.
func (t *transactor) withProducer(ctx context.Context, use func(client *kgo.Client, producer uint32) error) error {
	options := []kgo.Opt{kgo.TransactionalID(t.id)}
	if t.LegacyTransactions {
		options = append(options, kgo.MaxVersions(kversion.V3_7_0()))
	}
	return t.withClient(ctx, func(client *kgo.Client) error {
		if _, _, err := client.ProducerID(ctx); err != nil {
			return err
		}
		var producer uint32
		t.update(func(h *linearizability.History, now int64) {
			producer = uint32(len(h.Transactions.Producers))
			h.Transactions.Producers = append(h.Transactions.Producers, linearizability.TransactionalProducer{ID: t.id, Ready: now})
		})
		return use(client, producer)
	}, options...)
}

// transact runs one transaction, and commits or aborts it with equal probability, unless
// Finish needs a commit.
func (t *transactor) transact(ctx context.Context, client *kgo.Client, producer uint32) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	number, records := t.begin(producer)
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	t.pause(min(t.activity.interval, maxOpenTime)) // a fault should find the transaction open
	if t.owesCommit() {
		return t.end(ctx, client, number, records, true)
	}
	if rand.N(takeoverOdds) != 0 {
		return t.end(ctx, client, number, records, rand.N(2) == 0)
	}
	return t.withProducer(ctx, func(*kgo.Client, uint32) error {
		t.update(func(_ *linearizability.History, now int64) {
			t.recording.Counts.Takeovers++
			t.noteSuccess(t.activity, now)
		})
		return t.end(ctx, client, number, records, true) // the checker reports a success
	})
}

func (t *transactor) begin(producer uint32) (number uint32, records []*kgo.Record) {
	t.update(func(h *linearizability.History, now int64) {
		number = uint32(len(h.Transactions.Transactions))
		added := linearizability.Transaction{Producer: producer, Begins: now, Ends: linearizability.Never, Outcome: linearizability.Unknown}
		for i := range uint32(recordsPerTransaction) {
			p := choose(t.topic)
			records = append(records, p.newRecord(recordID{number, i}))
			added.Writes = append(added.Writes, linearizability.TransactionalWrite{Partition: p.name, Offset: -1})
		}
		h.Transactions.Transactions = append(h.Transactions.Transactions, added)
	})
	return number, records
}

func (t *transactor) end(ctx context.Context, client *kgo.Client, number uint32, records []*kgo.Record, commit bool) error {
	t.update(func(h *linearizability.History, now int64) {
		ended := &h.Transactions.Transactions[number]
		ended.Commits, ended.Ends = commit, now
		if commit && h.Shares != nil {
			h.Shares.Events = append(h.Shares.Events, shareEvent{Kind: linearizability.ShareCommit, Time: now, Transaction: int64(number)})
		}
	})
	err := client.EndTransaction(ctx, kgo.TransactionEndTry(commit))
	t.update(func(h *linearizability.History, now int64) {
		ended := &h.Transactions.Transactions[number]
		t.recording.Counts.Acknowledged += len(records)
		// A write with an offset must stay in the log, but compaction removes aborted records.
		if isCommitted := commit && err == nil; isCommitted || t.topic[0].workload != Compaction {
			for i, record := range records {
				ended.Writes[i].Offset = record.Offset
			}
		}
		if err != nil {
			return
		}
		ended.Outcome = linearizability.OK
		t.noteSuccess(t.activity, now)
		if !t.isFinal(ended.Begins) {
			t.earlyEnds++
		} else if commit {
			t.hasFinalCommit = true
		}
		if commit {
			t.recording.Counts.Commits++
		} else {
			t.recording.Counts.Aborts++
		}
		t.progressed[Transactions] = min(t.recording.Counts.Commits, t.recording.Counts.Aborts) > 0
	})
	return err
}
