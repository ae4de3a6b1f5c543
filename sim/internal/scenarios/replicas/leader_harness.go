package replicas

// In the leader scenarios one real broker leads one partition, and its followers are fake brokers.
// Each record is a separate batch whose value is its offset.

import (
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

const (
	leaderTopic       = "led"
	realLeader  int32 = 2 // node 1 is the controller
)

// leaderHarnessSetup returns a cluster with the given number of followers. Fake followers do not
// store what they claim to have, so the invariants about their disks are disabled.
func leaderHarnessSetup(followers int) scenario.Setup {
	return scenario.Setup{Brokers: 2 + followers, Voters: 1, Apart: true, AllowedViolations: []string{"InSyncHasCommitted", "LostWithoutReason"}}.
		With("broker.session.timeout.ms", neverMillis, "broker.heartbeat.interval.ms", "2000")
}

type leaderHarness struct {
	r         *scenario.Run
	followers []*follower
	epochs    []int32 // the leader epoch of each record
	epoch     int32
}

// follower is a fake broker and the leader's view of its log. Both offsets are -1 until it has
// fetched in the current leader epoch.
type follower struct {
	*fakeBroker
	start, end int64
	fenced     bool
	isNew      bool // the follower's current incarnation has not fetched yet
}

func newLeaderHarness(r *scenario.Run) *leaderHarness {
	l := &leaderHarness{r: r}
	for _, s := range startFakeBrokers(r, r.Brokers()[1:]...) {
		l.followers = append(l.followers, &follower{fakeBroker: s, start: -1, end: -1})
	}
	createTopic(r, leaderTopic, [][]int32{r.Brokers()})
	return l
}

func (l *leaderHarness) logEnd() int64 { return int64(len(l.epochs)) }

func (l *leaderHarness) replica() *replica.Partition {
	return replicaAt(l.r, realLeader, leaderTopic, 0)
}

// replicaAt returns a broker's replica of a partition, or nil.
func replicaAt(r *scenario.Run, broker int32, topic string, index int32) *replica.Partition {
	return r.Process(broker).Replicas().Find(r.TopicID(topic), index)
}

// produceRequest returns the request for the next record.
func (l *leaderHarness) produceRequest(acks int16, timeout time.Duration) *protocol.ProduceRequest {
	request := l.r.ProduceRequest(leaderTopic, 0, l.r.Values(strconv.FormatInt(l.logEnd(), 10)).Bytes())
	request.Acks, request.TimeoutMs = acks, int32(timeout.Milliseconds())
	return request
}

// write appends a record with acks=1.
func (l *leaderHarness) write() {
	response := scenario.Call[*protocol.ProduceResponse](l.r.To(realLeader), l.produceRequest(1, time.Minute), scenario.Latest)
	l.r.Expect(response)
	scenario.Same(l.r, "the offset of a record", response.Responses[0].PartitionResponses[0].BaseOffset, l.logEnd())
	l.epochs = append(l.epochs, l.epoch)
}

// fetchRequest returns the fetch of a follower whose log matches the leader's up to offset.
func (l *leaderHarness) fetchRequest(f *follower, offset int64) *protocol.FetchRequest {
	request := l.r.FetchRequest(leaderTopic, 0, offset)
	request.ReplicaState = protocol.FetchReplicaState{ReplicaId: f.id, ReplicaEpoch: f.epoch}
	row := &request.Topics[0].Partitions[0]
	if row.CurrentLeaderEpoch, row.LogStartOffset = l.epoch, max(f.start, 0); offset > 0 {
		row.LastFetchedEpoch = l.epochs[offset-1]
	}
	return request
}

func (l *leaderHarness) sendFetch(request *protocol.FetchRequest) *protocol.FetchResponse {
	return scenario.Call[*protocol.FetchResponse](l.r.To(realLeader), request, scenario.Latest)
}

// compareRecords checks that the records in a response start at from and stay below limit. The
// leader may return only a prefix.
func (l *leaderHarness) compareRecords(row *protocol.FetchPartitionData, from, limit int64) {
	batches, err := scenario.ParseBatches(row.Records.Bytes)
	if err != nil || from < limit && len(batches) == 0 || int64(len(batches)) > max(limit-from, 0) {
		l.r.Wrong("a fetch of offsets [%d, %d) returned %d batches: %v", from, limit, len(batches), err)
	}
	for i, b := range batches {
		if at := from + int64(i); b.First != at || b.LeaderEpoch != l.epochs[at] || string(b.Records[0].Value) != strconv.FormatInt(at, 10) {
			l.r.Wrong("fetched batch: %s", violation.Mismatches("offset", b.First, at, "leader epoch", b.LeaderEpoch, l.epochs[at],
				"value", b.Records[0].Value, strconv.FormatInt(at, 10)))
		}
	}
}
