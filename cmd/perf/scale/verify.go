//go:build linux

package main

import (
	"errors"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// verifier reads partitions from the start, with the fetch sizes of Kafka's Java consumer.
type verifier struct {
	*topics
	positions []int64 // the next offset to fetch, by index
	found     []int   // acknowledged batches that were read, by index
}

// verify checks that every acknowledged batch is at its offset. A retry without idempotence may
// have left further copies.
func (t *topics) verify() error { return t.verifyWith(1) }

// verifyWith divides the partitions among concurrent consumers. More than one needs a single
// broker, as forEachRound does.
func (t *topics) verifyWith(consumers int) error {
	v := &verifier{topics: t, positions: make([]int64, len(t.leaders)), found: make([]int, len(t.leaders))}
	assigned, errs := make([][]int, consumers), make([]error, consumers)
	for _, index := range t.allIndexes() {
		assigned[index%consumers] = append(assigned[index%consumers], index)
	}
	var running sync.WaitGroup
	for i := range consumers {
		running.Go(func() {
			c := t.newClient()
			defer c.close()
			errs[i] = t.forEachLeader(c, assigned[i], v.fetch)
		})
	}
	running.Wait()
	return errors.Join(errs...)
}

// fetchRequest returns a request for the partitions. positions has the next offsets, by index.
func (t *topics) fetchRequest(indexes []int, positions []int64) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	request.ReplicaID, request.MaxBytes, request.MinBytes, request.MaxWaitMillis, request.SessionEpoch = -1, 50<<20, 1, 500, -1
	for _, index := range indexes {
		name, partition := t.partition(index)
		if len(request.Topics) == 0 || request.Topics[len(request.Topics)-1].Topic != name {
			request.Topics = append(request.Topics, kmsg.FetchRequestTopic{Topic: name})
		}
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, positions[index], 1<<20
		topic := &request.Topics[len(request.Topics)-1]
		topic.Partitions = append(topic.Partitions, p)
	}
	return request
}

// fetch returns the unfinished partitions. Those that got records go last, as in Kafka's consumer.
func (v *verifier) fetch(c *conn, indexes []int) (rest []int, err error) {
	response, err := call[*kmsg.FetchResponse](c, v.fetchRequest(indexes, v.positions), 12)
	if err == nil {
		err = codeError(response.ErrorCode)
	}
	if err != nil {
		return indexes, err
	}
	served := map[int]bool{}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			index := v.first[topic.Topic] + int(p.Partition)
			before := v.positions[index]
			if partitionErr := v.read(index, &p); partitionErr != nil {
				err = worse(err, fmt.Errorf("%s at offset %d: %w", v.describe(index), v.positions[index], partitionErr))
			}
			served[index] = v.positions[index] > before
		}
	}
	var last []int
	for _, index := range indexes {
		if !served[index] {
			rest = append(rest, index)
		} else if v.found[index] < len(v.offsets) {
			last = append(last, index)
		}
	}
	if err == nil && len(rest) == len(indexes) {
		err = fmt.Errorf("%s returns no records", v.describe(indexes[0]))
	}
	return append(rest, last...), err
}

func (v *verifier) read(index int, p *kmsg.FetchResponseTopicPartition) error {
	if p.ErrorCode != 0 {
		return codeError(p.ErrorCode)
	}
	for batch, rest := cutBatch(p.RecordBatches); batch != nil; batch, rest = cutBatch(rest) {
		offset, round, stamped, err := readStamp(batch)
		if err != nil {
			return permanent{err}
		}
		if offset != v.positions[index] || stamped != index || round >= len(v.offsets) {
			return permanent{fmt.Errorf("got offset %d with round %d of partition index %d", offset, round, stamped)}
		}
		if v.positions[index]++; v.offsets[round][index] == offset {
			v.found[index]++
		}
	}
	if v.found[index] == len(v.offsets) || v.positions[index] < p.HighWatermark {
		return nil
	}
	err := fmt.Errorf("acknowledged batches: got %d, want %d", v.found[index], len(v.offsets))
	if len(v.brokers) == 1 {
		return permanent{err}
	}
	return err // the high watermark of a new leader may lag
}
