package admin

import (
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
)

// The model knows these settings as Kafka documents them: the type, the default, the broker's settings that give the default instead, and some
// values that are right and wrong. Walks draw no other values, so the model parses nothing.

// The types of settings, as DescribeConfigs numbers them.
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

// rule is what the model knows of one setting.
type rule struct {
	name      string
	kind      int8
	standard  string   // the default; a number without one has no value
	good, bad []string // values; of a list, words
	above     []string // the broker's settings that give the default, in falling order of precedence
	fixed     bool     // of a broker: it changes only with a restart
	idle      bool     // of a broker: it has no effect, so any value is kept and shown
}

const forever = "9223372036854775807"

// number returns the rule of a whole number. Its values lie at the bounds and just beyond them.
func number(name string, kind int8, standard string, least, most int64, usual ...string) rule {
	plus := func(n, more int64) string { return new(big.Int).Add(big.NewInt(n), big.NewInt(more)).String() }
	return rule{
		name: name, kind: kind, standard: standard, good: append(usual, plus(least, 0), plus(most, 0)),
		bad: []string{plus(least, -1), plus(least, -1), plus(most, 1), "1.5", ""},
	}
}

func long(name, standard string, least int64, usual ...string) rule {
	return number(name, typeLong, standard, least, math.MaxInt64, usual...)
}

func whole(name, standard string, least int64, usual ...string) rule {
	return number(name, typeInt, standard, least, math.MaxInt32, usual...)
}

func flag(name, standard string) rule {
	return rule{name: name, kind: typeBool, standard: standard, good: []string{"true", "false", "TRUE"}, bad: []string{"yes", "1", ""}}
}

// texts returns a rule whose values, or words, have spaces between them.
func texts(name string, kind int8, standard, good, bad string) rule {
	return rule{name: name, kind: kind, standard: standard, good: strings.Fields(good), bad: strings.Fields(bad)}
}

func (u rule) from(above ...string) rule {
	u.above = above
	return u
}

// but returns the rule with one more wrong value.
func (u rule) but(bad string) rule {
	u.good, u.bad = slices.DeleteFunc(slices.Clone(u.good), func(v string) bool { return v == bad }), append(slices.Clone(u.bad), bad, bad)
	return u
}

func (u rule) isOptional() bool { return u.standard == "" && (u.kind == typeInt || u.kind == typeLong) }

// takes says whether a drawn value is right.
func (u rule) takes(value string) bool {
	if u.kind != typeList {
		return u.idle || slices.Contains(u.good, value)
	}
	words := wordsOf(value)
	isStarAmongOthers := len(words) > 1 && slices.Contains(words, "*")
	return u.idle || !isStarAmongOthers && count(words, func(w string) bool { return slices.Contains(u.good, w) }) == len(words)
}

func wordsOf(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }

// toNumber reads a number that the model has made itself.
func toNumber(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

// topicRules returns all settings of topics.
func topicRules() []rule {
	return []rule{
		texts("cleanup.policy", typeList, "delete", "compact delete", "Delete keep").from("log.cleanup.policy"),
		number("compression.gzip.level", typeInt, "-1", -1, 9, "1").but("0").from("compression.gzip.level"),
		number("compression.lz4.level", typeInt, "9", 1, 17).from("compression.lz4.level"),
		texts("compression.type", typeString, "producer", "producer uncompressed gzip snappy lz4 zstd", "none GZIP").from("compression.type"),
		number("compression.zstd.level", typeInt, "3", -131072, 22, "1").from("compression.zstd.level"),
		long("delete.retention.ms", "86400000", 0, "1001").from("log.cleaner.delete.retention.ms"),
		long("file.delete.delay.ms", "60000", 0, "1002").from("log.segment.delete.delay.ms"),
		long("flush.messages", forever, 1),
		long("flush.ms", forever, 0),
		texts("follower.replication.throttled.replicas", typeList, "", "0:1 0:2 1:1 *", "0 0:x -1:1"),
		whole("index.interval.bytes", "4096", 0, "1003").from("log.index.interval.bytes"),
		whole("internal.segment.bytes", "", 1, "10004").from("internal.log.segment.bytes"),
		texts("leader.replication.throttled.replicas", typeList, "", "0:1 0:2 1:1 *", "1 x:0 1:-1"),
		long("local.retention.bytes", "-2", -2),
		long("local.retention.ms", "-2", -2),
		long("max.compaction.lag.ms", forever, 1, "70000", "69999").from("log.cleaner.max.compaction.lag.ms"),
		texts("max.message.bytes", typeInt, "1048588", "0 400 1000 5000", "-1 2147483647 90000000").from("message.max.bytes"), // the journal bounds it
		long("message.timestamp.after.max.ms", "3600000", 0, "60000").from("log.message.timestamp.after.max.ms"),
		long("message.timestamp.before.max.ms", forever, 0, "60001").from("log.message.timestamp.before.max.ms"),
		texts("message.timestamp.type", typeString, "CreateTime", "CreateTime LogAppendTime", "createtime").from("log.message.timestamp.type"),
		texts("min.cleanable.dirty.ratio", typeDouble, "0.5", "0 1 1.0 0.25 0.0625", "1.01 -0.5 2 half").from("log.cleaner.min.cleanable.ratio"),
		long("min.compaction.lag.ms", "0", 0, "70000").from("log.cleaner.min.compaction.lag.ms"),
		whole("min.insync.replicas", "1", 1, "2", "3").from("min.insync.replicas"),
		flag("preallocate", "false"),
		flag("remote.log.copy.disable", "false"),
		flag("remote.log.delete.on.disable", "false"),
		flag("remote.storage.enable", "false").but("true").but("TRUE"),
		number("retention.bytes", typeLong, "-1", math.MinInt64, math.MaxInt64, "-1", "1005").from("log.retention.bytes"),
		long("retention.ms", "604800000", -1, "0", "1006").from("log.retention.ms", "log.retention.minutes", "log.retention.hours"),
		whole("segment.bytes", "1073741824", 1<<20, "2000007").from("log.segment.bytes"),
		whole("segment.index.bytes", "10485760", 4, "1008").from("log.index.size.max.bytes"),
		long("segment.jitter.ms", "0", 0, "1009").from("log.roll.jitter.ms", "log.roll.jitter.hours"),
		long("segment.ms", "604800000", 1, "100010").from("log.roll.ms", "log.roll.hours"),
		flag("unclean.leader.election.enable", "false").from("unclean.leader.election.enable"),
	}
}

// defaultsOfTopics returns the broker's settings that give topics their defaults.
func defaultsOfTopics() (all []rule) {
	for _, u := range topicRules() {
		if len(u.above) == 0 {
			continue
		}
		if len(u.above) > 1 { // the default stands with the setting in hours
			u.standard = ""
		}
		if u.name, u.above = u.above[0], nil; u.name == "log.retention.ms" {
			u = u.but("0")
		}
		all = append(all, u)
	}
	for _, u := range []rule{
		whole("log.retention.minutes", "", 1, "90"), whole("log.retention.hours", "168", 1, "48"),
		whole("log.roll.hours", "168", 1, "24"), whole("log.roll.jitter.hours", "0", 0, "2"),
	} {
		u.fixed = true
		all = append(all, u)
	}
	return all
}

// millisecondsOf returns what one unit of a broker's setting is worth in the topic's setting.
func millisecondsOf(name string) int64 {
	return max(1, map[string]int64{"minutes": 60_000, "hours": 3_600_000}[name[strings.LastIndexByte(name, '.')+1:]])
}

// otherBrokerRules returns some of the broker's other settings, of each sort.
func otherBrokerRules() []rule {
	all := []rule{
		texts("max.connections", typeInt, "2147483647", "1000 2147483647", "-1 2147483648"),
		texts("max.connections.per.ip.overrides", typeList, "", "one:5 two:0 [::1]:7", "one two:-1 :3"),
		number("producer.id.expiration.ms", typeLong, "86400000", 1, math.MaxInt32),
		texts("leader.replication.throttled.rate", typeLong, forever, "50000000 60000000", "-1"),
		texts("log.cleaner.io.max.bytes.per.second", typeDouble, "1.7976931348623157E308", "1.5E6 200000", "0 0.5 -1 E6"),
		flag("transaction.partition.verification.enable", "true"),
		texts("ssl.keystore.password", typePassword, "", "secret hidden", ""),
		texts("ssl.enabled.protocols", typeList, "TLSv1.2,TLSv1.3", "TLSv1.2 TLSv1.3", ""),
		{name: "num.partitions", kind: typeInt, standard: "1", good: []string{"2"}, fixed: true},
	}
	for _, u := range []rule{
		texts("num.io.threads", typeInt, "", "4 8", ""),
		texts("metric.reporters", typeList, "", "one two three", ""),
		texts("delegation.token.secret.key", typePassword, "", "secret hidden", ""),
		texts("listener.name.outside.sasl.oauthbearer.client.credentials.client.secret", typePassword, "", "secret", ""),
		texts("listener.name.outside.sasl.jaas.config", typePassword, "", "secret", ""),
		texts("rsm.config.key", typeUnknown, "", "secret", ""),
	} {
		u.idle = true
		all = append(all, u)
	}
	return all
}

// groupRules returns all settings of groups. started gives the broker's bounds: its value of a setting, or the default.
func groupRules(started func(name, standard string) string) []rule {
	bounded := func(of, rest string, kind int8, standard, least, most string) rule {
		least, most = started("group."+of+".min."+rest, least), started("group."+of+".max."+rest, most)
		return number(of+"."+rest, kind, standard, toNumber(least), toNumber(most)).from("group." + of + "." + rest)
	}
	all := []rule{
		texts("share.auto.offset.reset", typeString, "latest", "earliest latest by_duration:PT1H", "none by_duration: by_duration:1H"),
		bounded("share", "delivery.count.limit", typeInt, "5", "2", "10"),
		texts("share.isolation.level", typeString, "read_uncommitted", "read_committed read_uncommitted", "committed"),
		bounded("share", "partition.max.record.locks", typeInt, "2000", "100", "4000"),
		bounded("share", "record.lock.duration.ms", typeLong, "30000", "15000", "60000"),
		flag("share.renew.acknowledge.enable", "true"),
		long("streams.initial.rebalance.delay.ms", "3000", 0).from("group.streams.initial.rebalance.delay.ms"),
		number("streams.num.standby.replicas", typeInt, "0", 0, 2).from("group.streams.num.standby.replicas"),
	}
	for _, of := range groupKinds() {
		all = append(all, bounded(of, "assignment.interval.ms", typeLong, "1000", "0", "15000"),
			bounded(of, "heartbeat.interval.ms", typeLong, "5000", "5000", "15000"), bounded(of, "session.timeout.ms", typeLong, "45000", "45000", "60000"))
	}
	return all
}

func groupKinds() []string { return []string{"consumer", "share", "streams"} }

// defaultsOfGroups returns the broker's settings that give groups their defaults.
func defaultsOfGroups(ofGroups []rule) (all []rule) {
	for _, u := range ofGroups {
		if len(u.above) > 0 {
			all = append(all, rule{
				name: u.above[0], kind: u.kind, standard: u.standard, good: []string{"0", "2000"}, bad: []string{"-1"},
				fixed: !strings.HasSuffix(u.name, "assignment.interval.ms"),
			})
		}
	}
	return all
}

// clientMetricsRules returns the settings of a subscription to clients' metrics (KIP-714).
func clientMetricsRules() []rule {
	return []rule{
		number("interval.ms", typeInt, "300000", 100, 3_600_000),
		texts("match", typeList, "", "client_id=a.* client_source_port=1", "client_id nobody=1 client_id=("),
		texts("metrics", typeList, "", "org.apache.kafka.producer org.apache.kafka.consumer", ""),
	}
}
