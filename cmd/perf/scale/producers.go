//go:build linux

package main

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

const (
	producerPartitions = 1000
	producerBatchBytes = 344 // 550 MB from 1,600 producers
	steadyBatchBytes   = 500_000
)

// measureProducers has each idempotent producer write one batch to each of 1,000 partitions. A load
// on one more partition then shows what the unchanged producer state adds to the bytes written.
func measureProducers(r *run, producers int) {
	r.createBrokers(1)
	t := r.newTopics("events", producerPartitions, producers, producerBatchBytes)
	steady := r.newTopics("steady", 1, r.steadyBytes/steadyBatchBytes, steadyBatchBytes)
	// A new broker preallocates journal segments in the background, which is not a cost of the load.
	r.step("create", t.create, steady.create, r.awaitIdle)
	if r.err != nil {
		return
	}
	b, pairs := r.brokers[0], float64(producers)*producerPartitions
	empty := b.Memory("RssAnon")
	reportPairs := func(name string) {
		r.reportMemory(name)
		r.report(name+": anonymous bytes per producer and partition", float64(b.Memory("RssAnon")-empty)/pairs)
	}

	batches := make([][]byte, producers)
	r.measureWrites("produce", t, t.forEachRound(32, func(s *sender, round int) error {
		p, err := initProducer(r, s.client[0])
		if err == nil {
			batches[round] = newBatch(p, t.batchBytes)
			t.offsets[round], err = t.produce(s, round, batches[round])
		}
		return err
	}), r.awaitIdle)
	r.report("produce: MB", t.bytes()/1e6)

	reportPairs("produce")

	r.step("kill -9", r.kill)
	r.reportTimes("ready after kill -9", r.step("start", r.start))
	r.step("retry", func() error { return checkDeduplicated(t, batches) })
	reportPairs("after kill -9")

	r.step("after the start", r.awaitIdle)
	r.measureWrites("steady load", steady, steady.produceAll(4), r.awaitIdle)
	r.step("read", t.verify, steady.verify)
}

func initProducer(r *run, c *conn) (p harness.Producer, err error) {
	err = r.retry(50*time.Millisecond, func() error {
		response, err := call[*kmsg.InitProducerIDResponse](c, &kmsg.InitProducerIDRequest{ProducerID: -1, ProducerEpoch: -1}, 4)
		if err != nil {
			return err
		}
		p = harness.Producer{ID: response.ProducerID, Epoch: response.ProducerEpoch}
		return codeError(response.ErrorCode)
	})
	return p, err
}

// checkDeduplicated resends the batches of the first, the middle and the last producer.
func checkDeduplicated(t *topics, batches [][]byte) error {
	s := &sender{client: t.newClient()}
	defer s.close()
	for _, round := range []int{0, len(batches) / 2, len(batches) - 1} {
		offsets, err := t.produce(s, round, batches[round])
		if err != nil {
			return err
		}
		for index, got := range offsets {
			if want := t.offsets[round][index]; got != want {
				return fmt.Errorf("offset of a retried batch in %s: got %d, want %d", t.describe(index), got, want)
			}
		}
	}
	return nil
}
