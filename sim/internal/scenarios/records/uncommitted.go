package records

// A follower stalls, so that the leader's log grows far beyond its high watermark. Retention and
// compaction must neither remove nor count those records, because the next leader may lack them.

import (
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func uncommittedSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 3, Voters: 1, Apart: true}.With(
		"log.cleaner.backoff.ms", itoa(cleanerBackoff.Milliseconds()), "log.retention.check.interval.ms", "50",
		"replica.lag.time.max.ms", "60000", "replica.fetch.wait.max.ms", "50")
}

func playUncommitted(r *scenario.Run) {
	const topic = "stalled"
	brokers, policy := scenario.Shuffled(r, r.Brokers()), scenario.Pick(r, "compact", "delete", "compact,delete")
	leader, follower := brokers[0], brokers[1]
	r.MakeTopicOn(topic, [][]int32{brokers}, "cleanup.policy", policy, "min.cleanable.dirty.ratio", "0",
		"internal.segment.bytes", "1024", "retention.bytes", "2048")
	batch := func(value string) *scenario.Batch {
		b := r.Values(value + strings.Repeat(".", r.Below(600)))
		b.Records[0].Key = []byte("key")
		return b
	}
	committed := batch("committed")
	end := r.Write(topic, 0, committed) + 1
	r.Sleep(maxPassTime) // the replicas agree on their limits (rule S28)

	r.Step("block traffic between leader %d and follower %d, and write with cleanup.policy=%s", leader, follower, policy)
	r.Cut(leader, follower)
	for range 16 {
		request := r.ProduceRequest(topic, 0, batch("uncommitted").Bytes())
		request.Acks = 1
		r.Expect(scenario.Call[*protocol.ProduceResponse](r.To(leader), request, scenario.Latest))
		r.Sleep(cleanerBackoff)
		scenario.Same(r, "latest offset", r.Offset(topic, 0, scenario.End, false), end)
		scenario.Same(r, "log start offset", r.Offset(topic, 0, scenario.Earliest, false), 0)
		scenario.Same(r, "committed records", len(r.Read(topic, 0, 0, false)), 1)
	}
	r.Mend()
	r.Calm()
}
