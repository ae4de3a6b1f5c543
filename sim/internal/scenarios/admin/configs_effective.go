package admin

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
	"time"

	"barnabas/core/compress"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/sim/scenario"
)

// This file checks that brokers apply the effective configs. Most log configs have visible effects
// only after hours or gigabytes, so the model is compared with the config of each open replica.
// Probe batches and heartbeats verify the remaining configs.

// checkReplicas compares the configs of all replicas on live brokers with the model.
func (w *configsWalk) checkReplicas() {
	r := w.r
	for _, id := range r.Serving() {
		for _, topic := range w.topics {
			p, v := r.Process(id).Replicas().Find(r.TopicID(topic), 0), w.view(resource{resourceTopic, topic}, brokerName(id))
			if p == nil {
				continue
			}
			if want := v.logConfig(); !p.Log.HasConfig(want) {
				r.Wrong("the log of %s on broker %d does not use the config %+v", topic, id, want)
			}
			scenario.Same(r, fmt.Sprintf("batch rules of %s on broker %d", topic, id), p.Rules, v.batchRules())
			if _, replicas, lower := p.ReplicaCounts(); p.IsLeader() {
				scenario.Same(r, "in-sync replicas that "+topic+" requires", lower, min(replicas, int(v.number("min.insync.replicas"))))
			}
		}
	}
}

// duration returns the effective value of a time config, capped at the largest Duration.
func (v configView) duration(name string) time.Duration {
	return time.Duration(min(v.number(name), math.MaxInt64/int64(time.Millisecond))) * time.Millisecond
}

func (v configView) hasPolicy(policy string) bool {
	return slices.Contains(splitList(v.value("cleanup.policy")), policy)
}

// scaled returns the integer part of decimal times factor.
func scaled(decimal string, factor int64) int64 {
	n, _ := new(big.Rat).SetString(decimal)
	n.Mul(n, big.NewRat(factor, 1))
	if whole := new(big.Int).Quo(n.Num(), n.Denom()); whole.IsInt64() {
		return whole.Int64()
	}
	return math.MaxInt64
}

func (v configView) logConfig() storage.LogConfig {
	c := storage.LogConfig{
		SegmentBytes: int(v.number("segment.bytes")), SegmentAge: v.duration("segment.ms"), SegmentJitter: v.duration("segment.jitter.ms"),
		IndexIntervalBytes: int(v.number("index.interval.bytes")), IndexBytesMax: int(v.number("segment.index.bytes")),
		Delete: v.hasPolicy("delete"), RetentionAge: v.duration("retention.ms"), RetentionBytes: v.number("retention.bytes"),
		FileDeleteDelay: v.duration("file.delete.delay.ms"), Compact: v.hasPolicy("compact"),
		DirtyMillionths: scaled(v.value("min.cleanable.dirty.ratio"), 1_000_000), DeleteRetention: v.duration("delete.retention.ms"),
		CompactionLag: v.duration("min.compaction.lag.ms"), CompactionDue: v.duration("max.compaction.lag.ms"),
	}
	isSet := func(s synonym) bool { return s.Source != sourceDefault }
	c.IsDefaultRetention = !slices.ContainsFunc(v.synonyms(v.spec(resourceTopic, "retention.ms")), isSet)
	switch c.FlushDelay = v.duration("flush.ms"); {
	case c.FlushDelay == 0:
		c.FlushRecords = 1
	case v.number("flush.messages") != math.MaxInt64:
		c.FlushRecords = v.number("flush.messages")
	}
	if bytes := v.number("internal.segment.bytes"); bytes > 0 {
		c.SegmentBytes = int(bytes)
	}
	c.CopyDisabled = strings.EqualFold(v.value("remote.log.copy.disable"), "true")
	c.DeleteOnDisable = strings.EqualFold(v.value("remote.log.delete.on.disable"), "true")
	c.LocalRetentionAge, c.LocalRetentionBytes = v.duration("local.retention.ms"), v.number("local.retention.bytes")
	const sameAsTotal = -2
	if v.number("local.retention.ms") == sameAsTotal {
		c.LocalRetentionAge = c.RetentionAge
	}
	if c.LocalRetentionBytes == sameAsTotal {
		c.LocalRetentionBytes = c.RetentionBytes
	}
	return c
}

func (v configView) batchRules() replica.ProduceConfig {
	codec := v.value("compression.type")
	specs := replica.ProduceConfig{
		MessageBytesMax: int(v.number("max.message.bytes")), SegmentBytesMax: int(v.number("segment.bytes")), KeyRequired: v.hasPolicy("compact"),
		LogAppendTime: v.value("message.timestamp.type") == "LogAppendTime", AsProduced: codec == "producer",
		BeforeMax: v.number("message.timestamp.before.max.ms"), AfterMax: v.number("message.timestamp.after.max.ms"),
		Level: int(v.number("compression." + codec + ".level")), RecordBytesMax: int(v.number("max.decompressed.message.bytes")),
	}
	for c := scenario.Uncompressed; c <= scenario.Zstd; c++ {
		if c.String() == codec {
			specs.Codec = compress.Codec(c)
		}
	}
	return specs
}

// probeTopic produces a batch near the leader's effective limits and checks how it was stored.
func (w *configsWalk) probeTopic(topic string) {
	const tenMinutes, fastLevelMax = 600_000, 9
	r, leader := w.r, w.r.Leader(topic, 0)
	specs := w.view(resource{resourceTopic, topic}, brokerName(leader)).batchRules()
	if specs.Level > fastLevelMax {
		return // creating an encoder of a higher level exceeds the time budget of a run
	}
	w.probes++
	ahead := scenario.Pick[int64](r, -tenMinutes, tenMinutes)
	record := scenario.Record{Time: r.Wall() + ahead, Key: scenario.Pick(r, nil, []byte("key"), []byte("key"))}
	bytes := batchOfSize(record, min(max(specs.MessageBytesMax, 300), 5000)+scenario.Pick(r, 0, 0, 1))
	r.Step("produce %d bytes with key %q to %s, timestamp %d ms ahead", len(bytes), record.Key, topic, ahead)
	var errs expectedErrors
	errs.addIf(len(bytes) > specs.MessageBytesMax, protocol.ErrMessageTooLarge)
	errs.addIf(record.Key == nil && specs.KeyRequired, protocol.ErrInvalidRecord)
	errs.addIf(!specs.LogAppendTime && (ahead > specs.AfterMax || -ahead > specs.BeforeMax), protocol.ErrInvalidTimestamp)
	if row := produce(r, leader, r.ProduceRequest(topic, 0, bytes)); errs.check(r, "produce", row.ErrorCode) {
		stored := r.ReadBatches(topic, 0, row.BaseOffset, false)
		scenario.Same(r, "number of stored batches", len(stored), 1)
		scenario.Same(r, "codec of the stored batch", stored[0].Codec, scenario.Codec(specs.Codec))
		scenario.Same(r, "whether the stored batch has LogAppendTime", stored[0].LogAppendTime, specs.LogAppendTime)
	}
}

// batchOfSize returns a batch of the given size, padding the record with a compressible value.
func batchOfSize(record scenario.Record, size int) []byte {
	b := scenario.Batch{Records: []scenario.Record{record}}
	b.Records[0].Value = []byte(strings.Repeat("v", size))
	b.Records[0].Value = b.Records[0].Value[len(b.Bytes())-size:]
	return b.Bytes()
}

// produce sends a Produce request for a single partition.
func produce(r *scenario.Run, broker int32, request *protocol.ProduceRequest) protocol.PartitionProduceResponse {
	return scenario.Call[*protocol.ProduceResponse](r.To(broker), request, scenario.Latest).Responses[0].PartitionResponses[0]
}

// kindOf returns a group's type: "a" is a consumer group, and all others are share groups.
func kindOf(group string) string {
	if group == "a" {
		return "consumer"
	}
	return "share"
}

// probeGroup joins a group and checks the heartbeat interval that the member receives.
func (w *configsWalk) probeGroup(group string) {
	r, v, kind, join := w.r, w.view(resource{resourceGroup, group}, ""), kindOf(group), joinShareGroup
	if kind == "consumer" {
		join = joinConsumerGroup
	}
	if !v.sessionExceedsHeartbeat(kind) { // the bounds have changed, so the broker's defaults apply
		v.own = nil
	}
	r.Step("join the %s group %s", kind, group)
	code, interval := join(r, group)
	expectedErrors{}.check(r, "heartbeat", code)
	scenario.Same(r, "heartbeat interval", int64(interval), v.bounded(kind+".heartbeat.interval.ms"))
}

// joinConsumerGroup sends a member's first heartbeat and returns the response's error code and
// heartbeat interval.
func joinConsumerGroup(r *scenario.Run, group string) (protocol.Error, int32) {
	request := protocoltest.JoinConsumerGroup(group, "member", time.Minute, "unknown")
	response := scenario.CallCoordinator[*protocol.ConsumerGroupHeartbeatResponse](r, scenario.GroupCoordinator, group, request, scenario.Latest)
	return response.ErrorCode, response.HeartbeatIntervalMs
}

// joinShareGroup sends a share group member's first heartbeat, and returns the response's error
// code and heartbeat interval.
func joinShareGroup(r *scenario.Run, group string) (protocol.Error, int32) {
	request := protocoltest.ShareGroupHeartbeat(group, "member", 0, "unknown")
	response := scenario.CallCoordinator[*protocol.ShareGroupHeartbeatResponse](r, scenario.GroupCoordinator, group, request, scenario.Latest)
	return response.ErrorCode, response.HeartbeatIntervalMs
}
