package replicas

// This file adds producers and consumers to the leader scenario. The model predicts when each
// request completes and with what result.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

// delayedRequest is an acks=all Produce or a DeleteRecords request that is waiting for followers.
type delayedRequest struct {
	sent     *scenario.Sent
	offset   int64 // the record's offset, or the offset to delete up to
	isDelete bool
}

func (l *leaderModel) sendOnNewConn(request protocol.Message) *scenario.Sent {
	return l.r.Connect(realLeader, scenario.Identity{}).Send(request, scenario.Latest)
}

// produce appends a record with acks=all. Sometimes the request times out, and the record stays in
// the log.
func (l *leaderModel) produce() {
	l.r.Step("write offset %d with acks=all", l.logEnd())
	timeout, timesOut := time.Hour, len(l.isr) > 1 && l.r.OneIn(6)
	if timesOut {
		timeout = time.Duration(l.r.Between(1000, 1500)) * time.Millisecond
	}
	sent := l.sendOnNewConn(l.produceRequest(-1, timeout))
	if !l.hasMinISR() {
		l.r.Expect(scenario.Await[protocol.Message](sent), protocol.ErrNotEnoughReplicas)
		return
	}
	if l.epochs = append(l.epochs, l.epoch); !timesOut {
		l.waiting = append(l.waiting, delayedRequest{sent: sent, offset: l.logEnd() - 1})
		return
	}
	l.r.Expect(scenario.Await[protocol.Message](sent), protocol.ErrRequestTimedOut)
	if took := sent.Ended.Sub(sent.At); took < timeout || took > timeout+slack {
		l.r.Wrong("a Produce with a timeout of %v timed out after %v", timeout, took)
	}
}

func (l *leaderModel) deleteRecords() {
	to := min(l.logStart+int64(l.r.Between(1, 3)), l.highWatermark+1)
	l.r.Step("delete the records below %d", to)
	if sent := l.sendOnNewConn(protocoltest.DeleteRecords(leaderTopic, 0, to, time.Hour)); to > l.highWatermark {
		l.r.Expect(scenario.Await[protocol.Message](sent), protocol.ErrOffsetOutOfRange)
	} else {
		l.logStart, l.waiting = to, append(l.waiting, delayedRequest{sent, to, true})
	}
}

// isDue reports whether a request must have completed. A deletion waits for all unfenced followers
// and for the ELR.
func (l *leaderModel) isDue(w delayedRequest) bool {
	if w.isDelete {
		elr := l.r.Process(realLeader).Image().Partition(l.r.TopicID(leaderTopic), 0).ELR
		return !slices.ContainsFunc(l.followers, func(f *follower) bool {
			return (!f.fenced || slices.Contains(elr, f.id)) && f.start < w.offset
		})
	}
	return l.highWatermark > w.offset
}

func (l *leaderModel) compareWaiting() {
	l.waiting = slices.DeleteFunc(l.waiting, func(w delayedRequest) bool {
		if !l.isDue(w) {
			if w.sent.Ended != 0 {
				l.r.Wrong("the request for offset %d completed too early: %s",
					w.offset, violation.Outline(scenario.Await[protocol.Message](w.sent)))
			}
			return false
		}
		response := l.awaitResponse(w)
		l.r.Expect(response)
		if produced, ok := response.(*protocol.ProduceResponse); ok {
			scenario.Same(l.r, "the offset of a record", produced.Responses[0].PartitionResponses[0].BaseOffset, w.offset)
		}
		return true
	})
}

func (l *leaderModel) awaitResponse(w delayedRequest) protocol.Message {
	l.r.Within(slack, func() string {
		if w.sent.Ended == 0 {
			return fmt.Sprintf("the request for offset %d has not completed (DeleteRecords: %t)", w.offset, w.isDelete)
		}
		return ""
	})
	return scenario.Await[protocol.Message](w.sent)
}

// expectDeposed checks a broker that has lost leadership: it must fail its delayed requests and
// name the new leader.
func (l *leaderModel) expectDeposed(by *follower) {
	for _, w := range l.waiting {
		l.r.Expect(l.awaitResponse(w), protocol.ErrNotLeaderOrFollower)
	}
	l.waiting = nil
	response := scenario.Call[*protocol.ProduceResponse](l.r.To(realLeader), l.produceRequest(1, time.Minute), scenario.Latest)
	l.r.Expect(response, protocol.ErrNotLeaderOrFollower)
	scenario.Same(l.r, "current leader in the error response", response.Responses[0].PartitionResponses[0].CurrentLeader,
		protocol.ProduceLeaderIdAndEpoch{LeaderId: by.id, LeaderEpoch: l.epoch})
	l.r.Expect(l.sendFetch(l.fetchRequest(l.randomFollower(), l.logEnd())), protocol.ErrNotLeaderOrFollower)
}

// randomClientEpoch returns a leader epoch for a client request and the error that it must cause.
func (l *leaderModel) randomClientEpoch() (int32, protocol.Error) {
	switch epoch := scenario.Pick(l.r, -1, l.epoch, l.epoch, l.epoch, l.epoch-1, l.epoch+1); {
	case epoch > l.epoch:
		return epoch, protocol.ErrUnknownLeaderEpoch
	case epoch >= 0 && epoch < l.epoch:
		return epoch, protocol.ErrFencedLeaderEpoch
	default:
		return epoch, protocol.ErrNone
	}
}

// consume fetches as a consumer. A consumer in another rack must be redirected to the most
// up-to-date in-sync follower in that rack that has the offset (KIP-392).
func (l *leaderModel) consume() {
	offset := int64(l.r.Between(int(l.logStart), int(l.highWatermark)))
	epoch, code := l.randomClientEpoch()
	request := l.r.FetchRequest(leaderTopic, 0, offset)
	request.RackId, request.Topics[0].Partitions[0].CurrentLeaderEpoch = scenario.Pick(l.r, "", "east", "west", "west"), epoch
	response := l.sendFetch(request)
	if l.r.Expect(response, code); code != protocol.ErrNone {
		return
	}
	row := &response.Responses[0].Partitions[0]
	scenario.Same(l.r, "log start offset and high watermark",
		[]int64{row.LogStartOffset, row.HighWatermark}, []int64{l.logStart, l.highWatermark})
	near := filter(l.followers, func(f *follower) bool {
		return request.RackId == "west" && f.rack == "west" && l.isInSync(f) && f.start <= offset && offset <= f.end
	})
	isBest := func(f *follower) bool {
		return f.id == row.PreferredReadReplica && !slices.ContainsFunc(near, func(other *follower) bool { return other.end > f.end })
	}
	if len(near) == 0 && row.PreferredReadReplica == noBrokerID {
		l.compareRecords(row, offset, l.highWatermark)
	} else if !slices.ContainsFunc(near, isBest) {
		l.r.Wrong("a consumer in rack %q at offset %d was redirected to broker %d; %d followers are eligible",
			request.RackId, offset, row.PreferredReadReplica, len(near))
	}
}

func (l *leaderModel) checkEpochEnd() {
	requested := int32(l.r.Below(int(l.epoch) + 2))
	epoch, code := l.randomClientEpoch()
	request := protocoltest.OffsetForLeaderEpoch(leaderTopic, 0, epoch, requested)
	response := scenario.Call[*protocol.OffsetForLeaderEpochResponse](l.r.To(realLeader), request, l.r.Version(request, 0, scenario.Latest))
	l.r.Expect(response, code)
	if row := response.Topics[0].Partitions[0]; code == protocol.ErrNone && requested <= l.epoch {
		l.compareEpochEnd(requested, row.LeaderEpoch, row.EndOffset)
	} else if row.LeaderEpoch != -1 || row.EndOffset != -1 {
		l.r.Wrong("OffsetForLeaderEpoch for epoch %d: got epoch %d and end offset %d, want no result; the leader epoch is %d",
			requested, row.LeaderEpoch, row.EndOffset, l.epoch)
	}
}

// checkLatestOffset checks the latest offset. A new leader must return OFFSET_NOT_AVAILABLE until
// all records of earlier epochs are committed.
func (l *leaderModel) checkLatestOffset() {
	epoch, code := l.randomClientEpoch()
	if code == protocol.ErrNone && l.highWatermark < l.epochStart {
		code = protocol.ErrOffsetNotAvailable
	}
	request := protocoltest.ListOffsets(leaderTopic, 0, scenario.End)
	request.Topics[0].Partitions[0].CurrentLeaderEpoch = epoch
	response := scenario.Call[*protocol.ListOffsetsResponse](l.r.To(realLeader), request, scenario.Latest)
	if l.r.Expect(response, code); code == protocol.ErrNone {
		scenario.Same(l.r, "the latest offset", response.Topics[0].Partitions[0].Offset, l.highWatermark)
	}
}
