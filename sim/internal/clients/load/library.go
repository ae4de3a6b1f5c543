package load

import (
	"time"

	"barnabas/core/record"
	"barnabas/sim/plan"
)

// library is what a client library does, whatever its configs. The comments in libraries name the
// place in its source.
type library struct {
	maxRequestBytes  int // 0 means that a request has one batch
	maxBatchRecords  int // 0 means no limit
	maxBufferRecords int // 0 means no limit
	// maxInFlightRecords stops an idempotent producer from sending to a partition. 0 means no limit.
	maxInFlightRecords int
	reservesBatch      bool // each batch takes at least batch.size of the buffer
	// Without keys, a producer changes its partition after stickyTime, or else after stickyBytes, or else
	// after batch.size.
	stickyTime  time.Duration
	stickyBytes int
	// weigh returns the odds of becoming the sticky partition.
	weigh func(q *queue, longestQueue int) int

	metadataMinAge time.Duration

	prefetches     bool // it fetches although the application has not yet taken the previous records
	cancelsFetches bool // a new assignment ends the fetches in flight
	// fetchTimeout returns how long a consumer waits for the response to a fetch that the broker may hold.
	fetchTimeout func(requestTimeout, fetchWait time.Duration) time.Duration
	// commitsBeforeJoin means that a classic member commits before each JoinGroup, instead of before it
	// gives up partitions, and that its commit interval begins again with each generation.
	commitsBeforeJoin bool
	// firstHeartbeat returns when a classic member sends its first heartbeat in a generation.
	firstHeartbeat func(m *member) time.Duration
}

var libraries = map[string]library{
	// RecordAccumulator, BuiltInPartitioner and ConsumerCoordinator.
	"java": {
		maxRequestBytes: 1 << 20, reservesBatch: true, commitsBeforeJoin: true,
		fetchTimeout:   func(timeout, _ time.Duration) time.Duration { return timeout },
		weigh:          func(q *queue, longestQueue int) int { return longestQueue + 1 - q.unsent() },
		firstHeartbeat: func(m *member) time.Duration { return m.spec.Heartbeat },
	},
	// rd_kafka_toppar_producer_serve, rd_kafka_msg_sticky_partition and rd_kafka_cgrp_join_state_serve.
	"librdkafka": {
		maxBatchRecords: 10_000, maxBufferRecords: 100_000, maxInFlightRecords: 5, stickyTime: 10 * time.Millisecond, prefetches: true,
		fetchTimeout:   func(timeout, wait time.Duration) time.Duration { return timeout + wait },
		weigh:          func(*queue, int) int { return 1 },
		firstHeartbeat: func(m *member) time.Duration { return m.spec.Heartbeat - m.now().Sub(m.lastHeartbeat) },
	},
	// defaultCfg, sink.createReq, uniformBytesTopicPartitioner and groupConsumer.heartbeat.
	"franz-go": {
		maxRequestBytes: 100 << 20, maxBufferRecords: 50_000, stickyBytes: 64 << 10, metadataMinAge: 5 * time.Second, cancelsFetches: true,
		// Half of the request timeout is produceTimeout, which does not apply to a fetch.
		fetchTimeout: func(timeout, wait time.Duration) time.Duration { return timeout/2 + wait },
		weigh:        func(q *queue, _ int) int { return 1 + 1<<20/(q.records+1) },
		firstHeartbeat: func(m *member) time.Duration {
			if m.isCooperative() {
				return min(500*time.Millisecond, m.spec.Heartbeat)
			}
			return m.spec.Heartbeat
		},
	},
}

// clientsOf returns the configs of a load's clients, also if the plan has no line for them.
func clientsOf(l *plan.Load) plan.LoadClients {
	if l.Clients != nil {
		return *l.Clients
	}
	const backoff = 100 * time.Millisecond
	return plan.LoadClients{
		Library: "java", MaxInFlight: 5, Backoff: backoff, MaxBackoff: backoff, FetchMinBytes: 1,
		FetchWait:  min(500*time.Millisecond, l.Timeout/2),
		BatchBytes: record.HeaderBytes + l.Records*recordBytes(l), IsIdempotent: l.Acks == -1,
	}
}
