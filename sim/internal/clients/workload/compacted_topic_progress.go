package workload

import (
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
)

// The final check verifies that compaction completes. The client configures the topic to be
// compacted as soon as anything is dirty, writes a few more batches, and then only rolls segments,
// which triggers compaction passes. Within compactionTimeout, all overwritten records and expired
// tombstones must be gone.
const (
	finalWrites            = 12
	compactionPollInterval = 300 * time.Millisecond
	compactionTimeout      = 2 * time.Minute
)

// checkCompactionCompletes runs the final check described above.
func (k *CompactedTopic) checkCompactionCompletes(t *task.Task) {
	k.compactEagerly(t)
	from := k.model.End() // older tombstones may have a delete horizon from the previous config
	for range finalWrites {
		k.writeRandomBatch(t)
	}
	k.client.Hooks().CountCheck("CompactionUndone", true)
	to, until := k.model.End(), k.client.Now().Add(compactionTimeout)
	for {
		k.rollSegment(t)
		t.Sleep(k.client.Now().Add(compactionPollInterval))
		left := k.model.FindUncompacted(k.readAll(t), from, to)
		if left == "" {
			return
		}
		if k.client.Now() >= until {
			k.client.Hooks().Violate("CompactionUndone", k.client.Hooks().Subjects.Sprintf("%s: after %v of compaction, %s",
				violation.Topic(k.plan.Topic), compactionTimeout, left))
			return
		}
	}
}

// compactEagerly configures the topic to be compacted without delay, and its tombstones to be
// removed by the next pass.
func (k *CompactedTopic) compactEagerly(t *task.Task) {
	request := protocoltest.IncrementalAlterConfigs(client.ResourceTopic, k.plan.Topic,
		"min.cleanable.dirty.ratio", "0", "min.compaction.lag.ms", "0", "delete.retention.ms", "0")
	retryOnLeader(k, t, request, 1, func(m *protocol.IncrementalAlterConfigsResponse) bool {
		return m.Responses[0].ErrorCode == protocol.ErrNone
	})
	k.plan.TombstoneRetention = 0
}

// rollSegment writes a segment's worth of records with a single key.
func (k *CompactedTopic) rollSegment(t *task.Task) {
	for range 5 {
		r := ledger.KeyedRecord{Key: "filler", Value: strings.Repeat("=", 1000)}
		b, now := record.NewBuilder(nil, 0, -1), k.client.Hooks().WallClock()
		b.SetProducer(k.producers[0].id, k.producers[0].epoch, k.producers[0].sequence)
		b.Append(now, []byte(r.Key), []byte(r.Value))
		k.produceAndRecord(t, &k.producers[0], b, []ledger.KeyedRecord{r}, now)
	}
}
