package workload

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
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
	id          string
	topic       []*partition
	activity    *activity
	endAttempts attemptCounter

	// The lock guards these.
	earlyEnds      int64 // transactions that began before the last fault ended, and were completed
	hasFinalCommit bool  // a later transaction has committed
}

func (r *Recorder) transactionalID(workload string, n int) string {
	return fmt.Sprintf("%s-%d", r.name(workload), n)
}

func (r *Recorder) startTransactions(ctx context.Context) {
	start := func(workload string, topic []*partition, percent, transactors int) {
		for n := range transactors {
			interval := recordsPerTransaction * r.interval(percent, transactors)
			t := &transactor{
				Recorder: r, id: r.transactionalID(topic[0].workload, n), topic: topic,
				activity: r.addActivity(workload, interval), endAttempts: attemptCounter{key: kmsg.EndTxn},
			}
			r.addGoal(t.activity, t.checkGoal)
			r.load.Go(func() { t.run(ctx) })
		}
	}
	if r.runs(Transactions) {
		start(Transactions, r.transacted, transactionsPercent, transactorsPerTopic)
		if r.runs(Compaction) {
			start(Transactions, r.compacted, compactedTransactionsPercent, transactorsPerTopic)
		}
	}
	if r.runs(ExactlyOnce) {
		start(ExactlyOnce, r.outputs, outputsPercent, 1)
	}
}

func (t *transactor) consumes() bool { return t.activity.workload == ExactlyOnce }

func (t *transactor) options() []kgo.Opt {
	versions := namedVersions()
	if t.LegacyTransactions {
		versions = kversion.V3_7_0()
		versions.SetMaxKeyVersion(kmsg.OffsetFetch.Int16(), stableOffsetsVersion)
	}
	return []kgo.Opt{kgo.TransactionalID(t.id), t.limitVersions(versions), kgo.WithHooks(&t.endAttempts)}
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
	}, t.options()...)
}

// transact runs one transaction, and commits or aborts it with equal probability, unless
// Finish needs a commit.
func (t *transactor) transact(ctx context.Context, client *kgo.Client, producer uint32) error {
	number, records, err := t.write(ctx, client, producer)
	if err != nil {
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

// write begins a transaction, and returns once its records and offsets are acknowledged.
func (t *transactor) write(ctx context.Context, client *kgo.Client, producer uint32) (number uint32, records []*kgo.Record, err error) {
	var inputs inputBatch
	if t.consumes() {
		inputs, err = t.readInputs(ctx, client)
	}
	if err == nil {
		err = client.BeginTransaction()
	}
	if err != nil {
		return 0, nil, err
	}
	number, records = t.begin(producer, inputs.ids)
	err = client.ProduceSync(ctx, records...).FirstErr()
	if err == nil && t.consumes() {
		err = t.commitInputs(ctx, client, inputs)
	}
	return number, records, err
}

// begin adds a transaction to the history. If there are inputs, it has one record for each.
func (t *transactor) begin(producer uint32, inputs []recordID) (number uint32, records []*kgo.Record) {
	t.update(func(h *linearizability.History, now int64) {
		number = uint32(len(h.Transactions.Transactions))
		added := linearizability.Transaction{Producer: producer, Begins: now, Ends: linearizability.Never, Outcome: linearizability.Unknown}
		for i := range uint32(cmp.Or(len(inputs), recordsPerTransaction)) {
			p := choose(t.topic)
			records = append(records, p.newRecord(recordID{number, i}))
			added.Writes = append(added.Writes, linearizability.TransactionalWrite{Partition: p.name, Offset: -1})
		}
		for i, id := range inputs {
			added.Writes[i].Input = linearizability.TransactionalValue{Transaction: id.owner, Write: id.number}
			added.Writes[i].HasInput = true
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
	attemptsBefore := t.endAttempts.Load()
	err := client.EndTransaction(ctx, kgo.TransactionEndTry(commit))
	attempts := t.endAttempts.Load() - attemptsBefore
	t.update(func(h *linearizability.History, now int64) {
		ended := &h.Transactions.Transactions[number]
		t.recording.Counts.Acknowledged += len(records)
		// A write with an offset must stay in the log, but compaction removes aborted records.
		if isCommitted := commit && err == nil; isCommitted || t.topic[0].workload != Compaction {
			for i, record := range records {
				ended.Writes[i].Offset = record.Offset
			}
		}
		if attempts > 1 {
			t.recording.Counts.RetriedEnds++
		}
		if err == nil {
			ended.Outcome = linearizability.OK
			t.noteEnd(ended, now)
		} else if commit && attempts == 1 && isAnyOf(err, commitRejections) {
			ended.Outcome = linearizability.Failed
		}
	})
	return err
}

// noteEnd counts a transaction whose end was confirmed. It requires the lock.
func (t *transactor) noteEnd(ended *linearizability.Transaction, now int64) {
	counts := &t.recording.Counts
	t.noteSuccess(t.activity, now)
	if ended.Commits {
		counts.Commits++
	} else {
		counts.Aborts++
	}
	if ended.Commits && ended.Writes[0].HasInput {
		counts.ProcessedInputs += len(ended.Writes)
		t.progressed[ExactlyOnce] = true
	}
	t.progressed[Transactions] = min(counts.Commits, counts.Aborts) > 0
	if !t.isFinal(ended.Begins) {
		t.earlyEnds++
	} else if ended.Commits && (!t.consumes() || t.progressed[ExactlyOnce]) {
		t.hasFinalCommit = true
	}
}
