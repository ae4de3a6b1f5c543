//go:build linux

package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

const (
	smallBudgetMiB = 256
	// neighborPartitionBytes makes the neighbors' partitions exceed the caches, so that they read
	// from disk.
	neighborPartitionBytes = 4_000_000
	probeInterval          = 10 * time.Millisecond
)

// probe is a request of the client whose latency is measured.
type probe struct {
	name string
	send func(*conn) error
}

// measureNeighbors compares one client's latencies beside each kind of neighbor with those of an idle
// broker (rule T9). It fails if the broker exceeds its memory budget.
func measureNeighbors(r *run, count int) {
	r.createBrokers(1, fmt.Sprint("memory.max.bytes=", smallBudgetMiB*mebibyte), "group.initial.rebalance.delay.ms=0")
	history := r.newTopics("history", count, max(neighborPartitionBytes/r.batchBytes, 1), r.batchBytes)
	live, written := r.newTopics("live", 1, 1, r.batchBytes), r.newTopics("written", 1, 0, r.batchBytes)
	heartbeat := &kmsg.ConsumerGroupHeartbeatRequest{}
	r.step("prepare", history.create, live.create, written.create, history.produceAll(2), live.produceAll(1),
		func() error { return live.join(heartbeat) })
	probes := newProbes(live, written, heartbeat)
	var connections client
	for range probes {
		connections = append(connections, r.newClient()...)
	}
	defer connections.close()
	var idle [][]time.Duration
	r.step("idle", r.awaitIdle, func() (err error) {
		idle, err = r.sample(probes, connections)
		return err
	})
	for i := range idle {
		r.report("idle: "+probes[i].name+" p50 ms", percentile(idle[i], 50))
		r.report("idle: "+probes[i].name+" p99 ms", percentile(idle[i], 99))
	}
	for _, kind := range neighborKinds {
		r.step(kind.name, func() error {
			stop := kind.start(history)
			time.Sleep(3 * r.phase / 2) // by default, until the first frozen readers are disconnected
			busy, err := r.sample(probes, connections)
			for i := range busy {
				name := kind.name + ": " + probes[i].name
				r.report(name+" p50 / idle", percentile(busy[i], 50)/percentile(idle[i], 50))
				r.report(name+" p99 / idle", percentile(busy[i], 99)/percentile(idle[i], 99))
			}
			return errors.Join(err, stop())
		}, r.checkBudget(kind.name))
	}
}

// checkBudget returns an action that reports the broker's peak memory, and fails above smallBudgetMiB.
func (r *run) checkBudget(name string) func() error {
	return func() error {
		peak := r.brokers[0].Memory("VmHWM") / mebibyte
		r.report(name+": peak resident MiB so far", float64(peak))
		if peak > smallBudgetMiB {
			return fmt.Errorf("peak resident MiB: got %d, want at most %d", peak, smallBudgetMiB)
		}
		return nil
	}
}

// join joins a group, and turns the request into that member's heartbeat.
func (t *topics) join(heartbeat *kmsg.ConsumerGroupHeartbeatRequest) error {
	c := t.newClient()
	defer c.close()
	heartbeat.Group, heartbeat.MemberID, heartbeat.RebalanceTimeoutMillis = "probe", "AAAAAAAAAAAAAAAAAAAAAQ", 600_000
	heartbeat.SubscribedTopicNames, heartbeat.Topics = t.names, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	return t.retry(100*time.Millisecond, func() error {
		find := &kmsg.FindCoordinatorRequest{CoordinatorKeys: []string{heartbeat.Group}} // creates the offsets topic
		_, err := call[*kmsg.FindCoordinatorResponse](c[0], find, 4)
		return errors.Join(err, sendHeartbeat(c[0], heartbeat))
	})
}

func sendHeartbeat(c *conn, heartbeat *kmsg.ConsumerGroupHeartbeatRequest) error {
	response, err := call[*kmsg.ConsumerGroupHeartbeatResponse](c, heartbeat, 1)
	if err != nil || response.ErrorCode != 0 {
		return errors.Join(err, codeError(response.ErrorCode))
	}
	heartbeat.MemberEpoch, heartbeat.SubscribedTopicNames, heartbeat.Topics = response.MemberEpoch, nil, nil
	return nil
}

func newProbes(live, written *topics, heartbeat *kmsg.ConsumerGroupHeartbeatRequest) []probe {
	fetch := func(c *conn) error {
		_, err := live.fetchOne(c, 0, 0)
		return err
	}
	batch := appendStamped(nil, newBatch(harness.NoProducer, written.batchBytes), 0, 0)
	return []probe{
		{"fetch", fetch},
		{"first fetch", func(c *conn) error { // of a new connection
			defer c.close()
			return fetch(c)
		}},
		{"heartbeat", func(c *conn) error { return sendHeartbeat(c, heartbeat) }},
		{"metadata", func(c *conn) error {
			request := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &live.names[0]}}}
			_, err := call[*kmsg.MetadataResponse](c, request, 12)
			return err
		}},
		{"produce", func(c *conn) error { return written.produceOne(c, 0, batch) }},
	}
}

// sample sends the probes in turn for one phase, each on its own connection, and returns their latencies.
func (r *run) sample(probes []probe, connections client) ([][]time.Duration, error) {
	latencies := make([][]time.Duration, len(probes))
	for until := time.Now().Add(r.phase); time.Now().Before(until); {
		for i, p := range probes {
			time.Sleep(probeInterval)
			began := time.Now()
			if err := p.send(connections[i]); err != nil {
				return nil, fmt.Errorf("%s: %w", p.name, err)
			}
			latencies[i] = append(latencies[i], time.Since(began))
		}
	}
	return latencies, nil
}

// fetchOne fetches from one partition, and returns the number of batches, which must not be 0.
func (t *topics) fetchOne(c *conn, index int, offset int64) (batches int64, _ error) {
	positions := make([]int64, index+1)
	positions[index] = offset
	request := t.fetchRequest([]int{index}, positions)
	request.Topics[0].Partitions[0].PartitionMaxBytes = request.MaxBytes
	response, err := call[*kmsg.FetchResponse](c, request, 12)
	if err != nil || response.ErrorCode != 0 {
		return 0, errors.Join(err, codeError(response.ErrorCode))
	}
	p := &response.Topics[0].Partitions[0]
	for batch, rest := cutBatch(p.RecordBatches); batch != nil; batch, rest = cutBatch(rest) {
		batches++
	}
	if batches == 0 {
		return 0, permanent{fmt.Errorf("%s: no records at offset %d; error code %d", t.describe(index), offset, p.ErrorCode)}
	}
	return batches, nil
}

func (t *topics) produceOne(c *conn, index int, batch []byte) error {
	name, partition := t.partition(index)
	request := &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: 30_000, Topics: []kmsg.ProduceRequestTopic{{
		Topic: name, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: batch}},
	}}}
	response, err := call[*kmsg.ProduceResponse](c, request, 12)
	if err != nil {
		return err
	}
	return codeError(response.Topics[0].Partitions[0].ErrorCode)
}
