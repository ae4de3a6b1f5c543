package chaos

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
)

// firstAbortedNumber exceeds the numbers of all generated inputs, and fits into 32 bits.
const firstAbortedNumber = 1_000_000_000

// runAborts writes records in transactions that it aborts, at least once and until the faults are
// done. It leaves no transaction open.
func (f *feeder) runAborts(ctx, faults context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(faults, func() {
		sleep(ctx, max(f.timeout, client.RetryTimeout))
		cancel()
	})
	for ctx.Err() == nil {
		producer, err := f.newProducer(kgo.TransactionalID("barnabas-chaos-input"))
		if err != nil {
			return err
		}
		_, _, err = producer.ProducerID(ctx) // aborts the transaction of a failed predecessor
		for err == nil && (faults.Err() == nil || len(f.aborted) == 0) {
			if err = f.abortRecord(ctx, producer); err == nil {
				sleep(faults, abortInterval)
			}
		}
		if producer.Close(); err == nil {
			return nil
		}
		sleep(ctx, clientBackoff)
	}
	return fmt.Errorf("cannot abort a transaction in topic %s in time", quoteTopics(f.inputs))
}

func (f *feeder) abortRecord(ctx context.Context, producer *kgo.Client) error {
	r := f.abortedRecord()
	id, _ := f.inputID.id(r)
	f.aborted[shorten(id)] = true
	if err := f.encoders.encode(r); err != nil {
		return err
	}
	if err := producer.BeginTransaction(); err != nil {
		return err
	}
	if err := producer.ProduceSync(ctx, r).FirstErr(); err != nil {
		return err
	}
	return producer.EndTransaction(ctx, kgo.TryAbort)
}

// abortedRecord returns a record with an ID of its own, so that an idempotent sink cannot hide it.
// If a file's record cannot take another ID, the result is a copy.
func (f *feeder) abortedRecord() *kgo.Record {
	last := int(f.sent.Load()) - 1
	if f.source.file == "" {
		return f.source.record(firstAbortedNumber + len(f.aborted))
	}
	renamed := f.source.renamedRecord(last)
	if renamed == nil || f.encoders.encode(new(*renamed)) != nil {
		return f.source.record(last)
	}
	return renamed
}

// renamedRecord returns a record of the file with an unused ID wherever it had its own, or nil. It
// appends digits, which suit both a string and a number.
func (s *inputSource) renamedRecord(index int) *kgo.Record {
	r := s.record(index)
	id, _ := s.id.id(r)
	newID := id + "0999"
	rename := func(text []byte) []byte { return bytes.ReplaceAll(text, []byte(id), []byte(newID)) }
	r.Key, r.Value, r.Headers = rename(r.Key), rename(r.Value), slices.Clone(r.Headers)
	for at := range r.Headers {
		r.Headers[at].Value = rename(r.Headers[at].Value)
	}
	hasNewID := func(r *kgo.Record) bool {
		got, _ := s.id.id(r)
		return got == newID
	}
	if !hasNewID(r) || len(r.Key)+len(r.Value) > maxInputRecordBytes || slices.ContainsFunc(s.records, hasNewID) {
		return nil
	}
	return r
}

// explainAbortedOutputs returns the incident of the outputs whose IDs only aborted records had.
func (r *seedRun) explainAbortedOutputs() []clustertest.Incident {
	count := 0
	for _, v := range r.result.Violations {
		if v.Kind == delivery.Unexpected && r.feeder.aborted[v.ID] {
			count++
		}
	}
	if count == 0 {
		return nil
	}
	fix := "Set isolation.level to read_committed."
	if r.hasWorked && !r.hasHazard(uncommittedReads) {
		fix = "Its isolation.level is read_committed, so check that its client library drops aborted records."
	}
	return []clustertest.Incident{{
		Summary: cli.Pluralize(count, "aborted input") + " had outputs",
		Cause:   "the service processed records of aborted transactions. " + fix,
		Faults:  []fault{{Action: "aborts"}},
	}}
}
