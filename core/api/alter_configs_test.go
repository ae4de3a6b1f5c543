package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// The operations of IncrementalAlterConfigs.
const (
	opSet = iota
	opDelete
	opAppend
	opSubtract
)

// configOp returns one operation of an IncrementalAlterConfigs request.
func configOp(operation int8, name, value string) protocol.IncrementalAlterableConfig {
	c := protocol.IncrementalAlterableConfig{Name: name, ConfigOperation: operation}
	if operation != opDelete {
		c.Value = protocol.String(value)
	}
	return c
}

func alterConfigsRequest(kind int8, name string, changes ...protocol.IncrementalAlterableConfig) *protocol.IncrementalAlterConfigsRequest {
	m := protocol.NewIncrementalAlterConfigsRequest()
	m.Resources = []protocol.IncrementalAlterConfigsResource{{ResourceType: kind, ResourceName: name, Configs: changes}}
	return m
}

// alterConfigs sends the request and returns the name of the error code and the error message.
func (r *harness) alterConfigs(m *protocol.IncrementalAlterConfigsRequest) (string, string) {
	r.t.Helper()
	row := r.request(m, 1).(*protocol.IncrementalAlterConfigsResponse).Responses[0]
	return errorName(row.ErrorCode), row.ErrorMessage.Value
}

func (r *harness) mustAlter(kind int8, name string, changes ...protocol.IncrementalAlterableConfig) {
	r.t.Helper()
	if code, text := r.alterConfigs(alterConfigsRequest(kind, name, changes...)); code != "NONE" {
		r.t.Fatalf("%s: %s", code, text)
	}
}

// describeConfig formats the value, source and synonyms of one config.
func (r *harness) describeConfig(kind int8, resource, name string) string {
	r.t.Helper()
	m := protocoltest.DescribeConfigs(kind, resource)
	m.IncludeSynonyms = true
	m.Resources[0].ConfigurationKeys = []string{name}
	configs := r.request(m, 4).(*protocol.DescribeConfigsResponse).Results[0].Configs
	if len(configs) != 1 {
		return fmt.Sprintf("%d of them", len(configs))
	}
	text := fmt.Sprintf("%s from %d:", configs[0].Value.Value, configs[0].ConfigSource)
	for _, s := range configs[0].Synonyms {
		text += fmt.Sprintf(" %s=%s(%d)", s.Name, s.Value.Value, s.Source)
	}
	if configs[0].ReadOnly {
		text += " read-only"
	}
	return text
}

func (r *harness) wantConfig(kind int8, resource, name, want string) {
	r.t.Helper()
	if got := r.describeConfig(kind, resource, name); got != want {
		r.t.Errorf("%s of %d %q: %s, want %s", name, kind, resource, got, want)
	}
}

// expectBatchResult produces a batch of the given size and checks the error code.
func (r *harness) expectBatchResult(topic string, size int, want protocol.Error) {
	r.t.Helper()
	m := produce(topic, 1, batch(strings.Repeat("x", size)), 12)
	if row := r.request(m, 12).(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]; row.ErrorCode != want {
		r.t.Errorf("%d bytes to %s: %q, want %q", size, topic, row.ErrorCode, want)
	}
}

const (
	topics  = metadata.ResourceTopic
	brokers = metadata.ResourceBroker
	metrics = metadata.ResourceClientMetrics
)

func TestTopicSettingsAreAlteredAndCountAtOnce(t *testing.T) {
	r := newHarness(t)
	r.createTopic("t", 1)
	r.expectBatchResult("t", 200, protocol.ErrNone)
	r.mustAlter(topics, "t", configOp(opSet, "max.message.bytes", "100"), configOp(opSet, "retention.ms", "5000"))
	r.expectBatchResult("t", 200, protocol.ErrMessageTooLarge)
	r.wantConfig(topics, "t", "max.message.bytes",
		"100 from 1: max.message.bytes=100(1) message.max.bytes=16384(4) message.max.bytes=1048588(5)")
	r.wantConfig(topics, "t", "retention.ms", "5000 from 1: retention.ms=5000(1) log.retention.hours=168(5)")
	r.mustAlter(topics, "t", configOp(opDelete, "max.message.bytes", ""), configOp(opDelete, "segment.ms", ""))
	r.expectBatchResult("t", 200, protocol.ErrNone)
	r.wantConfig(topics, "t", "max.message.bytes", "16384 from 4: message.max.bytes=16384(4) message.max.bytes=1048588(5)")

	r.mustAlter(topics, "t", configOp(opAppend, "cleanup.policy", "compact,delete")) // appends to the default
	r.wantConfig(topics, "t", "cleanup.policy", "delete,compact from 1: cleanup.policy=delete,compact(1) log.cleanup.policy=delete(5)")
	r.expectBatchResult("t", 1, protocol.ErrInvalidRecord) // no key
	r.mustAlter(topics, "t", configOp(opSubtract, "cleanup.policy", "compact, nothing"))
	r.expectBatchResult("t", 1, protocol.ErrNone)
}

func TestBrokerSettingsAreAlteredForOneAndForAll(t *testing.T) {
	r := newHarness(t)
	r.createTopic("t", 1)
	r.mustAlter(brokers, "", configOp(opSet, "message.max.bytes", "1000"), configOp(opSet, "log.retention.ms", "60000"))
	r.expectBatchResult("t", 2000, protocol.ErrMessageTooLarge)
	all := "message.max.bytes=1000(3) message.max.bytes=16384(4) message.max.bytes=1048588(5)"
	r.wantConfig(topics, "t", "max.message.bytes", "1000 from 3: "+all)
	r.wantConfig(brokers, "1", "message.max.bytes", "1000 from 3: "+all)
	r.wantConfig(brokers, "", "message.max.bytes", "1000 from 3: message.max.bytes=1000(3)")
	r.wantConfig(topics, "t", "retention.ms", "60000 from 3: log.retention.ms=60000(3) log.retention.hours=168(5)")
	r.mustAlter(brokers, "1", configOp(opSet, "message.max.bytes", "3000"))
	r.expectBatchResult("t", 2000, protocol.ErrNone)
	r.expectBatchResult("t", 4000, protocol.ErrMessageTooLarge)
	r.wantConfig(topics, "t", "max.message.bytes", "3000 from 2: message.max.bytes=3000(2) "+all)
	r.wantConfig(brokers, "1", "node.id", "1 from 5: node.id=1(5) read-only")

	r.crash(true)
	r.start()
	r.expectBatchResult("t", 2000, protocol.ErrNone)
	r.expectBatchResult("t", 4000, protocol.ErrMessageTooLarge)
	r.mustAlter(brokers, "1", configOp(opDelete, "message.max.bytes", ""))
	r.expectBatchResult("t", 2000, protocol.ErrMessageTooLarge)
	r.mustAlter(brokers, "", configOp(opDelete, "message.max.bytes", ""))
	r.expectBatchResult("t", 2000, protocol.ErrNone)
	r.createTopic("u", 1) // a topic created later inherits them too
	r.wantConfig(topics, "u", "retention.ms", "60000 from 3: log.retention.ms=60000(3) log.retention.hours=168(5)")
}

func TestAlterationsThatAreRejected(t *testing.T) {
	r := newHarness(t, "journal.max.bytes", "1048576")
	r.createTopic("t", 1)
	empty := configOp(opSet, "retention.ms", "")
	empty.Value.Valid = false
	for _, c := range []struct {
		kind           int8
		name           string
		change         protocol.IncrementalAlterableConfig
		code, contains string
	}{
		{topics, "x", configOp(opSet, "retention.ms", "1"), "UNKNOWN_TOPIC_OR_PARTITION", `topic "x" does not exist`},
		{topics, "", configOp(opSet, "retention.ms", "1"), "INVALID_REQUEST", "topic name must not be empty"},
		{topics, "t", configOp(opSet, "retention.mx", "1"), "INVALID_CONFIG", "the nearest is retention.ms"},
		{topics, "t", configOp(opSet, "remote.storage.enable", "true"), "INVALID_CONFIG", "needs tiered storage"},
		{topics, "t", configOp(opSet, "retention.ms", "soon"), "INVALID_CONFIG", "retention.ms=soon is not an integer"},
		{topics, "t", configOp(opAppend, "retention.ms", "1"), "INVALID_CONFIG", "not a list"},
		{topics, "t", configOp(opAppend, "cleanup.policy", "shred"), "INVALID_CONFIG", "shred"},
		{topics, "t", configOp(7, "retention.ms", "1"), "INVALID_REQUEST", "unknown operation 7"},
		{topics, "t", empty, "INVALID_REQUEST", "has a null value"},
		{topics, "t", configOp(opSet, "max.message.bytes", "99999999"), "INVALID_CONFIG", "does not fit into the broker"},
		{brokers, "2", configOp(opSet, "log.retention.ms", "1"), "INVALID_REQUEST", `unknown broker "2"`},
		{brokers, "01", configOp(opSet, "log.retention.ms", "1"), "INVALID_REQUEST", `unknown broker "01"`},
		{brokers, "1", configOp(opSet, "num.partitions", "3"), "INVALID_REQUEST", "cannot be changed dynamically"},
		{brokers, "1", configOp(opSet, "log.retention.hours", "3"), "INVALID_REQUEST", "cannot be changed dynamically"},
		{brokers, "1", configOp(opSet, "log.retention.mx", "3"), "INVALID_CONFIG", "the nearest is log.retention.ms"},
		{brokers, "1", configOp(opSet, "log.retention.ms", "0"), "INVALID_CONFIG", "would retain no records"},
		{brokers, "", configOp(opSet, "message.max.bytes", "99999999"), "INVALID_CONFIG", "default for the topic config"},
		{8, "x", configOp(opSet, "x", "DEBUG"), "INVALID_REQUEST", `the loggers of node "x"`},
		{64, "x", configOp(opSet, "x", "1"), "INVALID_REQUEST", "resource type 64"},
		{metrics, "", configOp(opSet, "interval.ms", "1000"), "INVALID_REQUEST", "subscription name must not be empty"},
		{metrics, "m", configOp(opSet, "interval.mx", "1000"), "INVALID_CONFIG", "want interval.ms, match or metrics"},
		{metrics, "m", configOp(opSet, "interval.ms", "10"), "INVALID_CONFIG", "interval.ms=10 is out of range: use 100 to 3600000"},
		{metrics, "m", configOp(opSet, "match", "client_id=a,software=b"), "INVALID_CONFIG", `contains "software=b"; want NAME=EXPRESSION`},
		{metrics, "m", configOp(opAppend, "match", "client_id=(["), "INVALID_CONFIG", "missing closing ]"},
	} {
		beside := map[int8]protocol.IncrementalAlterableConfig{
			brokers: configOp(opSet, "log.segment.bytes", "2000000"), metrics: configOp(opSet, "metrics", "org.apache.kafka"),
		}
		m := alterConfigsRequest(c.kind, c.name, configOp(opSet, "segment.bytes", "2000000"), c.change)
		if other, ok := beside[c.kind]; ok {
			m = alterConfigsRequest(c.kind, c.name, other, c.change)
		}
		if code, text := r.alterConfigs(m); code != c.code || !strings.Contains(text, c.contains) {
			t.Errorf("%d %q %+v: %s, %s; want %s, %s", c.kind, c.name, c.change, code, text, c.code, c.contains)
		}
	}
	// The valid operations in the same requests were not applied.
	r.wantConfig(topics, "t", "segment.bytes", "1073741824 from 5: log.segment.bytes=1073741824(5)")
	r.wantConfig(metrics, "m", "metrics", "0 of them")
}

func TestSubscriptionsToClientMetricsAreKept(t *testing.T) {
	r := newHarness(t)
	r.mustAlter(metrics, "m", configOp(opSet, "interval.ms", "1000"), configOp(opAppend, "match", "client_id=a, client_software_name=(?=J)ava"))
	r.mustAlter(metrics, "m", configOp(opAppend, "match", "client_source_port=9.*"))
	r.wantConfig(metrics, "m", "interval.ms", "1000 from 7: interval.ms=1000(7)")
	r.mustAlter(metrics, "m", configOp(opDelete, "interval.ms", ""), configOp(opSubtract, "match", "client_id=a"))
	r.wantConfig(metrics, "m", "interval.ms", "0 of them")
	want := "client_software_name=(?=J)ava,client_source_port=9.*"
	r.wantConfig(metrics, "m", "match", want+" from 7: match="+want+"(7)")
}

// Deleting an unknown config succeeds, because tools that mirror topics delete every config that is
// at its default.
func TestUnknownConfigsCanBeDeleted(t *testing.T) {
	r := newHarness(t)
	r.createTopic("t", 1)
	r.mustAlter(topics, "t", configOp(opDelete, "message.format.version", ""), configOp(opSet, "retention.ms", "5"))
	r.wantConfig(topics, "t", "retention.ms", "5 from 1: retention.ms=5(1) log.retention.hours=168(5)")
}

// Tools that mirror a cluster alter all topics in one request, and send values even for the configs
// that they delete.
func TestManyTopicsAreAlteredAtOnce(t *testing.T) {
	r := newHarness(t)
	m := protocol.NewIncrementalAlterConfigsRequest()
	const count = 3000
	for i := range count {
		one := alterConfigsRequest(topics, fmt.Sprintf("t-%d", i)).Resources[0]
		for k := range 30 {
			deleted := configOp(opDelete, fmt.Sprintf("setting-%d", k), "")
			deleted.Value = protocol.String("86400000")
			one.Configs = append(one.Configs, deleted)
		}
		one.Configs = append(one.Configs, configOp(opSet, "flush.messages", strings.Repeat("0", 200)+"1"))
		m.Resources = append(m.Resources, one)
	}
	if rows := r.request(m, 1).(*protocol.IncrementalAlterConfigsResponse).Responses; len(rows) != count || rows[count-1].ErrorCode != protocol.ErrUnknownTopicOrPartition {
		t.Errorf("%d results, the last with %v", len(rows), rows[len(rows)-1].ErrorCode)
	}
}

// Parsing long lists blocks the loop, so their total size per request is limited. No list may grow
// beyond what a metadata record can hold.
func TestLongListsAreBounded(t *testing.T) {
	r := newHarness(t)
	r.createTopic("topic", 1)
	const name = "leader.replication.throttled.replicas"
	long := strings.Repeat("0:1,", 8000) + "0:1"
	r.mustAlter(topics, "topic", configOp(opSet, name, long))
	if code, text := r.alterConfigs(alterConfigsRequest(topics, "topic", configOp(opAppend, name, strings.Repeat("1", 900)+":1"))); code != "INVALID_CONFIG" {
		t.Errorf("appending to a full list: %s %s", code, text)
	}
	m, create := alterConfigsRequest(topics, "topic"), protocol.NewCreateTopicsRequest()
	create.ValidateOnly = true
	for i := range 40 {
		m.Resources = append(m.Resources, alterConfigsRequest(topics, fmt.Sprint(i), configOp(opSet, name, long)).Resources...)
		create.Topics = append(create.Topics, protocoltest.Topic(fmt.Sprint(i), 1, 1, name, long))
	}
	altered, created := r.request(m, 1).(*protocol.IncrementalAlterConfigsResponse).Responses, r.request(create, 7).(*protocol.CreateTopicsResponse).Topics
	if altered[1].ErrorCode != protocol.ErrUnknownTopicOrPartition || altered[40].ErrorCode != protocol.ErrPolicyViolation {
		t.Errorf("altered: %v, then %v", altered[1].ErrorCode, altered[40].ErrorCode)
	}
	if created[0].ErrorCode != protocol.ErrNone || created[39].ErrorCode != protocol.ErrPolicyViolation {
		t.Errorf("created: %v, then %v", created[0].ErrorCode, created[39].ErrorCode)
	}
}

func TestATopicsSettingsAreCheckedTogether(t *testing.T) {
	r := newHarness(t)
	r.createTopic("t", 1)
	minimum, limit := configOp(opSet, "min.compaction.lag.ms", "2"), configOp(opSet, "max.compaction.lag.ms", "1")
	r.mustAlter(topics, "t", limit)
	for _, changes := range [][]protocol.IncrementalAlterableConfig{{minimum}, {minimum, configOp(opSet, "retention.ms", "1")}} {
		if code, text := r.alterConfigs(alterConfigsRequest(topics, "t", changes...)); code != "INVALID_CONFIG" || !strings.Contains(text, "greater than max.compaction.lag.ms=1") {
			t.Errorf("%s: %s", code, text)
		}
	}
	r.mustAlter(topics, "t", minimum, configOp(opDelete, "max.compaction.lag.ms", ""))
	m := protocoltest.CreateTopic("u", 1, 1, minimum.Name, minimum.Value.Value, limit.Name, limit.Value.Value)
	if row := r.request(m, 7).(*protocol.CreateTopicsResponse).Topics[0]; row.ErrorCode != protocol.ErrInvalidConfig {
		t.Errorf("creating a topic: %q", row.ErrorCode)
	}
}

// Kafka broker configs that this broker ignores are still stored, so that tools that compare
// configs find what they set.
func TestBrokerSettingsWithoutEffectAreKept(t *testing.T) {
	r := newHarness(t)
	r.mustAlter(brokers, "", configOp(opSet, "num.io.threads", "9"))
	r.mustAlter(brokers, "1", configOp(opSet, "num.io.threads", "10"), configOp(opSet, "log.retention.ms", "5"))
	r.wantConfig(brokers, "", "num.io.threads", "9 from 3: num.io.threads=9(3)")
	r.wantConfig(brokers, "1", "num.io.threads", "10 from 2: num.io.threads=10(2)")
	r.mustAlter(brokers, "1", configOp(opDelete, "num.io.threads", ""))
	r.wantConfig(brokers, "1", "num.io.threads", "9 from 3: num.io.threads=9(3)")
}

func TestRepeatedResourcesAndSettingsAreRejected(t *testing.T) {
	r := newHarness(t)
	r.createTopic("t", 1)
	r.createTopic("u", 1)
	m := alterConfigsRequest(topics, "t", configOp(opSet, "retention.ms", "1"))
	m.Resources = append(m.Resources, m.Resources[0], alterConfigsRequest(topics, "u", configOp(opSet, "retention.ms", "2")).Resources[0])
	var codes []string
	for _, row := range r.request(m, 0).(*protocol.IncrementalAlterConfigsResponse).Responses {
		codes = append(codes, errorName(row.ErrorCode))
	}
	if want := []string{"INVALID_REQUEST", "INVALID_REQUEST", "NONE"}; !slices.Equal(codes, want) {
		t.Errorf("duplicate resource: %v", codes)
	}
	again := configOp(opSet, "retention.ms", "3")
	if code, _ := r.alterConfigs(alterConfigsRequest(topics, "u", again, again)); code != "INVALID_REQUEST" {
		t.Errorf("duplicate config: %s", code)
	}
	r.wantConfig(topics, "u", "retention.ms", "2 from 1: retention.ms=2(1) log.retention.hours=168(5)")
	dry := alterConfigsRequest(topics, "u", configOp(opSet, "retention.ms", "9"))
	dry.ValidateOnly = true
	if code, _ := r.alterConfigs(dry); code != "NONE" {
		t.Errorf("validate only: %s", code)
	}
	r.wantConfig(topics, "u", "retention.ms", "2 from 1: retention.ms=2(1) log.retention.hours=168(5)")
}

func TestAlterConfigsReplacesAll(t *testing.T) {
	r := newHarness(t)
	r.createTopic("t", 1)
	r.mustAlter(topics, "t", configOp(opSet, "max.message.bytes", "100"), configOp(opSet, "retention.ms", "5000"))
	for version := int16(0); version <= 2; version++ {
		m := protocoltest.AlterConfigs(topics, "t", "retention.ms", fmt.Sprint(version))
		if row := r.request(m, version).(*protocol.AlterConfigsResponse).Responses[0]; row.ErrorCode != protocol.ErrNone || row.ResourceName != "t" {
			t.Fatalf("version %d: %+v", version, row)
		}
		r.wantConfig(topics, "t", "retention.ms", fmt.Sprintf("%d from 1: retention.ms=%[1]d(1) log.retention.hours=168(5)", version))
		r.expectBatchResult("t", 200, protocol.ErrNone)
	}
	bad := protocoltest.AlterConfigs(topics, "t", "retention.ms", "")
	if row := r.request(bad, 2).(*protocol.AlterConfigsResponse).Responses[0]; row.ErrorCode != protocol.ErrInvalidRequest || !row.ErrorMessage.Valid {
		t.Errorf("no value: %+v", row)
	}
}

func TestPartitionsAreAdded(t *testing.T) {
	r := newHarness(t)
	r.createTopic("t", 2)
	r.createTopic("u", 1)
	send := func(validate bool, topics ...protocol.CreatePartitionsTopic) (all []string) {
		m := &protocol.CreatePartitionsRequest{Topics: topics, TimeoutMs: 1000, ValidateOnly: validate}
		for _, row := range r.request(m, 3).(*protocol.CreatePartitionsResponse).Results {
			if row.ErrorMessage.Valid == (row.ErrorCode == protocol.ErrNone) {
				t.Errorf("%+v", row)
			}
			all = append(all, row.Name+" "+errorName(row.ErrorCode))
		}
		return all
	}
	to := func(name string, count int32, replicas ...[]int32) protocol.CreatePartitionsTopic {
		topic := protocol.CreatePartitionsTopic{Name: name, Count: count}
		for _, ids := range replicas {
			topic.Assignments = append(topic.Assignments, protocol.CreatePartitionsAssignment{BrokerIds: ids})
		}
		return topic
	}
	me := []int32{1}
	for _, c := range []struct {
		topic protocol.CreatePartitionsTopic
		want  string
	}{
		{to("t", 2), "INVALID_PARTITIONS"},
		{to("t", 1), "INVALID_PARTITIONS"},
		{to("t", -5), "INVALID_PARTITIONS"},
		{to("t", 20_000), "POLICY_VIOLATION"},
		{to("x", 2), "UNKNOWN_TOPIC_OR_PARTITION"},
		{to("t", 3, me, me), "INVALID_REPLICA_ASSIGNMENT"},
		{to("t", 3, []int32{9}), "INVALID_REPLICA_ASSIGNMENT"},
		{to("t", 3, []int32{1, 1}), "INVALID_REPLICA_ASSIGNMENT"},
		{to("t", 3, []int32{}), "INVALID_REPLICA_ASSIGNMENT"},
	} {
		if got := send(false, c.topic); got[0] != c.topic.Name+" "+c.want {
			t.Errorf("%+v: %v, want %s", c.topic, got, c.want)
		}
	}
	if got := send(false, to("u", 2), to("t", 3), to("u", 3)); !slices.Equal(got, []string{"u INVALID_REQUEST", "t NONE", "u INVALID_REQUEST"}) {
		t.Errorf("duplicate topic: %v", got)
	}
	if got := send(true, to("t", 9)); got[0] != "t NONE" {
		t.Errorf("validated: %v", got)
	}
	if got := send(false, to("t", 5, me, me), to("u", 2)); !slices.Equal(got, []string{"t NONE", "u NONE"}) {
		t.Errorf("%v", got)
	}
	if got := strings.Join(r.describePages(2000, nil), " | "); got != "t 0 1 2 3 4; u 0 1" {
		t.Errorf("partitions: %s", got)
	}
	m := produce("t", 1, batch("x"), 12)
	m.TopicData[0].PartitionData[0].Index = 4
	if got := codeIn(r.request(m, 12)); got != protocol.ErrNone {
		t.Errorf("produce to the last partition: %q", got)
	}
}

// Internal topics are also created with configs. If their creation failed, groups and transactions
// would have no coordinator.
func TestTopicIsCreatedDespiteContradictoryBrokerLags(t *testing.T) {
	r := newHarness(t)
	r.mustAlter(brokers, "", configOp(opSet, "log.cleaner.min.compaction.lag.ms", "2"), configOp(opSet, "log.cleaner.max.compaction.lag.ms", "1"))
	m := protocoltest.CreateTopic("t", 1, 1, "cleanup.policy", "compact")
	if row := r.request(m, 7).(*protocol.CreateTopicsResponse).Topics[0]; row.ErrorCode != protocol.ErrNone {
		t.Errorf("%v: %s", row.ErrorCode, row.ErrorMessage.Value)
	}
}

func TestAppendingBeginsWithTheListOfAllBrokers(t *testing.T) {
	r := newHarness(t)
	r.mustAlter(brokers, "", configOp(opSet, "metric.reporters", "one"))
	r.mustAlter(brokers, "1", configOp(opAppend, "metric.reporters", "two"))
	r.wantConfig(brokers, "1", "metric.reporters", "one,two from 2: metric.reporters=one,two(2)")
}

func TestListOperationsEditTheListOfAGroup(t *testing.T) {
	const groups, name = metadata.ResourceGroup, "streams.rack.aware.assignment.tags"
	r := newHarness(t)
	r.mustAlter(groups, "g", configOp(opSet, name, "rack,room"))
	r.mustAlter(groups, "g", configOp(opAppend, name, "zone"))
	r.mustAlter(groups, "g", configOp(opSubtract, name, "room"))
	if got := r.describeConfig(groups, "g", name); !strings.HasPrefix(got, "rack,zone from 8") {
		t.Errorf("%s: got %s, want the group's value rack,zone", name, got)
	}
}
