//go:build linux

package main

import (
	"errors"
	"syscall"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// measureCluster kills and restarts one of three brokers, each of which has a replica of every
// partition. CPU time is the sum over the brokers.
func measureCluster(r *run, partitions int) {
	r.createBrokers(3)
	t := r.newTopics("events", partitions, 2, 170)
	r.reportTimes("create", r.step("create", t.create))
	r.reportTimes("produce", r.step("produce", t.produceRound(0)))
	r.reportMemory("produce")

	r.step("before kill -9", t.awaitInSync, r.killOne)
	r.reportTimes("kill -9 until all have taken a record", r.step("produce after kill -9", t.produceRound(1)))
	r.reportTimes("restart until all are in sync", r.step("restart", r.start, t.awaitInSync))
	r.step("read", t.verify)
	r.reportMemory("at the end")
	total := r.usage()
	r.report("total: CPU s", total.cpu.Seconds())
	r.report("total: MB written", float64(total.written)/1e6)
}

// killOne kills the active controller with --kill-controller, and otherwise the next broker.
func (r *run) killOne() error {
	c := r.newClient()
	defer c.close()
	request := &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{
		Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}},
	}}}
	response, err := call[*kmsg.DescribeQuorumResponse](c[0], request, 1)
	if err != nil {
		return err
	}
	if len(response.Topics) == 0 || response.Topics[0].Partitions[0].LeaderID < 1 {
		return errors.New("the quorum has no leader")
	}
	victim := int(response.Topics[0].Partitions[0].LeaderID) - 1
	if !r.killsController {
		victim = (victim + 1) % len(r.brokers)
	}
	return r.brokers[victim].Stop(r.ctx, syscall.SIGKILL, r.timeout)
}
