package tiered

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/storage"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
	"barnabas/sim/simstore"
)

// harness sends a scenario's requests, and keeps the models up to date.
type harness struct {
	*scenario.Run
	store     *simstore.Store
	serial    int          // makes each record value unique
	timestamp func() int64 // chooses the timestamp of a record
	// isStoreUnreliable allows remote reads to fail for up to recoveryTime.
	isStoreUnreliable bool
}

func newHarness(r *scenario.Run) *harness {
	return &harness{Run: r, store: r.Store(), timestamp: r.Wall}
}

// unless returns "" if the condition holds, and otherwise the reason, as Run.Within expects.
func unless(holds bool, format string, arguments ...any) string {
	if holds {
		return ""
	}
	return fmt.Sprintf(format, arguments...)
}

func without(ids []int32, others ...int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return slices.Contains(others, id) })
}

// segmentBytes is the segment size of all topics. A segment has about four batches.
const segmentBytes = 1024

// The topic configs that scenarios change most.
const (
	tieredConfig     = "remote.storage.enable"
	localBytesConfig = "local.retention.bytes"
	localAgeConfig   = "local.retention.ms"
)

// topicConfigs returns the configs of a tiered topic that keeps its records forever, and evicts
// each closed segment. Both overrides and the result are alternating names and values.
func topicConfigs(overrides []string) []string {
	configs := slices.Clone(overrides)
	defaults := []string{
		tieredConfig, "true", localBytesConfig, "0", "retention.ms", "-1", "internal.segment.bytes", itoa(segmentBytes),
	}
	for pair := range slices.Chunk(defaults, 2) {
		if !slices.Contains(overrides, pair[0]) {
			configs = append(configs, pair...)
		}
	}
	return configs
}

// createTopic creates a topic with one partition on all brokers, and with topicConfigs.
func (h *harness) createTopic(name string, overrides ...string) *partition {
	return h.createTopicOn(name, [][]int32{scenario.Shuffled(h, h.Brokers())}, overrides...)[0]
}

func (h *harness) createTopicOn(name string, replicas [][]int32, overrides ...string) (partitions []*partition) {
	h.Step("create topic %s on brokers %d with configs %v", name, replicas, overrides)
	id := h.MakeTopicOn(name, replicas, topicConfigs(overrides)...)
	for i := range replicas {
		partitions = append(partitions, &partition{topic: name, topicID: id, index: int32(i)})
	}
	return partitions
}

func (h *harness) setConfig(p *partition, name, value string) {
	h.Step("set %s=%s for topic %s", name, value, p.topic)
	h.Set(scenario.TopicSettings, p.topic, name, value)
}

func (h *harness) leader(p *partition) int32      { return h.Leader(p.topic, p.index) }
func (h *harness) leaderEpoch(p *partition) int32 { return h.Partition(p.topic, p.index).LeaderEpoch }

// servingReplicas returns the serving brokers that have a replica of the partition.
func (h *harness) servingReplicas(p *partition) []int32 {
	replicas := h.Partition(p.topic, p.index).Replicas
	return slices.DeleteFunc(h.Serving(), func(id int32) bool { return !slices.Contains(replicas, id) })
}

// logAt returns a running broker's log of the partition, or nil. Scenarios use it to observe what
// followers do not tell clients.
func (h *harness) logAt(broker int32, p *partition) *storage.Log {
	if process := h.Process(broker); process != nil && process.Replicas() != nil {
		if replica := process.Replicas().Find(p.topicID, p.index); replica != nil {
			return replica.Log
		}
	}
	return nil
}

// padding fills up record values.
const padding = "."

func (h *harness) randomBatch() scenario.Batch {
	var b scenario.Batch
	for range h.Between(1, 3) {
		h.serial++
		value := itoa(h.serial) + strings.Repeat(padding, h.Between(20, 140))
		b.Records = append(b.Records, scenario.Record{Time: h.timestamp(), Value: []byte(value)})
	}
	return b
}

// produce sends a batch to a broker, and returns its base offset.
func (h *harness) produce(p *partition, broker int32, b *scenario.Batch, transactionalID string) int64 {
	const lastVersionWithExplicitTransactions = 11
	encoded := b.Bytes()
	request := h.ProduceRequest(p.topic, p.index, encoded)
	if b.Size = len(encoded); transactionalID != "" {
		request.TransactionalId = protocol.String(transactionalID)
	}
	response := scenario.Call[*protocol.ProduceResponse](h.To(broker), request, lastVersionWithExplicitTransactions)
	h.Expect(response)
	return response.Responses[0].PartitionResponses[0].BaseOffset
}

// writeAt appends a batch at a broker that considers itself the leader of the epoch.
func (h *harness) writeAt(p *partition, broker, epoch int32, b scenario.Batch) {
	b.LeaderEpoch = epoch
	p.skipGap(epoch)
	scenario.Same(h.Run, "base offset of a batch", h.produce(p, broker, &b, ""), p.end)
	p.append(b, nil)
}

// write appends random batches.
func (h *harness) write(p *partition, batches int) {
	for range batches {
		h.writeAt(p, h.leader(p), h.leaderEpoch(p), h.randomBatch())
	}
}

// writeSegments appends enough batches to close that many segments.
func (h *harness) writeSegments(p *partition, segments int) {
	for from := p.end; p.bytesIn(from, p.end) <= segments*segmentBytes; {
		h.write(p, 1)
	}
}

// awaitEvicted waits until the leader keeps at most one segment below the last stable offset, and
// checks that the store has the rest. A follower may keep another, because its segments can end at
// other offsets. Requires: local.retention.bytes=0.
func (h *harness) awaitEvicted(p *partition) {
	for _, id := range h.servingReplicas(p) {
		limit := 2 * segmentBytes
		if id == h.leader(p) {
			limit = segmentBytes
		}
		h.Within(h.patience(), func() string {
			localStart := max(p.start, int64(h.logAt(id, p).LocalStart()))
			kept := p.bytesIn(localStart, p.readLimit(true))
			return unless(kept <= limit, "broker %d keeps %d stable bytes of %v, from offset %d", id, kept, p, localStart)
		})
	}
	h.checkEvictedIsStored(p)
}

// checkEvictedIsStored checks that the store has all records that a serving replica has evicted.
func (h *harness) checkEvictedIsStored(p *partition) {
	stored := h.storedEnd(p, p.start)
	for _, id := range h.servingReplicas(p) {
		if localStart := int64(h.logAt(id, p).LocalStart()); localStart > stored {
			h.Wrong("broker %d has local start offset %d for %v, but no object has offset %d", id, localStart, p, stored)
		}
	}
}

func (h *harness) patience() time.Duration {
	if h.isStoreUnreliable {
		return 5 * recoveryTime
	}
	return scenario.RecoveryTimeout
}

// deleteRecords first waits for a new leader's high watermark, above which the request must fail.
func (h *harness) deleteRecords(p *partition, below int64) {
	h.Within(scenario.RecoveryTimeout, func() string {
		committed := h.Process(h.leader(p)).Replicas().Find(p.topicID, p.index).HighWatermark()
		return unless(int64(committed) >= below, "the high watermark of %v is %d", p, committed)
	})
	h.Expect(h.deleteRecordsAt(p, h.leader(p), below, scenario.RecoveryTimeout))
}

// deleteRecordsAt sends DeleteRecords to a broker that considers itself the leader.
func (h *harness) deleteRecordsAt(p *partition, broker int32, below int64, timeout time.Duration) protocol.Message {
	h.Step("broker %d deletes the records of %v below offset %d", broker, p, below)
	request := protocoltest.DeleteRecords(p.topic, p.index, below, timeout)
	p.start = max(p.start, below)
	return scenario.Call[*protocol.DeleteRecordsResponse](h.To(broker), request, scenario.Latest)
}

// randomOffset returns an offset in [from, to].
func (h *harness) randomOffset(from, to int64) int64 { return int64(h.Between(int(from), int(to))) }

// changeLeader moves the leadership or restarts the leader. All nodes must be serving.
func (h *harness) changeLeader(p *partition) {
	h.Calm()
	if others := without(h.servingReplicas(p), h.leader(p)); len(others) > 0 && !h.OneIn(4) {
		h.lead(p, scenario.Pick(h, others...))
		h.Calm()
		return
	}
	h.Step("restart the leader of %v", p)
	h.Restart(h.leader(p))
}

func (h *harness) lead(p *partition, broker int32) {
	h.Step("make broker %d the leader of %v", broker, p)
	h.ElectLeader(p.topic, p.index, broker)
}

// electUnclean requests an unclean election if the partition has no leader. Listings fail meanwhile,
// and the operator accepts the loss, so that the leader diverges from the object store.
func (h *harness) electUnclean(p *partition) {
	if h.Settle(); h.leader(p) >= 0 {
		return
	}
	intercept := h.store.Intercept
	h.store.Intercept = func(r *simstore.Request) {
		if r.Op == simstore.OpList && p.owns(r.Name) {
			r.Effect = simstore.Down
		} else if intercept != nil {
			intercept(r)
		}
	}
	h.requestUncleanElection(p)
	row := h.awaitFailedRecovery(p)
	ops.AcceptLoss(h.Run, h.leader(p), row)
	h.store.Intercept = intercept
	h.Settle()
}

// awaitFailedRecovery waits until the elected leader offers to give up the uploaded records.
func (h *harness) awaitFailedRecovery(p *partition) (row protocol.DescribeLogDirsBlocked) {
	h.Within(scenario.RecoveryTimeout, func() string {
		if h.leader(p) < 0 {
			return fmt.Sprintf("%v has no leader", p)
		}
		row = ops.AwaitBlocked(h.Run, h.leader(p), storeRecoveryState)[0]
		return unless(row.Loss != nil, "%v offers no way out: %s", p, row.Cause)
	})
	return row
}

func (h *harness) requestUncleanElection(p *partition) {
	h.Step("an unclean election for %v among brokers %d", p, h.Serving())
	request := protocoltest.ElectLeader(protocoltest.Unclean, p.topic, p.index, time.Minute)
	h.Expect(scenario.CallController[*protocol.ElectLeadersResponse](h.Run, request, scenario.Latest))
}

// runOneOf runs one of the actions at random.
func (h *harness) runOneOf(actions ...func()) { scenario.Pick(h, actions...)() }

// takeStoreOver does what barnabas cluster confirm-recovery --take-over-store adds to the confirmation.
func (h *harness) takeStoreOver() {
	h.Step("the cluster takes the store over")
	release := protocoltest.IncrementalAlterConfigs(config.ResourceBroker, "", "recovery.hold.store", "")
	release.Resources[0].Configs[0].ConfigOperation = 1 // delete
	h.Expect(scenario.CallController[*protocol.IncrementalAlterConfigsResponse](h.Run, release, scenario.Latest))
}
