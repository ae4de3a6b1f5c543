package replicas

// The leader model tracks the leader's log, the ISR, each follower's last fetch offset and the
// delayed requests. These determine the high watermark (rule S3), ISR changes, and when each
// request completes. replica.lag.time.max.ms never expires in this scenario.

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

// isrChangeInterval is longer than a leader's minimum delay between two ISR changes.
const isrChangeInterval = 250 * time.Millisecond

func leaderSetup(d *scenario.Draws) scenario.Setup {
	return leaderHarnessSetup(d.Between(2, 3)).With("replica.lag.time.max.ms", neverMillis, "broker.rack", "east", "replica.selector.class", rackAwareSelector)
}

const rackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

type leaderModel struct {
	*leaderHarness
	logStart, highWatermark int64
	epochStart              int64
	isr                     []int32
	joining                 []int32 // ISR additions that the leader has requested, with no response yet
	minISR                  int     // 0 if not set
	waiting                 []delayedRequest
}

func playLeader(r *scenario.Run) {
	l := &leaderModel{leaderHarness: newLeaderHarness(r), isr: r.Brokers()}
	for range 130 {
		scenario.Pick(r, l.write, l.produce, l.produce, l.produce, l.fetchRandom, l.fetchRandom, l.fetchRandom, l.fetchRandom, l.fetchRandom, l.fetchAll,
			l.sendInvalidFetch, l.sendInvalidFetch, l.toggleFenced, l.changeMinISR, l.deleteRecords, l.bounceLeadership, l.joinWhilePartitioned)()
		l.compare()
		scenario.Pick(r, l.consume, l.checkEpochEnd, l.checkLatestOffset)()
	}
}

func (l *leaderModel) randomFollower() *follower { return scenario.Pick(l.r, l.followers...) }

func (l *leaderModel) isInSync(f *follower) bool { return slices.Contains(l.isr, f.id) }

func (l *leaderModel) hasMinISR() bool {
	return len(l.isr) >= min(cmp.Or(l.minISR, 2), len(l.followers)+1) // there are at least three replicas
}

// advanceHighWatermark advances the high watermark to the smallest log end offset in the ISR,
// including pending additions.
func (l *leaderModel) advanceHighWatermark() {
	minimum := l.logEnd()
	for _, f := range l.followers {
		if l.isInSync(f) || slices.Contains(l.joining, f.id) {
			minimum = min(minimum, f.end)
		}
	}
	if l.hasMinISR() {
		l.highWatermark = max(l.highWatermark, minimum)
	}
}

// compare waits until the leader's ISR and high watermark match the model, then checks the delayed
// requests.
func (l *leaderModel) compare() {
	l.advanceHighWatermark()
	l.r.Sleep(isrChangeInterval)
	l.r.Within(4*time.Second, func() string {
		if p := l.replica(); !sameSet(p.ISR(), l.isr) || int64(p.HighWatermark()) != l.highWatermark || int64(p.Log.DurableEnd()) != l.logEnd() {
			return fmt.Sprintf("leader: got ISR %d, high watermark %d and log end offset %d; want %d, %d and %d",
				p.ISR(), p.HighWatermark(), p.Log.DurableEnd(), l.isr, l.highWatermark, l.logEnd())
		}
		return ""
	})
	l.compareWaiting()
}

// fetch sends a valid follower fetch. The follower may first adopt the leader's log start offset.
func (l *leaderModel) fetch(f *follower, offset int64) {
	if f.start = max(f.start, 0); !l.r.OneIn(3) {
		f.start = l.logStart
	}
	l.r.Step("follower %d, whose log starts at %d, fetches at %d", f.id, f.start, offset)
	response := l.sendFetch(l.fetchRequest(f, offset))
	l.r.Expect(response)
	f.end, f.isNew = offset, false
	l.advanceHighWatermark()
	row := &response.Responses[0].Partitions[0]
	if row.HighWatermark < l.highWatermark || row.LogStartOffset != l.logStart || row.DivergingEpoch.EndOffset >= 0 {
		l.r.Wrong("follower fetch: %s", violation.Mismatches("high watermark", row.HighWatermark, max(row.HighWatermark, l.highWatermark),
			"log start offset", row.LogStartOffset, l.logStart, "diverging end offset", max(row.DivergingEpoch.EndOffset, -1), -1))
	}
	// a new log start offset is sent immediately, without records that are not in memory
	if f.start == l.logStart || row.Records.Len() > 0 {
		l.compareRecords(row, offset, l.logEnd())
	}
}

// updateISR removes a follower from the model's ISR if it lacks committed records. It adds an
// unfenced follower that has all committed records and all records of earlier epochs, and no
// deleted ones.
func (l *leaderModel) updateISR(f *follower) {
	if f.end < l.highWatermark {
		l.isr = without(l.isr, f.id)
	} else if !l.isInSync(f) && !f.fenced && f.end >= l.epochStart && f.start >= l.logStart {
		l.isr = append(l.isr, f.id)
	}
}

func (l *leaderModel) fetchRandom() {
	f := l.randomFollower()
	offset := scenario.Pick(l.r, l.logEnd(), l.logEnd(), l.logEnd()-1, f.end+1, l.highWatermark, l.highWatermark-1, l.epochStart, l.epochStart-1)
	l.fetch(f, min(max(offset, l.logStart), l.logEnd()))
	l.updateISR(f)
}

func (l *leaderModel) fetchAll() {
	for _, f := range scenario.Shuffled(l.r, l.followers) {
		l.fetch(f, l.logEnd())
		l.updateISR(f)
		l.compare()
	}
}

// sendInvalidFetch sends a fetch that must not advance the follower's position, although it is
// usually at the log end.
func (l *leaderModel) sendInvalidFetch() {
	const noReplica = 1
	f, kind, code := l.randomFollower(), l.r.Below(7), protocol.ErrOffsetOutOfRange
	l.r.Step("follower %d sends an invalid fetch of kind %d", f.id, kind)
	request := l.fetchRequest(f, l.logEnd())
	row := &request.Topics[0].Partitions[0]
	switch row.LogStartOffset = l.logStart; {
	case kind == 0 && l.epoch > 0:
		row.CurrentLeaderEpoch, code = l.epoch-1, protocol.ErrFencedLeaderEpoch
	case kind == 1:
		row.CurrentLeaderEpoch, code = l.epoch+1, protocol.ErrUnknownLeaderEpoch
	case kind == 2:
		request.ReplicaState.ReplicaEpoch, code = f.epoch-1, protocol.ErrNotLeaderOrFollower
	case kind == 3:
		request.ReplicaState.ReplicaId, code = noReplica, protocol.ErrUnknownTopicOrPartition
	case kind == 4 && l.logStart > 0:
		row.FetchOffset = l.logStart - 1
	case kind == 5:
		row.FetchOffset, row.LastFetchedEpoch = l.logEnd()+1, -1
	default:
		l.fetchDiverged(request)
		return
	}
	l.r.Expect(l.sendFetch(request), code)
}

// fetchDiverged fetches with more records in a leader epoch than the leader has. The response must
// give that epoch's end offset on the leader.
func (l *leaderModel) fetchDiverged(request *protocol.FetchRequest) {
	row := &request.Topics[0].Partitions[0]
	row.LastFetchedEpoch = int32(l.r.Below(int(l.epoch) + 1))
	row.FetchOffset = max(l.epochEnd(row.LastFetchedEpoch)+1, l.logEnd()*int64(l.r.Below(2)))
	response := l.sendFetch(request)
	l.r.Expect(response)
	got := &response.Responses[0].Partitions[0]
	l.compareEpochEnd(row.LastFetchedEpoch, got.DivergingEpoch.Epoch, got.DivergingEpoch.EndOffset)
	l.compareRecords(got, 0, 0)
}

// toggleFenced fences a follower, possibly after an unclean registration, or unfences it.
func (l *leaderModel) toggleFenced() {
	f := scenario.Pick(l.r, append(filter(l.followers, func(f *follower) bool { return f.fenced }), l.randomFollower())...)
	l.r.Step("toggle the fencing of follower %d (currently fenced: %t)", f.id, f.fenced)
	if f.fenced = !f.fenced; !f.fenced {
		f.setFenced(false)
		if !f.isNew { // an earlier fetch could add it to the ISR at any time, so settle that now
			l.fetch(f, l.logEnd())
			l.updateISR(f)
		}
		return
	}
	if l.isr = without(l.isr, f.id); l.r.OneIn(2) {
		f.register(-1)
		f.isNew = true
	}
	f.setFenced(true)
}

func (l *leaderModel) changeMinISR() {
	l.minISR = l.r.Below(5)
	l.r.Step("set min.insync.replicas to %d", l.minISR)
	l.r.Set(scenario.TopicSettings, leaderTopic, "min.insync.replicas", countOrNone(l.minISR))
}

// countOrNone formats a config value. It maps 0 to "", which deletes the config.
func countOrNone(n int) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(n)
}

// bounceLeadership moves leadership to a follower and back. The delayed requests must fail, and the
// leader must forget its followers' positions.
func (l *leaderModel) bounceLeadership() {
	f := l.randomFollower()
	if !l.isInSync(f) {
		return
	}
	l.r.Step("move leadership to follower %d and back", f.id)
	for _, id := range []int32{f.id, realLeader} {
		l.r.BeginReassignment(leaderTopic, 0, append([]int32{id}, without(l.r.Brokers(), id)...))
		elect(l.r, leaderTopic, preferredElection)
		if l.epoch++; id == f.id {
			l.expectDeposed(f)
		}
	}
	l.epochStart = l.logEnd()
	for _, f := range l.followers {
		f.start, f.end = -1, -1
	}
}

// joinWhilePartitioned lets a follower catch up while the leader is partitioned from the
// controller. Nothing may be committed without that follower until the controller responds. The
// controller rejects the ISR change if it has fenced the follower in the meantime.
func (l *leaderModel) joinWhilePartitioned() {
	f := l.randomFollower()
	if l.isInSync(f) || f.fenced {
		return
	}
	l.r.Sleep(isrChangeInterval)
	l.r.Cut(realLeader, 1)
	f.start = l.logStart
	l.fetch(f, l.logEnd())
	l.joining = []int32{f.id}
	l.write()
	for _, other := range filter(l.followers, l.isInSync) {
		l.fetch(other, l.logEnd())
	}
	l.compare()
	heartbeat := f.heartbeat()
	heartbeat.WantFence = l.r.OneIn(2)
	l.r.Step("the leader reconnects to the controller (follower %d fenced: %t)", f.id, heartbeat.WantFence)
	l.r.Expect(f.send(heartbeat))
	l.r.Mend()
	l.r.AwaitMetadata()
	l.r.Within(scenario.RecoveryTimeout, func() string {
		if l.r.Process(realLeader).Replicas().HasPendingISRChanges() {
			return "the leader still has a pending ISR change"
		}
		return ""
	})
	f.fenced, l.joining = heartbeat.WantFence, nil
	l.updateISR(f)
}

// epochEnd returns the end offset of a leader epoch.
func (l *leaderModel) epochEnd(epoch int32) int64 {
	end, _ := slices.BinarySearchFunc(l.epochs, epoch+1, cmp.Compare)
	return max(int64(end), l.logStart)
}

// compareEpochEnd checks the leader's result for a leader epoch. The leader may return any epoch
// between the last one that has records and the requested one.
func (l *leaderModel) compareEpochEnd(requested, epoch int32, end int64) {
	if end != l.epochEnd(requested) || epoch > requested || epoch < 0 || end > l.logStart && epoch < l.epochs[end-1] {
		l.r.Wrong("requested epoch %d: got epoch %d with end offset %d; the log starts at %d and has epochs %d",
			requested, epoch, end, l.logStart, l.epochs)
	}
}
