package replicas

// Clients write to the leader of leader.go and read from it. The model knows when each of their requests is answered, and with what.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// waiter is a Produce with acks=all or a DeleteRecords that has no answer yet.
type waiter struct {
	sent    *scenario.Sent
	offset  int64 // of the record, or below which records are deleted
	deletes bool
}

func (l *leader) sendApart(request protocol.Message) *scenario.Sent {
	return l.r.Connect(realLeader, scenario.Who{}).Send(request, scenario.Latest)
}

// produce appends a record with acks=all. At times the request waits until its time is up, and the record stays in the log.
func (l *leader) produce() {
	l.r.Step("write offset %d with acks=all", l.end())
	timeout, times := time.Hour, len(l.isr) > 1 && l.r.OneIn(6)
	if times {
		timeout = time.Duration(l.r.Between(1000, 1500)) * time.Millisecond
	}
	sent := l.sendApart(l.produceRequest(-1, timeout))
	if !l.hasEnough() {
		l.r.Expect(scenario.Answer[protocol.Message](sent), protocol.ErrNotEnoughReplicas)
		return
	}
	if l.epochs = append(l.epochs, l.epoch); !times {
		l.waiting = append(l.waiting, waiter{sent: sent, offset: l.end() - 1})
		return
	}
	l.r.Expect(scenario.Answer[protocol.Message](sent), protocol.ErrRequestTimedOut)
	if took := sent.Ended.Sub(sent.At); took < timeout || took > timeout+slack {
		l.r.Wrong("a Produce with a timeout of %v times out after %v", timeout, took)
	}
}

func deleteRequest(topic string, below int64) *protocol.DeleteRecordsRequest {
	request := protocol.NewDeleteRecordsRequest()
	request.TimeoutMs = int32(time.Hour.Milliseconds())
	request.Topics = []protocol.DeleteRecordsTopic{{Name: topic, Partitions: []protocol.DeleteRecordsPartition{{Offset: below}}}}
	return request
}

func (l *leader) deleteRecords() {
	to := min(l.start+int64(l.r.Between(1, 3)), l.high+1)
	l.r.Step("delete the records below %d", to)
	if sent := l.sendApart(deleteRequest(ledTopic, to)); to > l.high {
		l.r.Expect(scenario.Answer[protocol.Message](sent), protocol.ErrOffsetOutOfRange)
	} else {
		l.start, l.waiting = to, append(l.waiting, waiter{sent, to, true})
	}
}

// isDue says whether a request must have its answer. A deletion waits for all followers that are not fenced.
func (l *leader) isDue(w waiter) bool {
	if w.deletes {
		return !slices.ContainsFunc(l.followers, func(f *follower) bool { return !f.fenced && f.start < w.offset })
	}
	return l.high > w.offset
}

func (l *leader) compareWaiting() {
	l.waiting = slices.DeleteFunc(l.waiting, func(w waiter) bool {
		if !l.isDue(w) {
			if w.sent.Ended != 0 {
				l.r.Wrong("the request about offset %d is answered too early: %+v", w.offset, scenario.Answer[protocol.Message](w.sent))
			}
			return false
		}
		answer := l.answerSoon(w)
		l.r.Expect(answer)
		if produced, ok := answer.(*protocol.ProduceResponse); ok {
			scenario.Same(l.r, "the offset of a record", produced.Responses[0].PartitionResponses[0].BaseOffset, w.offset)
		}
		return true
	})
}

func (l *leader) answerSoon(w waiter) protocol.Message {
	l.r.Within(slack, func() string {
		if w.sent.Ended == 0 {
			return fmt.Sprintf("the request about offset %d has no answer; it deletes: %t", w.offset, w.deletes)
		}
		return ""
	})
	return scenario.Answer[protocol.Message](w.sent)
}

// expectDeposed judges a broker that has lost the lead: it fails what waits, and names its successor.
func (l *leader) expectDeposed(by *follower) {
	for _, w := range l.waiting {
		l.r.Expect(l.answerSoon(w), protocol.ErrNotLeaderOrFollower)
	}
	l.waiting = nil
	answer := scenario.Ask[*protocol.ProduceResponse](l.r.To(realLeader), l.produceRequest(1, time.Minute), scenario.Latest)
	l.r.Expect(answer, protocol.ErrNotLeaderOrFollower)
	scenario.Same(l.r, "the leader in a refusal", answer.Responses[0].PartitionResponses[0].CurrentLeader,
		protocol.ProduceLeaderIdAndEpoch{LeaderId: by.id, LeaderEpoch: l.epoch})
	l.r.Expect(l.ask(l.fetchRequest(l.anyFollower(), l.end())), protocol.ErrNotLeaderOrFollower)
}

// drawEpoch returns a leader epoch that a client may know, and the error that it gets.
func (l *leader) drawEpoch() (int32, protocol.Error) {
	switch epoch := scenario.Pick(l.r, -1, l.epoch, l.epoch, l.epoch, l.epoch-1, l.epoch+1); {
	case epoch > l.epoch:
		return epoch, protocol.ErrUnknownLeaderEpoch
	case epoch >= 0 && epoch < l.epoch:
		return epoch, protocol.ErrFencedLeaderEpoch
	default:
		return epoch, protocol.ErrNone
	}
}

// consume reads as a consumer. One in another rack is sent to the in-sync follower there that has the offset, and has most (KIP-392).
func (l *leader) consume() {
	offset := int64(l.r.Between(int(l.start), int(l.high)))
	epoch, code := l.drawEpoch()
	request := l.r.FetchRequest(ledTopic, 0, offset)
	request.RackId, request.Topics[0].Partitions[0].CurrentLeaderEpoch = scenario.Pick(l.r, "", "east", "west", "west"), epoch
	answer := l.ask(request)
	if l.r.Expect(answer, code); code != protocol.ErrNone {
		return
	}
	row := &answer.Responses[0].Partitions[0]
	scenario.Same(l.r, "the start and the high watermark", []int64{row.LogStartOffset, row.HighWatermark}, []int64{l.start, l.high})
	near := where(l.followers, func(f *follower) bool {
		return request.RackId == "west" && f.rack == "west" && l.isInSync(f) && f.start <= offset && offset <= f.end
	})
	isBest := func(f *follower) bool {
		return f.id == row.PreferredReadReplica && !slices.ContainsFunc(near, func(other *follower) bool { return other.end > f.end })
	}
	if len(near) == 0 && row.PreferredReadReplica == nobody {
		l.compareRecords(row, offset, l.high)
	} else if !slices.ContainsFunc(near, isBest) {
		l.r.Wrong("a consumer in rack %q at offset %d is sent to broker %d; %d followers fit", request.RackId, offset, row.PreferredReadReplica, len(near))
	}
}

func (l *leader) askEndOfEpoch() {
	asked := int32(l.r.Below(int(l.epoch) + 2))
	epoch, code := l.drawEpoch()
	request := protocol.NewOffsetForLeaderEpochRequest()
	request.Topics = []protocol.OffsetForLeaderTopic{{Topic: ledTopic, Partitions: []protocol.OffsetForLeaderPartition{{CurrentLeaderEpoch: epoch, LeaderEpoch: asked}}}}
	answer := scenario.Ask[*protocol.OffsetForLeaderEpochResponse](l.r.To(realLeader), request, l.r.Version(request, 0, scenario.Latest))
	l.r.Expect(answer, code)
	if row := answer.Topics[0].Partitions[0]; code == protocol.ErrNone && asked <= l.epoch {
		l.compareEndOf(asked, row.LeaderEpoch, row.EndOffset)
	} else if row.LeaderEpoch != -1 || row.EndOffset != -1 {
		l.r.Wrong("OffsetForLeaderEpoch answers %+v for epoch %d, and the leader's is %d", row, asked, l.epoch)
	}
}

// askLatest asks for the end. A new leader does not know it until all records of earlier epochs are committed.
func (l *leader) askLatest() {
	epoch, code := l.drawEpoch()
	if code == protocol.ErrNone && l.high < l.epochStart {
		code = protocol.ErrOffsetNotAvailable
	}
	request := protocol.NewListOffsetsRequest()
	request.ReplicaId = nobody
	request.Topics = []protocol.ListOffsetsTopic{{Name: ledTopic, Partitions: []protocol.ListOffsetsPartition{{CurrentLeaderEpoch: epoch, Timestamp: scenario.End}}}}
	answer := scenario.Ask[*protocol.ListOffsetsResponse](l.r.To(realLeader), request, scenario.Latest)
	if l.r.Expect(answer, code); code == protocol.ErrNone {
		scenario.Same(l.r, "the latest offset", answer.Topics[0].Partitions[0].Offset, l.high)
	}
}
