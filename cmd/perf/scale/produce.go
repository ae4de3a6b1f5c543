//go:build linux

package main

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// sender is a client with a buffer for batches.
type sender struct {
	client
	batches []byte
}

// produce sends a round with acks=all, and returns the acknowledged offsets by index.
func (t *topics) produce(s *sender, round int, batch []byte) ([]int64, error) {
	offsets := make([]int64, len(t.leaders))
	return offsets, t.forEachLeader(s.client, t.allIndexes(), func(c *conn, indexes []int) (rest []int, err error) {
		// A request has at most 4 MB, or one batch.
		n := min(len(indexes), max(1, 4_000_000/len(batch)))
		request := &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: 30_000}
		s.batches = s.batches[:0]
		for _, index := range indexes[:n] {
			name, partition := t.partition(index)
			if len(request.Topics) == 0 || request.Topics[len(request.Topics)-1].Topic != name {
				request.Topics = append(request.Topics, kmsg.ProduceRequestTopic{Topic: name})
			}
			s.batches = appendStamped(s.batches, batch, round, index)
			topic := &request.Topics[len(request.Topics)-1]
			topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: partition, Records: s.batches[len(s.batches)-len(batch):]})
		}
		response, err := call[*kmsg.ProduceResponse](c, request, 12)
		if err != nil {
			return indexes, err
		}
		rest = append(rest, indexes[n:]...)
		for _, topic := range response.Topics {
			for _, p := range topic.Partitions {
				index := t.first[topic.Topic] + int(p.Partition)
				if offsets[index] = p.BaseOffset; p.ErrorCode != 0 {
					rest, err = append(rest, index), worse(err, codeError(p.ErrorCode))
				}
			}
		}
		return rest, err
	})
}

// produceRound returns an action that sends one round without idempotence.
func (t *topics) produceRound(round int) func() error {
	return func() (err error) {
		s := &sender{client: t.newClient()}
		defer s.close()
		t.offsets[round], err = t.produce(s, round, newBatch(harness.NoProducer, t.batchBytes))
		return err
	}
}

// produceAll returns an action that sends all rounds without idempotence to a single broker.
func (t *topics) produceAll(connections int) func() error {
	batch := newBatch(harness.NoProducer, t.batchBytes)
	return t.forEachRound(connections, func(s *sender, round int) (err error) {
		t.offsets[round], err = t.produce(s, round, batch)
		return err
	})
}

// forEachRound returns an action that spreads the rounds over concurrent senders. It needs a single
// broker, because a refresh of the metadata is not safe for concurrent use.
func (t *topics) forEachRound(senders int, send func(s *sender, round int) error) func() error {
	return func() error {
		var running sync.WaitGroup
		var next atomic.Int64
		errs := make([]error, senders)
		for i := range senders {
			running.Go(func() {
				s := &sender{client: t.newClient()}
				defer s.close()
				for errs[i] == nil {
					round := int(next.Add(1)) - 1
					if round >= len(t.offsets) {
						return
					}
					errs[i] = send(s, round)
				}
			})
		}
		running.Wait()
		return errors.Join(errs...)
	}
}
