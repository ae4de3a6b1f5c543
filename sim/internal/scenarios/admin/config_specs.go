package admin

import (
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
)

// This file specifies configs as Kafka documents them: the type, the default, the broker configs
// that override the default, and sample valid and invalid values. Walks use no other values, so the
// model does not need a parser.

// The config type codes of DescribeConfigs.
const (
	typeUnknown  int8 = 0
	typeBool     int8 = 1
	typeString   int8 = 2
	typeInt      int8 = 3
	typeLong     int8 = 5
	typeDouble   int8 = 6
	typeList     int8 = 7
	typePassword int8 = 9
)

// configSpec is the model's specification of one config.
type configSpec struct {
	name           string
	kind           int8
	defaultValue   string   // a numeric config without a default is null
	valid, invalid []string // sample values; for a list, sample elements
	fallbacks      []string // the broker configs that supply the default, in descending order of precedence
	isReadOnly     bool     // a broker config that changes only with a restart
	hasNoEffect    bool     // a broker config that is ignored, so any value is stored and shown
}

const maxLong = "9223372036854775807"

// numberSpec returns the spec of an integer config, with sample values at and just beyond its
// bounds.
func numberSpec(name string, kind int8, defaultValue string, lower, upper int64, usual ...string) configSpec {
	plus := func(n, more int64) string { return new(big.Int).Add(big.NewInt(n), big.NewInt(more)).String() }
	return configSpec{
		name: name, kind: kind, defaultValue: defaultValue, valid: append(usual, plus(lower, 0), plus(upper, 0)),
		invalid: []string{plus(lower, -1), plus(lower, -1), plus(upper, 1), "1.5", ""},
	}
}

func longSpec(name, defaultValue string, lower int64, usual ...string) configSpec {
	return numberSpec(name, typeLong, defaultValue, lower, math.MaxInt64, usual...)
}

func intSpec(name, defaultValue string, lower int64, usual ...string) configSpec {
	return numberSpec(name, typeInt, defaultValue, lower, math.MaxInt32, usual...)
}

func boolSpec(name, defaultValue string) configSpec {
	return configSpec{name: name, kind: typeBool, defaultValue: defaultValue, valid: []string{"true", "false", "TRUE"}, invalid: []string{"yes", "1", ""}}
}

// enumSpec returns a spec whose sample values or list elements are given as space-separated
// strings.
func enumSpec(name string, kind int8, defaultValue, good, bad string) configSpec {
	return configSpec{name: name, kind: kind, defaultValue: defaultValue, valid: strings.Fields(good), invalid: strings.Fields(bad)}
}

func (u configSpec) withFallbacks(above ...string) configSpec {
	u.fallbacks = above
	return u
}

// withInvalid returns the spec with one more invalid value.
func (u configSpec) withInvalid(bad string) configSpec {
	u.valid, u.invalid = slices.DeleteFunc(slices.Clone(u.valid), func(v string) bool { return v == bad }), append(slices.Clone(u.invalid), bad, bad)
	return u
}

func (u configSpec) isOptional() bool {
	return u.defaultValue == "" && (u.kind == typeInt || u.kind == typeLong)
}

// accepts reports whether a value built from the samples is valid.
func (u configSpec) accepts(value string) bool {
	if u.kind != typeList {
		return u.hasNoEffect || slices.Contains(u.valid, value)
	}
	words := splitList(value)
	if strings.HasPrefix(u.name, "streams.") && len(slices.Compact(slices.Sorted(slices.Values(words)))) < len(words) {
		return false
	}
	isStarAmongOthers := len(words) > 1 && slices.Contains(words, "*")
	return u.hasNoEffect || !isStarAmongOthers && count(words, func(w string) bool { return slices.Contains(u.valid, w) }) == len(words)
}

func splitList(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }

// toNumber parses a number that the model itself formatted.
func toNumber(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

// topicSpecs returns the specs of all topic configs.
func topicSpecs() []configSpec {
	return []configSpec{
		enumSpec("cleanup.policy", typeList, "delete", "compact delete", "Delete keep").withFallbacks("log.cleanup.policy"),
		numberSpec("compression.gzip.level", typeInt, "-1", -1, 9, "1").withInvalid("0").withFallbacks("compression.gzip.level"),
		numberSpec("compression.lz4.level", typeInt, "9", 1, 17).withFallbacks("compression.lz4.level"),
		enumSpec("compression.type", typeString, "producer", "producer uncompressed gzip snappy lz4 zstd", "none GZIP").withFallbacks("compression.type"),
		numberSpec("compression.zstd.level", typeInt, "3", -131072, 22, "1").withFallbacks("compression.zstd.level"),
		longSpec("delete.retention.ms", "86400000", 0, "1001").withFallbacks("log.cleaner.delete.retention.ms"),
		boolSpec("errors.deadletterqueue.group.enable", "false"),
		longSpec("file.delete.delay.ms", "60000", 0, "1002").withFallbacks("log.segment.delete.delay.ms"),
		longSpec("flush.messages", maxLong, 1).withFallbacks("log.flush.interval.messages"),
		longSpec("flush.ms", maxLong, 0).withFallbacks("log.flush.interval.ms", "log.flush.scheduler.interval.ms"),
		enumSpec("follower.replication.throttled.replicas", typeList, "", "0:1 0:2 1:1 *", "0 0:x -1:1"),
		intSpec("index.interval.bytes", "4096", 0, "1003").withFallbacks("log.index.interval.bytes"),
		intSpec("internal.segment.bytes", "", 1, "10004").withFallbacks("internal.log.segment.bytes"),
		enumSpec("leader.replication.throttled.replicas", typeList, "", "0:1 0:2 1:1 *", "1 x:0 1:-1"),
		longSpec("local.retention.bytes", "-2", -2).withFallbacks("log.local.retention.bytes"),
		longSpec("local.retention.ms", "-2", -2).withFallbacks("log.local.retention.ms"),
		longSpec("max.compaction.lag.ms", maxLong, 1, "70000", "69999").withFallbacks("log.cleaner.max.compaction.lag.ms"),
		enumSpec("max.decompressed.message.bytes", typeInt, "2147483639", "50000000 2147483639", "0 2147483640").withFallbacks("max.decompressed.message.bytes"),
		// bounded by the journal's batch size limit
		enumSpec("max.message.bytes", typeInt, "1048588", "0 400 1000 5000", "-1 2147483647 90000000").withFallbacks("message.max.bytes"),
		longSpec("message.timestamp.after.max.ms", "3600000", 0, "60000").withFallbacks("log.message.timestamp.after.max.ms"),
		longSpec("message.timestamp.before.max.ms", maxLong, 0, "60001").withFallbacks("log.message.timestamp.before.max.ms"),
		enumSpec("message.timestamp.type", typeString, "CreateTime", "CreateTime LogAppendTime", "createtime").withFallbacks("log.message.timestamp.type"),
		enumSpec("min.cleanable.dirty.ratio", typeDouble, "0.5", "0 1 1.0 0.25 0.0625", "1.01 -0.5 2 half").withFallbacks("log.cleaner.min.cleanable.ratio"),
		longSpec("min.compaction.lag.ms", "0", 0, "70000").withFallbacks("log.cleaner.min.compaction.lag.ms"),
		intSpec("min.insync.replicas", "1", 1, "2", "3").withFallbacks("min.insync.replicas"),
		boolSpec("preallocate", "false"),
		longSpec("remote.copy.lag.bytes", "-1", -1),
		longSpec("remote.copy.lag.ms", "0", -1),
		boolSpec("remote.log.copy.disable", "false"),
		boolSpec("remote.log.delete.on.disable", "false"),
		boolSpec("remote.storage.enable", "false").withInvalid("true").withInvalid("TRUE"), // without an object store
		numberSpec("retention.bytes", typeLong, "-1", math.MinInt64, math.MaxInt64, "-1", "1005").withFallbacks("log.retention.bytes"),
		longSpec("retention.ms", "604800000", -1, "0", "1006").withFallbacks("log.retention.ms", "log.retention.minutes", "log.retention.hours"),
		intSpec("segment.bytes", "1073741824", 1<<20, "2000007").withFallbacks("log.segment.bytes"),
		intSpec("segment.index.bytes", "10485760", 4, "1008").withFallbacks("log.index.size.max.bytes"),
		longSpec("segment.jitter.ms", "0", 0, "1009").withFallbacks("log.roll.jitter.ms", "log.roll.jitter.hours"),
		longSpec("segment.ms", "604800000", 1, "100010").withFallbacks("log.roll.ms", "log.roll.hours"),
		boolSpec("unclean.leader.election.enable", "false").withFallbacks("unclean.leader.election.enable"),
	}
}

// topicDefaultSpecs returns the specs of the broker configs that supply topic defaults.
func topicDefaultSpecs() (all []configSpec) {
	for _, u := range topicSpecs() {
		if len(u.fallbacks) == 0 {
			continue
		}
		if len(u.fallbacks) > 1 { // the default belongs to the last synonym
			u.defaultValue = ""
		}
		if u.name, u.fallbacks = u.fallbacks[0], nil; u.name == "log.retention.ms" {
			u = u.withInvalid("0")
		}
		all = append(all, u)
	}
	for _, u := range []configSpec{
		intSpec("log.retention.minutes", "", 1, "90"), intSpec("log.retention.hours", "168", 1, "48"),
		intSpec("log.roll.hours", "168", 1, "24"), intSpec("log.roll.jitter.hours", "0", 0, "2"),
		longSpec("log.flush.scheduler.interval.ms", maxLong, 0),
	} {
		u.isReadOnly = true
		all = append(all, u)
	}
	return all
}

// millisecondsOf returns the factor that converts a broker config's unit to that of the topic
// config.
func millisecondsOf(name string) int64 {
	return max(1, map[string]int64{"minutes": 60_000, "hours": 3_600_000}[name[strings.LastIndexByte(name, '.')+1:]])
}

// otherBrokerSpecs returns a sample of the remaining broker configs that covers each kind.
func otherBrokerSpecs() []configSpec {
	all := []configSpec{
		enumSpec("max.connections", typeInt, "2147483647", "1000 2147483647", "-1 2147483648"),
		enumSpec("max.connections.per.ip.overrides", typeList, "", "one:5 two:0 [::1]:7", "one two:-1 :3"),
		numberSpec("producer.id.expiration.ms", typeInt, "86400000", 1, math.MaxInt32),
		enumSpec("leader.replication.throttled.rate", typeLong, maxLong, "50000000 60000000", "-1"),
		enumSpec("log.cleaner.io.max.bytes.per.second", typeDouble, "1.7976931348623157E308", "1.5E6 200000", "0 0.5 -1 E6"),
		boolSpec("transaction.partition.verification.enable", "true"),
		enumSpec("ssl.keystore.password", typePassword, "", "secret hidden", ""),
		enumSpec("ssl.enabled.protocols", typeList, "TLSv1.2,TLSv1.3", "TLSv1.2 TLSv1.3", ""),
		{name: "num.partitions", kind: typeInt, defaultValue: "1", valid: []string{"2"}, isReadOnly: true},
	}
	for _, u := range []configSpec{
		enumSpec("num.io.threads", typeInt, "8", "4 8", ""),
		enumSpec("metric.reporters", typeList, "org.apache.kafka.common.metrics.JmxReporter", "one two three", ""),
		enumSpec("sasl.oauthbearer.assertion.private.key.passphrase", typePassword, "", "secret hidden", ""),
		enumSpec("listener.name.outside.sasl.oauthbearer.client.credentials.client.secret", typePassword, "", "secret", ""),
		enumSpec("listener.name.outside.sasl.jaas.config", typePassword, "", "secret", ""),
		enumSpec("rsm.config.key", typeUnknown, "", "secret", ""),
	} {
		u.hasNoEffect = true
		all = append(all, u)
	}
	return all
}

// groupSpecs returns the specs of all group configs. The broker's bounds come from started, which
// returns a config's static value or the given default.
func groupSpecs(started func(name, defaultValue string) string) []configSpec {
	bounded := func(of, rest string, kind int8, defaultValue, lower, upper string) configSpec {
		lower, upper = started("group."+of+".min."+rest, lower), started("group."+of+".max."+rest, upper)
		return numberSpec(of+"."+rest, kind, defaultValue, toNumber(lower), toNumber(upper)).withFallbacks("group." + of + "." + rest)
	}
	all := []configSpec{
		boolSpec("errors.deadletterqueue.copy.record.enable", "false"),
		enumSpec("errors.deadletterqueue.topic.name", typeString, "", "dlq.one two", "__three"),
		enumSpec("streams.assignor.name", typeString, "sticky", "sticky", "range").withFallbacks("group.streams.assignors"),
		enumSpec("streams.rack.aware.assignment.tags", typeList, "", "zone rack", "").withFallbacks("group.streams.rack.aware.assignment.tags"),
		enumSpec("share.auto.offset.reset", typeString, "latest", "earliest latest by_duration:PT1H", "none by_duration: by_duration:1H"),
		bounded("share", "delivery.count.limit", typeInt, "5", "2", "10"),
		enumSpec("share.isolation.level", typeString, "read_uncommitted", "read_committed read_uncommitted", "committed"),
		bounded("share", "partition.max.record.locks", typeInt, "2000", "100", "4000"),
		bounded("share", "record.lock.duration.ms", typeInt, "30000", "15000", "60000"),
		boolSpec("share.renew.acknowledge.enable", "true"),
		numberSpec("streams.initial.rebalance.delay.ms", typeInt, "3000", 0, math.MaxInt64).withFallbacks("group.streams.initial.rebalance.delay.ms"),
		numberSpec("streams.num.standby.replicas", typeInt, "0", 0, 2).withFallbacks("group.streams.num.standby.replicas"),
	}
	for _, of := range groupKinds() {
		all = append(all, bounded(of, "assignment.interval.ms", typeInt, "1000", "0", "15000"),
			bounded(of, "heartbeat.interval.ms", typeInt, "5000", "5000", "15000"), bounded(of, "session.timeout.ms", typeInt, "45000", "45000", "60000"))
	}
	return all
}

func groupKinds() []string { return []string{"consumer", "share", "streams"} }

// groupDefaultSpecs returns the specs of the broker configs that supply group defaults.
func groupDefaultSpecs(ofGroups []configSpec) (all []configSpec) {
	for _, u := range ofGroups {
		if u.name == "streams.assignor.name" { // a group has one of the broker's assignors
			u.kind = typeList
		}
		if len(u.fallbacks) > 0 {
			all = append(all, configSpec{
				name: u.fallbacks[0], kind: u.kind, defaultValue: u.defaultValue, valid: []string{"0", "2000"}, invalid: []string{"-1"},
				isReadOnly: !strings.HasSuffix(u.name, "assignment.interval.ms"),
			})
		}
	}
	return all
}

// clientMetricsSpecs returns the specs of the configs of a client metrics subscription (KIP-714).
func clientMetricsSpecs() []configSpec {
	return []configSpec{
		numberSpec("interval.ms", typeInt, "300000", 100, 3_600_000),
		enumSpec("match", typeList, "", "client_id=a.* client_source_port=1", "client_id nobody=1 client_id=("),
		enumSpec("metrics", typeList, "", "org.apache.kafka.producer org.apache.kafka.consumer", ""),
	}
}
