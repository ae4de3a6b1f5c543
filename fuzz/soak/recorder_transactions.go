//go:build unix

package main

import (
	"context"
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
	"barnabas/linearizability"
)

// firstTransaction is the producer in the recordID of the first recorded transaction. Each later
// transaction has the next number, and the sequence is the record's index in its transaction.
const firstTransaction = firstBulkProducer

// runTransactions replaces the client after an error. Initializing the new client's producer ID
// ends the transaction that the old client left open.
func (r *recorder) runTransactions(ctx context.Context) error {
	for n := 0; harness.Sleep(ctx, recordedInterval) == nil; {
		client, err := r.newProducer(kgo.TransactionalID(recordedTopic))
		if err != nil {
			return err
		}
		release := context.AfterFunc(ctx, client.Close) // a batch in flight ignores ctx
		if _, _, err = client.ProducerID(ctx); err == nil {
			r.update(func(h *linearizability.History, now int64) {
				producer := linearizability.TransactionalProducer{ID: recordedTopic, Ready: now}
				h.Transactions.Producers = append(h.Transactions.Producers, producer)
			})
		}
		for ; err == nil && r.mayWrite(ctx, n); n++ {
			err = r.transact(ctx, client)
		}
		release()
		if client.Close(); err == nil {
			break
		}
	}
	return context.Cause(ctx)
}

// transact runs one transaction of up to four records, and aborts every fourth.
func (r *recorder) transact(ctx context.Context, client *kgo.Client) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	var number uint32
	var records []*kgo.Record
	r.update(func(h *linearizability.History, now int64) {
		number = uint32(len(h.Transactions.Transactions))
		t := linearizability.Transaction{
			Producer: uint32(len(h.Transactions.Producers) - 1), Begins: now, Ends: linearizability.Never, Outcome: linearizability.Unknown,
		}
		for i := range 1 + rand.Uint32N(4) {
			partition := plainPartitions + rand.Int32N(transactionalPartitions)
			records = append(records, recordedRecord(partition, recordID{firstTransaction + number, i}))
			t.Writes = append(t.Writes, linearizability.TransactionalWrite{Partition: recordedPartition(partition), Offset: -1})
		}
		h.Transactions.Transactions = append(h.Transactions.Transactions, t)
	})
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	commit := number%4 != 0
	r.update(func(h *linearizability.History, now int64) {
		t := &h.Transactions.Transactions[number]
		for i, record := range records {
			t.Writes[i].Offset = record.Offset
		}
		if t.Commits, t.Ends = commit, now; commit {
			h.Shares.Events = append(h.Shares.Events, shareEvent{Kind: linearizability.ShareCommit, Time: now, Transaction: int64(number)})
		}
	})
	if err := client.EndTransaction(ctx, kgo.TransactionEndTry(commit)); err != nil {
		return err
	}
	r.update(func(h *linearizability.History, _ int64) {
		h.Transactions.Transactions[number].Outcome = linearizability.OK
	})
	return nil
}

func (r *recordedReader) recordTransactional(h *linearizability.TransactionHistory, reader uint32, received []observation, now int64) {
	reads := &h.Reads
	switch {
	case r.final && h.Readers[reader].Uncommitted:
		reads = &h.Written
	case r.final:
		reads = &h.Left
	}
	for _, o := range received {
		if o.id.producer != endProducer {
			value := linearizability.TransactionalValue{Transaction: o.id.producer - firstTransaction, Write: o.id.sequence}
			*reads = append(*reads, linearizability.CommittedRead{Reader: reader, Offset: o.offset, Value: value, Return: now})
		}
	}
}
