package workload

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/clients/client"
)

// StartBoundedTopic overwrites keys in a compact,delete topic, whose newest values take about two
// thirds of retention.bytes. Whether a replica exceeds the limit then depends on its compaction. The
// workload has no model: the run ends with a comparison of the replicas and of their start offsets.
func StartBoundedTopic(c *client.Client, plan CompactedTopicPlan) {
	k := &CompactedTopic{client: c, plan: plan}
	c.Go("bounded topic", k.runBounded)
}

func (k *CompactedTopic) runBounded(t *task.Task) {
	const keys, maxValueBytes, maxBytes = 24, 1000, 20000
	random := func(n, purpose uint64) uint64 {
		return k.client.Random(n, StreamCompactedTopic, k.writes, purpose)
	}
	k.createTopic(t, "cleanup.policy", "compact,delete", "retention.bytes", fmt.Sprint(maxBytes))
	for ; k.client.Now() < k.plan.StopAt; k.writes++ {
		b := record.NewBuilder(nil, 0, -1)
		b.Append(k.client.Hooks().WallClock(), fmt.Append(nil, "key ", random(keys, 2)),
			fmt.Appendf(nil, "%0*d", int(random(maxValueBytes, 3)), k.writes))
		retryOnLeader(k, t, protocoltest.Produce(k.plan.Topic, 0, b.Finish(0), time.Second), 9, func(m *protocol.ProduceResponse) bool {
			return m.Responses[0].PartitionResponses[0].ErrorCode == protocol.ErrNone
		})
		t.Sleep(k.client.Now().Add(time.Duration(random(uint64(150*time.Millisecond), 4))))
	}
}
