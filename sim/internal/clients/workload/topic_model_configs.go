package workload

import (
	"maps"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
)

// topicConfig is a topic config that a TopicModel changes.
type topicConfig struct {
	name         string
	brokerConfig string // the broker config that provides the default
	defaultValue string // the default if that broker config is not set
	values       []string
}

const maxInt64Text = "9223372036854775807"

// topicConfigs lists all configs that affect a topic's behavior, except for retention, which
// checkRetention covers.
var topicConfigs = []topicConfig{
	{"cleanup.policy", "log.cleanup.policy", "delete", []string{"delete", "compact", "compact,delete"}},
	{"compression.gzip.level", "compression.gzip.level", "-1", []string{"1", "9"}},
	{"compression.lz4.level", "compression.lz4.level", "9", []string{"1", "17"}},
	{"compression.type", "compression.type", "producer", []string{"producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"}},
	{"compression.zstd.level", "compression.zstd.level", "3", []string{"-5", "6"}},
	{"delete.retention.ms", "log.cleaner.delete.retention.ms", "86400000", []string{"0", "1000"}},
	{"file.delete.delay.ms", "log.segment.delete.delay.ms", "60000", []string{"0", "100"}},
	{"follower.replication.throttled.replicas", "", "", []string{"*", "0:1"}}, // no effect with a single replica
	{"index.interval.bytes", "log.index.interval.bytes", "4096", []string{"0", "100"}},
	{"internal.segment.bytes", "internal.log.segment.bytes", "", []string{"2000", "16384", "1073741824"}},
	{"leader.replication.throttled.replicas", "", "", []string{"*", "0:1"}},
	{"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms", maxInt64Text, []string{"2000", maxInt64Text}},
	{"max.message.bytes", "message.max.bytes", "1048588", []string{"300", "1000", "5000"}},
	{"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms", "3600000", []string{"600000", maxInt64Text}},
	{"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms", maxInt64Text, []string{"3600000"}},
	{"message.timestamp.type", "log.message.timestamp.type", "CreateTime", []string{"CreateTime", "LogAppendTime", "LogAppendTime"}},
	{"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio", "0.5", []string{"0", "1"}},
	{"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", "0", []string{"0", "300"}},
	{"min.insync.replicas", "min.insync.replicas", "1", []string{"1", "2"}}, // capped at the replication factor of 1
	{"segment.bytes", "log.segment.bytes", "1073741824", []string{"1048576"}},
	{"segment.index.bytes", "log.index.size.max.bytes", "10485760", []string{"96"}},
	{"segment.jitter.ms", "log.roll.jitter.ms", "", []string{"50"}},
	{"segment.ms", "log.roll.ms", "", []string{"100", "10000"}},
}

// AlteredConfigs returns the sorted names of the topic configs that a TopicModel or an API checker
// changes during a run.
func AlteredConfigs() []string {
	names := []string{"retention.bytes", "retention.ms"}
	for _, one := range topicConfigs {
		names = append(names, one.name)
	}
	for _, one := range harmlessConfigs {
		names = append(names, one.name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// effectiveConfig returns a config's effective value and Kafka's code for its source. known is
// false if the default depends on several broker configs.
func (s *TopicModel) effectiveConfig(one *topicConfig) (value string, source int8, known bool) {
	const ofTopic, ofCluster, ofBroker, byDefault = 1, 3, 4, 5
	if value, ok := s.overrides[one.name]; ok {
		return value, ofTopic, true
	}
	if value = s.client.Hooks().BrokerConfig(one.brokerConfig); value != "" {
		if one.name == "min.insync.replicas" && value != "1" { // a new cluster stores it in the metadata
			return value, ofCluster, true
		}
		return value, ofBroker, true
	}
	return one.defaultValue, byDefault, one.defaultValue != ""
}

// configValue returns the effective value of a config that has a known default.
func (s *TopicModel) configValue(name string) string {
	value, _, _ := s.effectiveConfig(&topicConfigs[slices.IndexFunc(topicConfigs, func(one topicConfig) bool { return one.name == name })])
	return value
}

// isCompacted reports whether the cleanup policy includes compaction, and whether it is compaction
// only.
func (s *TopicModel) isCompacted() (compact, only bool) {
	policy := s.configValue("cleanup.policy")
	return strings.Contains(policy, "compact"), policy == "compact"
}

// updateMayBeCompacted records whether compaction may rewrite the log from now on.
func (s *TopicModel) updateMayBeCompacted() {
	compact, _ := s.isCompacted()
	s.mayBeCompacted = s.mayBeCompacted || compact
}

// alterConfigs changes several configs in one request. The change must be atomic: nothing is
// applied if one config is invalid or the request only validates.
func (s *TopicModel) alterConfigs(t *task.Task) {
	to := maps.Clone(s.overrides)
	request := protocol.NewIncrementalAlterConfigsRequest()
	resource := protocol.IncrementalAlterConfigsResource{ResourceType: client.ResourceTopic, ResourceName: s.plan.Topic}
	for range 1 + s.random(3) {
		one := topicConfigs[s.random(uint64(len(topicConfigs)))]
		if slices.ContainsFunc(resource.Configs, func(c protocol.IncrementalAlterableConfig) bool { return c.Name == one.name }) {
			continue
		}
		row := protocol.IncrementalAlterableConfig{Name: one.name, ConfigOperation: 1} // delete
		if delete(to, one.name); !s.oneIn(3) {
			value := one.values[s.random(uint64(len(one.values)))]
			row.ConfigOperation, row.Value, to[one.name] = 0, protocol.String(value), value
		}
		resource.Configs = append(resource.Configs, row)
	}
	want := protocol.ErrNone
	if s.oneIn(5) {
		bad := []protocol.IncrementalAlterableConfig{
			{Name: "retention.ms", Value: protocol.String("a while")},
			{Name: "no.such.setting", Value: protocol.String("1")},
			{Name: "retention.bytes", ConfigOperation: 2, Value: protocol.String("1")}, // append is invalid for a number
		}
		resource.Configs, want = append(resource.Configs, bad[s.random(3)]), protocol.ErrInvalidConfig
	}
	request.Resources, request.ValidateOnly = []protocol.IncrementalAlterConfigsResource{resource}, s.oneIn(5)
	if want == protocol.ErrNone && !request.ValidateOnly && s.oneIn(4) {
		s.replaceConfigs(t, to)
		return
	}
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.IncrementalAlterConfigsResponse, _ *attempt) protocol.Error {
		if len(m.Responses) != 1 || m.Responses[0].ResourceName != s.plan.Topic || m.Responses[0].ResourceType != client.ResourceTopic {
			s.failf("unexpected results for altered configs: %s", violation.Outline(m.Responses))
			return protocol.ErrNone
		}
		if code := m.Responses[0].ErrorCode; code == protocol.ErrNone && want != protocol.ErrNone {
			s.failf("invalid configs %s were accepted", violation.Outline(resource.Configs))
			return protocol.ErrNone
		}
		return ignoreExpected(m.Responses[0].ErrorCode, want)
	})
	if want == protocol.ErrNone && !request.ValidateOnly {
		s.overrides = to
		s.updateMayBeCompacted()
	}
}

// replaceConfigs replaces all overrides of the topic, using AlterConfigs.
func (s *TopicModel) replaceConfigs(t *task.Task, to map[string]string) {
	resource := protocol.AlterConfigsResource{ResourceType: client.ResourceTopic, ResourceName: s.plan.Topic}
	for _, name := range client.SortedKeys(to) {
		resource.Configs = append(resource.Configs, protocol.AlterableConfig{Name: name, Value: protocol.String(to[name])})
	}
	request := &protocol.AlterConfigsRequest{Resources: []protocol.AlterConfigsResource{resource}}
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.AlterConfigsResponse, _ *attempt) protocol.Error {
		if len(m.Responses) != 1 || m.Responses[0].ResourceName != s.plan.Topic {
			s.failf("unexpected results for altered configs: %s", violation.Outline(m.Responses))
			return protocol.ErrNone
		}
		return m.Responses[0].ErrorCode
	})
	s.overrides = to
	s.updateMayBeCompacted()
}

// describeConfigs describes all or some of the topic's configs, together with those of a
// nonexistent topic.
func (s *TopicModel) describeConfigs(t *task.Task) {
	const nobody = "no-such-topic"
	request := &protocol.DescribeConfigsRequest{IncludeSynonyms: s.oneIn(2)}
	mine := protocol.DescribeConfigsResource{ResourceType: client.ResourceTopic, ResourceName: s.plan.Topic}
	if s.oneIn(3) {
		for range 1 + s.random(3) {
			mine.ConfigurationKeys = append(mine.ConfigurationKeys, topicConfigs[s.random(uint64(len(topicConfigs)))].name)
		}
	}
	request.Resources = []protocol.DescribeConfigsResource{{ResourceType: client.ResourceTopic, ResourceName: nobody}, mine, mine} // duplicates must be merged
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.DescribeConfigsResponse, _ *attempt) protocol.Error {
		rows := m.Results
		if len(rows) != 2 || rows[0].ResourceName != nobody || rows[1].ResourceName != s.plan.Topic {
			s.failf("got %d resources, want the two requested ones in order", len(rows))
			return protocol.ErrNone
		}
		if rows[0].ErrorCode != protocol.ErrUnknownTopicOrPartition {
			s.failf("configs of a nonexistent topic: got %v, want UNKNOWN_TOPIC_OR_PARTITION", rows[0].ErrorCode)
		}
		if rows[1].ErrorCode == protocol.ErrNone {
			s.checkConfigs(mine.ConfigurationKeys, request.IncludeSynonyms, rows[1].Configs)
		}
		return rows[1].ErrorCode
	})
}

func (s *TopicModel) checkConfigs(keys []string, synonyms bool, got []protocol.DescribeConfigsResourceResult) {
	rows := make(map[string]*protocol.DescribeConfigsResourceResult)
	for i := range got {
		if rows[got[i].Name] != nil || len(keys) > 0 && !slices.Contains(keys, got[i].Name) {
			s.failf("config %s is duplicated or not among the requested keys %v", got[i].Name, keys)
		}
		rows[got[i].Name] = &got[i]
	}
	for i := range topicConfigs {
		one := &topicConfigs[i]
		value, source, known := s.effectiveConfig(one)
		if !known || len(keys) > 0 && !slices.Contains(keys, one.name) {
			continue
		}
		row := rows[one.name]
		switch {
		// a test-only config, described only if it is overridden
		case row == nil && one.name == "internal.segment.bytes":
			if _, own := s.overrides[one.name]; own {
				s.failf("config %s is missing from the response", one.name)
			}
		case row == nil:
			s.failf("config %s is missing from the response", one.name)
		case row.Value.Value != value || row.ConfigSource != source || row.ReadOnly || row.IsSensitive:
			s.failf("%s: got %q from source %d, want %q from source %d, writable and not sensitive",
				one.name, row.Value.Value, row.ConfigSource, value, source)
		case synonyms && (len(row.Synonyms) == 0 || row.Synonyms[0].Value.Value != value || row.Synonyms[0].Source != source):
			s.failf("synonyms of %s: got %+v, want %q from source %d first", one.name, row.Synonyms, value, source)
		}
	}
}
