package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/sim/internal/checks/ledger"
)

// createTopic creates the topic of the current job. If replicas is nil, the cluster places the
// replicas. configs holds alternating names and values.
func (a *Administrator) createTopic(partitions int, replicas []int32, configs ...string) {
	topic := protocoltest.Topic(a.name(), int32(partitions), -1, configs...)
	if replicas != nil {
		topic = protocoltest.AssignedTopic(a.name(), [][]int32{replicas}, configs...)
	}
	m := protocoltest.CreateTopics(time.Second, topic)
	for {
		code := a.send(retriedRequest{message: m, minVersion: 4, target: a.randomBroker}, func(response protocol.Message) protocol.Error {
			return response.(*protocol.CreateTopicsResponse).Topics[0].ErrorCode
		})
		if code == protocol.ErrInvalidReplicaAssignment { // not all brokers have registered yet
			a.client.BackOff(a.task)
			continue
		}
		a.expect(m, code, protocol.ErrTopicAlreadyExists)
		return
	}
}

// deleteTopic deletes the job's topic, unless topic deletion is disabled.
func (a *Administrator) deleteTopic() {
	_, id := a.client.Leader(a.task, a.partition(0))
	a.client.Hooks().Ledger.MarkTopicDeleted(id)
	m := &protocol.DeleteTopicsRequest{TopicNames: []string{a.name()}, TimeoutMs: 1000}
	code := a.send(retriedRequest{message: m, maxVersion: 5, target: a.randomBroker}, func(response protocol.Message) protocol.Error {
		code := response.(*protocol.DeleteTopicsResponse).Responses[0].ErrorCode
		if code == protocol.ErrUnknownTopicOrPartition && a.attempts > 1 {
			return protocol.ErrNone
		}
		return code
	})
	a.expect(m, code, protocol.ErrTopicDeletionDisabled)
}

// addPartitions raises the partition count of the job's topic to count.
func (a *Administrator) addPartitions(count int) {
	m := protocoltest.CreatePartitions(a.name(), int32(count), time.Second)
	code := a.send(retriedRequest{message: m, target: a.randomBroker}, func(response protocol.Message) protocol.Error {
		code := response.(*protocol.CreatePartitionsResponse).Results[0].ErrorCode
		if code == protocol.ErrInvalidPartitions && a.attempts > 1 {
			return protocol.ErrNone // an earlier attempt succeeded
		}
		return code
	})
	a.expect(m, code)
}

// produce writes a batch of one record and returns the error code of the response.
func (a *Administrator) produce(index, bytes int) protocol.Error {
	b := record.NewBuilder(nil, 0, 0)
	b.Append(a.client.Hooks().WallClock(), []byte("key"), make([]byte, bytes))
	m := protocoltest.Produce(a.name(), int32(index), b.Finish(0), time.Second)
	part, was := a.partition(index), Leadership{}
	to := func() string {
		address := a.leader(index)()
		was = a.client.Leadership(part, address)
		return address
	}
	return a.send(retriedRequest{message: m, minVersion: 3, maxVersion: 12, target: to}, func(response protocol.Message) protocol.Error {
		code := response.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0].ErrorCode
		hooks := a.client.Hooks()
		if code == protocol.ErrNotEnoughReplicas && was.IsLeader && !hooks.UnderMinISR(part, was.metadataAt) && !hooks.FaultInjected(was.address, was.metadataAt) {
			a.reportViolation("RefusedWithoutReason", "produce to %s: %v, although the ISR never fell below min.insync.replicas",
				part, code)
			return protocol.ErrNone
		}
		return code
	})
}

// endOffset returns the last stable offset of a partition if committed is set, and otherwise its
// high watermark.
func (a *Administrator) endOffset(part ledger.Partition, committed bool) (offset int64) {
	m := protocoltest.ListOffsets(part.Topic, part.Index, LatestTimestamp)
	if committed {
		m.IsolationLevel = 1
	}
	a.expect(m, a.send(retriedRequest{message: m, minVersion: 2, target: a.leader(int(part.Index))}, func(response protocol.Message) protocol.Error {
		row := &response.(*protocol.ListOffsetsResponse).Topics[0].Partitions[0]
		offset = row.Offset
		return row.ErrorCode
	}))
	return offset
}

// runReassignJob starts a throttled reassignment and changes or cancels its target while producing
// to the partition. The partition must end up on the last target, or on any of the targets if the
// reassignment was canceled or an outcome is unknown.
func (a *Administrator) runReassignJob() {
	var ids []int32
	for i := range a.client.Brokers() {
		ids = append(ids, a.client.options.ControllerOnlyNodes+int32(i)+1)
	}
	if len(ids) < 2 {
		return
	}
	some := func(limit int) []int32 {
		from, all := a.random(len(ids)), slices.Concat(ids, ids)
		return all[from : from+1+a.random(limit)]
	}
	targets := [][]int32{some(len(ids) - 1)}
	configs := []string{"min.insync.replicas", "2", "leader.replication.throttled.replicas", "*"}
	if a.client.Hooks().HasObjectStore {
		configs = append(configs, "remote.storage.enable", "true", "local.retention.bytes", "0", "internal.segment.bytes", "2000")
	}
	a.createTopic(1, targets[0], configs...)
	for range 2 + a.random(3) {
		a.expect(protocol.NewProduceRequest(), a.produce(0, 1500))
	}
	indeterminate := false
	for range 1 + a.random(3) {
		to := some(min(3, len(ids)))
		if a.oneIn(3) {
			to = targets[len(targets)-1] // repeat the last target
		}
		a.reassign(to)
		indeterminate, targets = indeterminate || a.indeterminate, append(targets, to)
		if a.oneIn(2) {
			a.expect(protocol.NewProduceRequest(), a.produce(0, 100))
		}
		if a.oneIn(3) {
			a.sleepUpTo(time.Second)
		}
	}
	canceled := a.oneIn(2) && a.reassign(nil)
	if a.oneIn(2) {
		a.expect(protocol.NewProduceRequest(), a.produce(0, 100))
	}
	a.setConfig("leader.replication.throttled.replicas", "")
	want := targets[len(targets)-1:]
	if canceled || indeterminate {
		want = targets
	}
	a.await(fmt.Sprintf("%s to finish its reassignment, to one of %d", a.name(), want), func() bool {
		is, moves := a.replicas()
		allowed := slices.Concat(want, a.client.Hooks().ReorderedReplicas(a.partition(0)))
		return !moves && slices.ContainsFunc(allowed, func(r []int32) bool { return slices.Equal(slices.Sorted(slices.Values(r)), is) })
	})
	a.deleteTopic()
}

// reassign reassigns the partition, or cancels its reassignment if to is nil. It reports whether
// the request succeeded.
func (a *Administrator) reassign(to []int32) bool {
	m := protocoltest.Reassign(a.name(), 0, to, time.Second)
	for {
		code := a.send(retriedRequest{message: m, target: a.randomBroker}, func(response protocol.Message) protocol.Error {
			got := response.(*protocol.AlterPartitionReassignmentsResponse)
			if got.ErrorCode != protocol.ErrNone {
				return got.ErrorCode
			}
			return got.Responses[0].Partitions[0].ErrorCode
		})
		if to == nil {
			return a.expect(m, code, protocol.ErrNoReassignmentInProgress, protocol.ErrInvalidReplicaAssignment) || a.attempts > 1
		}
		// INVALID_REPLICA_ASSIGNMENT means that not all brokers have registered yet
		if code != protocol.ErrInvalidReplicaAssignment {
			return a.expect(m, code)
		}
		a.client.BackOff(a.task)
	}
}

// replicas queries a random broker for the partition's replicas, in ascending order, and for
// whether a reassignment is in progress.
func (a *Administrator) replicas() (ids []int32, moves bool) {
	ask := &protocol.ListPartitionReassignmentsRequest{TimeoutMs: 1000}
	ask.Topics = []protocol.ListPartitionReassignmentsTopics{{Name: a.name(), PartitionIndexes: []int32{0}}}
	a.expect(ask, a.send(retriedRequest{message: ask, target: a.randomBroker}, func(response protocol.Message) protocol.Error {
		got := response.(*protocol.ListPartitionReassignmentsResponse)
		moves = len(got.Topics) > 0
		return got.ErrorCode
	}))
	m := protocoltest.MetadataWithoutAutoCreate(a.name())
	a.expect(m, a.send(retriedRequest{message: m, minVersion: 4, target: a.randomBroker}, func(response protocol.Message) protocol.Error {
		row := &response.(*protocol.MetadataResponse).Topics[0]
		if row.ErrorCode == protocol.ErrNone {
			ids = slices.Sorted(slices.Values(row.Partitions[0].ReplicaNodes))
		}
		return row.ErrorCode
	}))
	return ids, moves
}
