package api

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// deleteRecords advances the log start offset of partitions.
//
// Key 21, versions 0–2 (flexible from 2).
//
//   - Offset -1 means the high watermark. An offset beyond it is OFFSET_OUT_OF_RANGE.
//   - Topics with only cleanup.policy=compact fail with POLICY_VIOLATION, and internal topics with
//     INVALID_TOPIC_EXCEPTION.
//   - The response waits until the new start offset is durable on all live or electable
//     replicas, or until the timeout, and carries the low watermark. Kafka responds as soon as the
//     offset has advanced in memory.
//   - The request needs no journal space for data, so it can relieve a full journal (rule J14).
//   - A tagged field that Kafka does not have instead accepts a loss that DescribeLogDirs reports
//     for this broker's replica, of any topic (rule S32). Any other range is OFFSET_OUT_OF_RANGE.
func (h *Handlers) deleteRecords(t *task.Task, r *wire.Request, m *protocol.DeleteRecordsRequest) {
	d := &deleteRecordsOp{handlers: h, request: r}
	d.response.Topics = make([]protocol.DeleteRecordsTopicResult, len(m.Topics))
	for i := range m.Topics {
		topic, response := &m.Topics[i], &d.response.Topics[i]
		response.Name = topic.Name
		response.Partitions = make([]protocol.DeleteRecordsPartitionResult, len(topic.Partitions))
		for k := range topic.Partitions {
			row := &response.Partitions[k]
			row.PartitionIndex, row.LowWatermark = topic.Partitions[k].PartitionIndex, -1
			var err error
			if loss := topic.Partitions[k].Loss; loss != nil {
				err = d.acceptLoss(topic.Name, row.PartitionIndex, loss)
			} else {
				err = d.deletePartition(topic.Name, record.Offset(topic.Partitions[k].Offset), row)
			}
			if err != nil {
				row.ErrorCode, _ = errorCode(err)
			}
			h.slicer.charge(t, 1)
		}
	}
	d.allStarted = true
	if d.pending == 0 {
		d.finish()
		return
	}
	d.timer = h.env.Loop.At(h.env.Loop.Now().Add(requestTimeout(m.TimeoutMs)), d.expire)
}

// deleteRecordsOp is an in-progress DeleteRecords request.
type deleteRecordsOp struct {
	handlers   *Handlers
	request    *wire.Request
	response   protocol.DeleteRecordsResponse
	waits      []pendingDeletion
	pending    int
	allStarted bool // every partition's deletion has been started
	timer      *task.Timer
}

// pendingDeletion is a partition that waits for its low watermark to advance.
type pendingDeletion struct {
	wait   *replica.Wait
	result *protocol.DeleteRecordsPartitionResult // nil once completed
}

// deletePartition starts the deletion in one partition.
func (d *deleteRecordsOp) deletePartition(topic string, to record.Offset, row *protocol.DeleteRecordsPartitionResult) error {
	if err := d.handlers.checkPartition(d.request, OperationDelete, topic, row.PartitionIndex); err != nil {
		return err
	}
	if protocol.IsInternal(topic) {
		return fmt.Errorf("%w: topic %q is internal", protocol.ErrInvalidTopicException, topic)
	}
	p, err := d.handlers.findReplica(d.request, OperationDelete, topic, protocol.UUID{}, row.PartitionIndex)
	if err != nil {
		return err
	}
	policy := d.handlers.topicConfig(topic).List("cleanup.policy")
	if slices.Contains(policy, "compact") && !slices.Contains(policy, "delete") {
		return fmt.Errorf("%w: topic %q has cleanup.policy=compact", protocol.ErrPolicyViolation, topic)
	}
	if to, err = p.DeleteRecords(to); err != nil {
		return err
	}
	row.LowWatermark = int64(p.LowWatermark())
	probe := d.handlers.env.Probe
	probe.Hit(simhook.ProbeDeletionParked)
	slot := len(d.waits)
	d.waits = append(d.waits, pendingDeletion{result: row})
	d.pending++
	wait := p.AwaitDeleted(to, func(err error) {
		d.waits[slot].result = nil
		d.pending--
		if err != nil {
			row.ErrorCode, _ = errorCode(err)
			row.LowWatermark = -1
		} else {
			probe.Hit(simhook.ProbeDeletionCompleted)
			row.LowWatermark = int64(p.LowWatermark())
		}
		if d.pending == 0 && d.allStarted {
			d.finish()
		}
	})
	d.waits[slot].wait = wait
	return nil
}

// acceptLoss lets the local replica give up a range, which it does in the background.
func (d *deleteRecordsOp) acceptLoss(topic string, index int32, m *protocol.DeleteRecordsLoss) error {
	p, err := d.handlers.findReplica(d.request, OperationDelete, topic, protocol.UUID{}, index)
	if err != nil {
		return err
	}
	isAccepted := p.AcceptLoss(storage.Loss{Base: record.Offset(m.Base), End: record.Offset(m.End), IsDiverged: m.IsDiverged})
	if !isAccepted {
		return protocol.ErrOffsetOutOfRange
	}
	return nil
}

// expire times out the pending partitions. Their records are already hidden from clients, but the
// deletion is not yet durable.
func (d *deleteRecordsOp) expire() {
	for _, w := range d.waits {
		if w.result != nil {
			d.handlers.env.Probe.Hit(simhook.ProbeDeletionTimedOut)
			w.wait.Cancel()
			w.result.ErrorCode = protocol.ErrRequestTimedOut
		}
	}
	d.finish()
}

func (d *deleteRecordsOp) finish() {
	d.timer.Stop()
	d.request.Respond(&d.response, nil)
}

func rejectDeleteRecords(m *protocol.DeleteRecordsRequest, err error) *protocol.DeleteRecordsResponse {
	code, _ := errorCode(err)
	return &protocol.DeleteRecordsResponse{Topics: mapSlice(m.Topics, func(t *protocol.DeleteRecordsTopic) protocol.DeleteRecordsTopicResult {
		return protocol.DeleteRecordsTopicResult{Name: t.Name, Partitions: mapSlice(t.Partitions,
			func(p *protocol.DeleteRecordsPartition) protocol.DeleteRecordsPartitionResult {
				return protocol.DeleteRecordsPartitionResult{PartitionIndex: p.PartitionIndex, LowWatermark: -1, ErrorCode: code}
			})}
	})}
}

func deleteRecordsResources(m *protocol.DeleteRecordsRequest, name resourceVisitor) {
	for i := range m.Topics {
		t := &m.Topics[i]
		name.partitions(t.Name, protocol.UUID{}, mapSlice(t.Partitions, func(p *protocol.DeleteRecordsPartition) int32 { return p.PartitionIndex }))
	}
}
