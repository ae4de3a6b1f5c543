package replicas

// The model of a leader knows its log, the ISR, the offsets at which the followers fetched last, and the requests that wait. From these follow
// the high watermark (rule S3), who joins and leaves the ISR, and when each request is answered. No follower is ever late.

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// isrPause is longer than a leader waits between two changes of the ISR.
const isrPause = 250 * time.Millisecond

func leaderSetup(d *scenario.Draws) scenario.Setup {
	return ledSetup(d.Between(2, 3)).With("replica.lag.time.max.ms", never, "broker.rack", "east", "replica.selector.class", rackAware)
}

const rackAware = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

type leader struct {
	*led
	start, high int64
	epochStart  int64
	isr         []int32
	joining     []int32 // the leader has asked for them, and has no answer
	minISR      int     // 0: not set
	waiting     []waiter
}

func playLeader(r *scenario.Run) {
	l := &leader{led: newLed(r), isr: r.Brokers()}
	for range 130 {
		scenario.Pick(r, l.write, l.produce, l.produce, l.produce, l.fetchAny, l.fetchAny, l.fetchAny, l.fetchAny, l.fetchAny, l.fetchAll,
			l.fetchWrongly, l.fetchWrongly, l.goOrCome, l.changeMinISR, l.deleteRecords, l.leadAnew, l.joinUnheard)()
		l.compare()
		scenario.Pick(r, l.consume, l.askEndOfEpoch, l.askLatest)()
	}
}

func (l *leader) anyFollower() *follower { return scenario.Pick(l.r, l.followers...) }

func (l *leader) isInSync(f *follower) bool { return slices.Contains(l.isr, f.id) }

func (l *leader) hasEnough() bool { return len(l.isr) >= min(l.minISR, len(l.followers)+1) }

// advance moves the high watermark to the least end of all replicas that may be in sync.
func (l *leader) advance() {
	least := l.end()
	for _, f := range l.followers {
		if l.isInSync(f) || slices.Contains(l.joining, f.id) {
			least = min(least, f.end)
		}
	}
	if l.hasEnough() {
		l.high = max(l.high, least)
	}
}

// compare waits for the model's ISR and high watermark, and then looks at the requests that wait.
func (l *leader) compare() {
	l.advance()
	l.r.Sleep(isrPause)
	l.r.Within(4*time.Second, func() string {
		if p := l.replica(); !sameSet(p.ISR(), l.isr) || int64(p.HighWatermark()) != l.high || int64(p.Log.StableEnd()) != l.end() {
			return fmt.Sprintf("the leader has the ISR %d, the high watermark %d and the end %d; right is %d, %d and %d",
				p.ISR(), p.HighWatermark(), p.Log.StableEnd(), l.isr, l.high, l.end())
		}
		return ""
	})
	l.compareWaiting()
}

// fetch has a follower fetch rightly. Its log may start where the leader's does by now.
func (l *leader) fetch(f *follower, offset int64) {
	if f.start = max(f.start, 0); !l.r.OneIn(3) {
		f.start = l.start
	}
	l.r.Step("follower %d, whose log starts at %d, fetches at %d", f.id, f.start, offset)
	answer := l.ask(l.fetchRequest(f, offset))
	l.r.Expect(answer)
	f.end, f.isNew = offset, false
	l.advance()
	row := &answer.Responses[0].Partitions[0]
	if row.HighWatermark < l.high || row.LogStartOffset != l.start || row.DivergingEpoch.EndOffset >= 0 {
		l.r.Wrong("a follower is told %+v, and right is the high watermark %d and the start %d", *row, l.high, l.start)
	}
	if f.start == l.start || row.Records.Len() > 0 { // a new start is told at once, also if the records are not in memory
		l.compareRecords(row, offset, l.end())
	}
}

// review has a follower leave the ISR that lacks committed records. One joins that has all of these, and all of earlier epochs.
func (l *leader) review(f *follower) {
	if f.end < l.high {
		l.isr = without(l.isr, f.id)
	} else if !l.isInSync(f) && !f.fenced && f.end >= l.epochStart {
		l.isr = append(l.isr, f.id)
	}
}

func (l *leader) fetchAny() {
	f := l.anyFollower()
	offset := scenario.Pick(l.r, l.end(), l.end(), l.end()-1, f.end+1, l.high, l.high-1, l.epochStart, l.epochStart-1)
	l.fetch(f, min(max(offset, l.start), l.end()))
	l.review(f)
}

func (l *leader) fetchAll() {
	for _, f := range scenario.Shuffled(l.r, l.followers) {
		l.fetch(f, l.end())
		l.review(f)
		l.compare()
	}
}

// fetchWrongly sends a fetch that must not count, though it is at the end of the log in most cases.
func (l *leader) fetchWrongly() {
	const noReplica = 1
	f, kind, code := l.anyFollower(), l.r.Below(7), protocol.ErrOffsetOutOfRange
	l.r.Step("follower %d sends a wrong fetch of kind %d", f.id, kind)
	request := l.fetchRequest(f, l.end())
	row := &request.Topics[0].Partitions[0]
	switch row.LogStartOffset = l.start; {
	case kind == 0 && l.epoch > 0:
		row.CurrentLeaderEpoch, code = l.epoch-1, protocol.ErrFencedLeaderEpoch
	case kind == 1:
		row.CurrentLeaderEpoch, code = l.epoch+1, protocol.ErrUnknownLeaderEpoch
	case kind == 2:
		request.ReplicaState.ReplicaEpoch, code = f.epoch-1, protocol.ErrNotLeaderOrFollower
	case kind == 3:
		request.ReplicaState.ReplicaId, code = noReplica, protocol.ErrUnknownTopicOrPartition
	case kind == 4 && l.start > 0:
		row.FetchOffset = l.start - 1
	case kind == 5:
		row.FetchOffset, row.LastFetchedEpoch = l.end()+1, -1
	default:
		l.fetchDiverged(request)
		return
	}
	l.r.Expect(l.ask(request), code)
}

// fetchDiverged fetches with more records of an epoch than the leader has. The answer says where the leader's end.
func (l *leader) fetchDiverged(request *protocol.FetchRequest) {
	row := &request.Topics[0].Partitions[0]
	row.LastFetchedEpoch = int32(l.r.Below(int(l.epoch) + 1))
	row.FetchOffset = max(l.endOf(row.LastFetchedEpoch)+1, l.end()*int64(l.r.Below(2)))
	answer := l.ask(request)
	l.r.Expect(answer)
	got := &answer.Responses[0].Partitions[0]
	l.compareEndOf(row.LastFetchedEpoch, got.DivergingEpoch.Epoch, got.DivergingEpoch.EndOffset)
	l.compareRecords(got, 0, 0)
}

// goOrCome has a follower fenced, or registered without its records, or serve again.
func (l *leader) goOrCome() {
	f := scenario.Pick(l.r, append(where(l.followers, func(f *follower) bool { return f.fenced }), l.anyFollower())...)
	l.r.Step("follower %d goes or comes; it is fenced: %t", f.id, f.fenced)
	if f.fenced = !f.fenced; !f.fenced {
		f.setFenced(false)
		if !f.isNew { // what it fetched before may put it in sync at any time from now on
			l.fetch(f, l.end())
			l.review(f)
		}
		return
	}
	if l.isr = without(l.isr, f.id); l.r.OneIn(2) {
		f.register(-1)
		f.isNew = true
	}
	f.setFenced(true)
}

func (l *leader) changeMinISR() {
	l.minISR = l.r.Below(5)
	l.r.Step("set min.insync.replicas to %d", l.minISR)
	l.r.Set(scenario.TopicSettings, ledTopic, "min.insync.replicas", countOrNone(l.minISR))
}

// countOrNone returns the value of a setting that 0 deletes.
func countOrNone(n int) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(n)
}

// leadAnew has a follower lead for a moment. The requests that wait fail, and the leader knows nothing of its followers afterwards.
func (l *leader) leadAnew() {
	f := l.anyFollower()
	if !l.isInSync(f) {
		return
	}
	l.r.Step("follower %d leads for a moment", f.id)
	for _, id := range []int32{f.id, realLeader} {
		l.r.BeginMove(ledTopic, 0, append([]int32{id}, without(l.r.Brokers(), id)...))
		elect(l.r, ledTopic, preferredElection)
		if l.epoch++; id == f.id {
			l.expectDeposed(f)
		}
	}
	l.epochStart = l.end()
	for _, f := range l.followers {
		f.start, f.end = -1, -1
	}
}

// joinUnheard has a follower catch up while the leader can't reach the controller. Nothing is committed without that follower until the
// controller has answered. The controller refuses if it has fenced the follower meanwhile.
func (l *leader) joinUnheard() {
	f := l.anyFollower()
	if l.isInSync(f) || f.fenced {
		return
	}
	l.r.Sleep(isrPause)
	l.r.Cut(realLeader, 1)
	l.fetch(f, l.end())
	l.joining = []int32{f.id}
	l.write()
	for _, other := range where(l.followers, l.isInSync) {
		l.fetch(other, l.end())
	}
	l.compare()
	beat := f.heartbeat()
	beat.WantFence = l.r.OneIn(2)
	l.r.Step("the leader reaches the controller again, which has fenced follower %d: %t", f.id, beat.WantFence)
	l.r.Expect(f.send(beat))
	l.r.Mend()
	l.r.Agree()
	l.r.Within(scenario.Patience, func() string {
		if l.r.Process(realLeader).Replicas().AsksForISR() {
			return "the leader still asks for another ISR"
		}
		return ""
	})
	f.fenced, l.joining = beat.WantFence, nil
	l.review(f)
}

// endOf returns where an epoch ends in the log.
func (l *leader) endOf(epoch int32) int64 {
	end, _ := slices.BinarySearchFunc(l.epochs, epoch+1, cmp.Compare)
	return max(int64(end), l.start)
}

// compareEndOf compares what the leader says of an epoch. It may name any epoch that has no records after the last one that has.
func (l *leader) compareEndOf(asked, epoch int32, end int64) {
	if end != l.endOf(asked) || epoch > asked || epoch < 0 || end > l.start && epoch < l.epochs[end-1] {
		l.r.Wrong("asked for epoch %d, the leader says that epoch %d ends at %d; its log starts at %d, and has the epochs %d", asked, epoch, end, l.start, l.epochs)
	}
}
