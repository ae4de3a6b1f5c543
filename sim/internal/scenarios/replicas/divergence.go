package replicas

// The divergence scenario tracks each broker's log and which records are committed. Each round runs
// a different set of brokers, often just one, and the leader appends records that the others never
// receive. The next leader must have all committed records unless an unclean election was
// requested, and its followers must end up with exactly its log.

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

const divergenceTopic = "history"

func divergenceSetup(d *scenario.Draws) scenario.Setup {
	// the model checks these itself, allowing for unclean elections
	unchecked := []string{"InSyncHasCommitted", "LeaderHasCommitted"}
	return scenario.Setup{Brokers: 4, Voters: 1, Apart: true, AllowedViolations: unchecked}.With("replica.selector.class", rackAwareSelector,
		"broker.session.timeout.ms", "1000", "broker.heartbeat.interval.ms", "300", "replica.fetch.max.bytes", scenario.Pick(d, "1", "200", "1048576"))
}

type divergenceModel struct {
	r            *scenario.Run
	logs         map[int32][]string // by broker: the leader epoch and value of each record from offset 0
	committed    []string
	minISR       int // 0 if not set
	recordCount  int
	deletedBelow int64 // upper bound for every log start offset
}

func playDivergence(r *scenario.Run) {
	h := &divergenceModel{r: r, logs: map[int32][]string{}}
	r.MakeTopicOn(divergenceTopic, [][]int32{scenario.Shuffled(r, r.Brokers())})
	for range 6 {
		h.runRound(scenario.Shuffled(r, r.Brokers())[:scenario.Pick(r, 1, 1, 1, 2)])
		if r.OneIn(3) {
			h.minISR = r.Below(3)
			r.Step("set min.insync.replicas to %d", h.minISR)
			r.Set(scenario.TopicSettings, divergenceTopic, "min.insync.replicas", countOrNone(h.minISR))
		}
		h.write()
		if h.compare(); h.canCommit() && r.OneIn(4) {
			below := int64(len(h.committed) - r.Below(min(3, len(h.committed)+1)))
			h.deletedBelow = max(h.deletedBelow, below)
			r.Step("delete the records below %d", below)
			request := protocoltest.DeleteRecords(divergenceTopic, 0, below, time.Hour)
			r.Expect(scenario.Call[protocol.Message](r.To(h.leader()), request, scenario.Latest))
		}
	}
	h.runRound(r.Brokers())
	h.compare()
}

func (h *divergenceModel) leader() int32 { return h.r.Leader(divergenceTopic, 0) }

func (h *divergenceModel) canCommit() bool { return len(h.r.Serving()) >= cmp.Or(h.minISR, 2) }

// runRound makes exactly the brokers in next run. Followers stop first, so that only the leader has
// its last records.
func (h *divergenceModel) runRound(next []int32) {
	r, leader := h.r, h.leader()
	r.Step("run brokers %d instead of %d; the leader is %d", next, r.Serving(), leader)
	for _, id := range without(without(r.Serving(), next...), leader) {
		h.stopOrKill(id)
	}
	h.write()
	stays := slices.Contains(next, leader)
	if !stays {
		h.stopOrKill(leader)
	}
	coming := without(next, r.Serving()...)
	if stays && len(coming) > 0 && r.OneIn(3) {
		r.Wipe(coming[0])
	}
	r.Start(coming...)
	r.Settle()
	if h.leader() == noBrokerID {
		r.Step("an unclean election among %d", next)
		elect(r, divergenceTopic, uncleanElection)
		r.Settle()
		h.committed = nil
	}
	log := h.logs[h.leader()]
	if len(log) < len(h.committed) || !slices.Equal(log[:len(h.committed)], h.committed) {
		r.Wrong("leader %d has log %q, which lacks committed records of %q", h.leader(), log, h.committed)
	}
	h.awaitReplication(log)
}

// stopOrKill kills a broker or shuts it down. If another broker is running, a controlled shutdown
// must give up leadership and ISR membership without waiting for the session to expire.
func (h *divergenceModel) stopOrKill(id int32) {
	if !h.r.OneIn(4) || len(h.r.Serving()) == 1 {
		h.r.Kill(id)
		return
	}
	h.r.Stop(id)
	if p := h.r.Partition(divergenceTopic, 0); p.Leader == id || p.IsInISR(id) {
		h.r.Wrong("broker %d has shut down, but the partition still has leader %d and ISR %d", id, p.Leader, p.ISR)
	}
}

// write appends up to three batches with acks=1.
func (h *divergenceModel) write() {
	log := slices.Clone(h.logs[h.leader()])
	for range h.r.Below(4) {
		var values []string
		for range h.r.Between(1, 3) {
			h.recordCount++
			values = append(values, fmt.Sprint(h.recordCount))
		}
		request := h.r.ProduceRequest(divergenceTopic, 0, h.r.Values(values...).Bytes())
		request.Acks = 1
		response := scenario.Call[*protocol.ProduceResponse](h.r.To(h.leader()), request, scenario.Latest)
		h.r.Expect(response)
		scenario.Same(h.r, "the offset of a batch", response.Responses[0].PartitionResponses[0].BaseOffset, int64(len(log)))
		for _, value := range values {
			log = append(log, formatEntry(h.r.Partition(divergenceTopic, 0).LeaderEpoch, []byte(value)))
		}
	}
	h.awaitReplication(log)
}

func formatEntry(epoch int32, value []byte) string { return fmt.Sprintf("%d/%s", epoch, value) }

// awaitReplication waits until every running broker has as many records as log, and the leader
// knows it.
func (h *divergenceModel) awaitReplication(log []string) {
	for _, id := range h.r.Serving() {
		h.logs[id] = log
		h.r.Within(scenario.RecoveryTimeout, func() string {
			_, got := replicaAt(h.r, h.leader(), divergenceTopic, 0).FollowerOffsets(id)
			if end := replicaAt(h.r, id, divergenceTopic, 0).Log.DurableEnd(); int(end) != len(log) || id != h.leader() && got != end {
				return fmt.Sprintf("the log of broker %d ends at %d (%d as seen by the leader), want %d",
					id, end, got, len(log))
			}
			return ""
		})
	}
}

// compare reads the log from every running broker with follower fetching and compares it with the
// model. Followers must learn the high watermark promptly.
func (h *divergenceModel) compare() {
	if !h.canCommit() {
		return
	}
	h.committed = h.logs[h.leader()]
	for _, id := range h.r.Serving() {
		p := replicaAt(h.r, id, divergenceTopic, 0)
		h.r.Within(200*time.Millisecond, func() string {
			start := replicaAt(h.r, h.leader(), divergenceTopic, 0).Log.Start()
			if int(p.HighWatermark()) != len(h.committed) || p.Log.Start() < start || int64(p.Log.Start()) > h.deletedBelow {
				return fmt.Sprintf("broker %d has log start offset %d and high watermark %d; the leader has %d and %d",
					id, p.Log.Start(), p.HighWatermark(), start, len(h.committed))
			}
			return ""
		})
		scenario.Same(h.r, fmt.Sprintf("the log of broker %d", id), h.read(id, int64(p.Log.Start())), h.committed[p.Log.Start():])
	}
}

func (h *divergenceModel) read(id int32, from int64) (log []string) {
	for from < int64(len(h.committed)) {
		response := scenario.Call[*protocol.FetchResponse](h.r.To(id), h.r.FetchRequest(divergenceTopic, 0, from), scenario.Latest)
		h.r.Expect(response)
		batches, err := scenario.ParseBatches(response.Responses[0].Partitions[0].Records.Bytes)
		if err != nil || len(batches) == 0 || batches[0].Last < from {
			h.r.Wrong("broker %d has no batch for offset %d: %v", id, from, err)
		}
		for _, b := range batches {
			for _, one := range filter(b.Records, func(one scenario.Record) bool { return one.Offset >= from }) {
				log = append(log, formatEntry(b.LeaderEpoch, one.Value))
			}
			from = b.Last + 1
		}
	}
	return log
}
