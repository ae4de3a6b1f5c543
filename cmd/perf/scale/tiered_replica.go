//go:build linux

package main

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// measureTieredReplica moves a partition to another broker, which then serves all its records. The
// partition has the given size in whole segments, and an active segment of 100 MiB.
func measureTieredReplica(r *run, mebibytes int) {
	const segmentMiB, activeMiB = 128, 100
	store := r.startStore()
	defer store.close(r)
	r.createBrokers(3, store.brokerConfigs()...)
	t := r.newTopics("events", 1, mebibytes/segmentMiB*segmentMiB+activeMiB, mebibyte)
	t.replicas = 1
	t.configs = []string{"remote.storage.enable=true", fmt.Sprint("segment.bytes=", segmentMiB*mebibyte), "local.retention.bytes=1"}
	batch := newBatch(harness.NoProducer, t.batchBytes)
	// The load pauses for the uploads, so that the disk holds little more than one copy.
	produce := t.forEachRound(1, func(s *sender, round int) (err error) {
		if round%(4*segmentMiB) == 0 {
			err = t.awaitEvicted(4 * segmentMiB * mebibyte)()
		}
		if err == nil {
			t.offsets[round], err = t.produce(s, round, batch)
		}
		return err
	})
	r.step("produce", t.create, produce, t.awaitEvicted(segmentMiB*mebibyte), func() error {
		last, err := t.sumOffsets(latestTieredOffset)
		r.report("partition: MiB", t.bytes()/mebibyte)
		r.report("partition: MiB not tiered", float64(int64(len(t.offsets))-last-1))
		return err
	})
	if r.err != nil {
		return
	}
	target := r.brokers[int(t.leaders[0])%len(r.brokers)]
	received := func() float64 { return float64(target.ProcValue("io", "rchar")) } // from sockets and files
	before, written := received(), target.Usage().Written
	store.takeCounts()
	moved := r.step("reassign", func() error { return t.moveTo(target) })
	counts := store.takeCounts()
	r.report("new replica: s", moved.elapsed.Seconds())
	r.report("new replica: MiB read from the leader, the store and files", (received()-before)/mebibyte)
	r.report("new replica: MiB written", float64(target.Usage().Written-written)/mebibyte)
	r.report("new replica: store requests", counts.gets+counts.others)
	r.step("read", t.verify)
}

// moveTo reassigns the first partition to one broker, and waits until that leads it.
func (t *topics) moveTo(b *broker) error {
	c := t.newClient()
	defer c.close()
	response, err := call[*kmsg.AlterPartitionAssignmentsResponse](c[0], &kmsg.AlterPartitionAssignmentsRequest{
		TimeoutMillis: 60_000, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{
			Topic: t.names[0], Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: []int32{b.ID}}},
		}},
	}, 0)
	if err != nil {
		return err
	}
	if err := codeError(response.ErrorCode); err != nil {
		return err
	}
	if err := codeError(response.Topics[0].Partitions[0].ErrorCode); err != nil {
		return err
	}
	return t.retry(t.pollInterval(), func() error {
		if err := t.refresh(); err != nil || t.leaders[0] == b.ID {
			return err
		}
		return errors.New("the reassignment has not finished")
	})
}
