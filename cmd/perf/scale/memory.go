//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

const (
	loadPartitions = 200
	loadProducers  = 30
	loadConsumers  = 10
	// loadRequestBytes keeps as much in flight as a client with five requests of 1 MB would.
	loadRequestBytes = 5_000_000
)

// saturation is a load that offers a single broker more than it can take.
type saturation struct {
	*topics
	until        time.Time
	acknowledged [loadPartitions]atomic.Int64 // batches, by partition
	isProduced   atomic.Bool
}

// measureMemory saturates a broker that has a memory budget. It fails if the peak resident size
// exceeds the budget, or if a client gets an error instead of backpressure. The resident size includes
// the pages of the binary and of mapped segments, but not the rest of the page cache.
func measureMemory(r *run, mebibytes int) {
	r.createBrokers(1, fmt.Sprint("memory.max.bytes=", mebibytes*mebibyte))
	s := &saturation{topics: r.newTopics("load", loadPartitions, 0, r.batchBytes)}
	var anonymous, mapped int64
	r.step("create", s.create)
	c := r.step("load", func() error {
		done := make(chan error, 1)
		s.until = time.Now().Add(r.phase)
		go func() { done <- s.runClients() }()
		for b := r.brokers[0]; ; {
			anonymous, mapped = max(anonymous, b.Memory("RssAnon")), max(mapped, b.Memory("RssFile"))
			select {
			case err := <-done:
				return err
			case <-time.After(20 * time.Millisecond):
			}
		}
	})
	if r.err != nil {
		return
	}
	var batches int64
	for i := range s.acknowledged {
		batches += s.acknowledged[i].Load()
	}
	peak, gigabytes := float64(r.brokers[0].Memory("VmHWM"))/mebibyte, float64(batches)*float64(r.batchBytes)/1e9
	r.report("peak resident MiB", peak)
	r.report("peak anonymous MiB", float64(anonymous)/mebibyte)
	r.report("peak mapped files MiB", float64(mapped)/mebibyte)
	r.report("GB produced and consumed", gigabytes)
	r.report("CPU s per GB", c.cpu.Seconds()/gigabytes)
	if peak > float64(mebibytes) {
		r.err = fmt.Errorf("peak resident MiB: got %.0f, want at most %d", peak, mebibytes)
	}
}

// runClients returns when the consumers have read every acknowledged batch.
func (s *saturation) runClients() error {
	var producers, consumers sync.WaitGroup
	errs := make([]error, loadProducers+loadConsumers)
	for i := range loadProducers {
		producers.Go(func() { errs[i] = s.runProducer(i * loadPartitions / loadProducers) })
	}
	for i := range loadConsumers {
		const each = loadPartitions / loadConsumers
		consumers.Go(func() { errs[loadProducers+i] = s.runConsumer(s.allIndexes()[i*each:][:each]) })
	}
	producers.Wait()
	s.isProduced.Store(true)
	consumers.Wait()
	return errors.Join(errs...)
}

// runProducer writes to all partitions in turn, starting with next.
func (s *saturation) runProducer(next int) error {
	c, batch := s.newClient(), newBatch(harness.NoProducer, s.batchBytes)
	defer c.close()
	var batches []byte
	for time.Now().Before(s.until) {
		topic := kmsg.ProduceRequestTopic{Topic: s.names[0]}
		batches = batches[:0]
		for range min(loadPartitions, max(1, loadRequestBytes/len(batch))) {
			batches = appendStamped(batches, batch, 0, next)
			topic.Partitions = append(topic.Partitions,
				kmsg.ProduceRequestTopicPartition{Partition: int32(next), Records: batches[len(batches)-len(batch):]})
			next = (next + 1) % loadPartitions
		}
		request := &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: 30_000, Topics: []kmsg.ProduceRequestTopic{topic}}
		response, err := call[*kmsg.ProduceResponse](c[0], request, 12)
		if err != nil {
			return err
		}
		for _, p := range response.Topics[0].Partitions {
			if p.ErrorCode != 0 {
				return fmt.Errorf("producing to %s: %w", s.describe(int(p.Partition)), codeError(p.ErrorCode))
			}
			s.acknowledged[p.Partition].Add(1)
		}
	}
	return nil
}

// runConsumer reads the partitions from the start, and verifies each batch's checksum and offset.
func (s *saturation) runConsumer(indexes []int) error {
	c := s.newClient()
	defer c.close()
	var positions [loadPartitions]int64
	isBehind := func(index int) bool { return positions[index] < s.acknowledged[index].Load() }
	for !s.isProduced.Load() || slices.ContainsFunc(indexes, isBehind) {
		if time.Since(s.until) > s.timeout {
			return errors.New("a consumer has not read all acknowledged batches")
		}
		indexes = append(indexes[1:], indexes[0]) // a full response serves only the first partitions
		response, err := call[*kmsg.FetchResponse](c[0], s.fetchRequest(indexes, positions[:]), 12)
		if err == nil {
			err = codeError(response.ErrorCode)
		}
		if err != nil {
			return err
		}
		for _, topic := range response.Topics {
			for _, p := range topic.Partitions {
				if p.ErrorCode != 0 {
					return fmt.Errorf("fetching %s: %w", s.describe(int(p.Partition)), codeError(p.ErrorCode))
				}
				for batch, rest := cutBatch(p.RecordBatches); batch != nil; batch, rest = cutBatch(rest) {
					offset, _, index, err := readStamp(batch)
					if err != nil || offset != positions[p.Partition] || index != int(p.Partition) {
						return fmt.Errorf("%s: the batch at offset %d is wrong", s.describe(int(p.Partition)), positions[p.Partition])
					}
					positions[index]++
				}
			}
		}
	}
	return nil
}
