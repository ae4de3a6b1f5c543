package migrate

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
)

func TestCheckReadsACluster(t *testing.T) {
	t.Parallel()
	source := startCluster(t, withAuthorizer, asSuperUser, "num.io.threads=3")
	args := []string{"check", "-b", source.address}
	expect(t, args, cli.ExitOK, "checked 1 broker, 0 topics and 0 groups")
	if topics, err := source.ListTopicsWithInternal(t.Context()); err != nil || len(topics) > 0 {
		t.Errorf("check has created a topic: %q, %v", topics.Names(), err)
	}
	source.createTopic("orders", 1, "preallocate=true", "message.timestamp.type=LogAppendTime")
	source.write("orders", "+a")
	source.commit("billing", "orders", 1)
	source.allowRead("alice", "orders")
	expect(t, args, cli.ExitOK, "num.io.threads has no effect", "preallocate has no effect", "would replace the timestamps",
		"User:alice", "read_committed", "checked 1 broker, 1 topic and 1 group: 0 errors")

	denying := startCluster(t, withAuthorizer)
	expect(t, []string{"check", "-b", denying.address}, cli.ExitFailure,
		"INCOMPLETE", "cannot read the ACLs on the source: CLUSTER_AUTHORIZATION_FAILED",
		"cannot read the SCRAM users on the source: CLUSTER_AUTHORIZATION_FAILED")
}

// Barnabas cannot have what Barnabas lacks, so these are descriptions as Kafka would return them.
func TestCheckFindsWhatIsUnsupported(t *testing.T) {
	entries := func(source kmsg.ConfigSource, configs string) (all []configEntry) {
		for text := range strings.FieldsSeq(configs) {
			name, value, _ := strings.Cut(text, "=")
			all = append(all, configEntry{Name: name, Value: &value, Source: source})
		}
		return all
	}
	broker := func(configs string) func(*checker) {
		return func(c *checker) {
			defaults := entries(kmsg.ConfigSourceDefaultConfig, "sasl.enabled.mechanisms=GSSAPI num.io.threads=8")
			c.checkBroker("1", append(defaults, entries(kmsg.ConfigSourceStaticBrokerConfig, configs)...))
		}
	}
	const saslListener = "listeners=IN://:1,OUT://:2 listener.security.protocol.map=IN:PLAINTEXT,OUT:SASL_SSL "
	for want, run := range map[string]func(*checker){
		"": broker(saslListener + "listener.name.out.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512,GSSAPI log.retention.hours=1"),
		"error: listener OUT uses the SASL mechanism NTLM": broker(saslListener + "sasl.enabled.mechanisms=NTLM"),
		"warning: sasl.mechanism.inter.broker.protocol=GSSAPI": broker(saslListener +
			"inter.broker.listener.name=out sasl.mechanism.inter.broker.protocol=GSSAPI sasl.mechanism.controller.protocol=GSSAPI"),
		"error: create.topic.policy.class.name=x.Policy": broker("create.topic.policy.class.name=x.Policy"),
		"error: authorizer.class.name=x.Ranger":          broker("authorizer.class.name=x.Ranger"),
		"error: replica.selector.class=x.Selector":       broker("replica.selector.class=x.Selector"),
		"warning: log.dirs has several":                  broker("log.dirs=/a,/b"),
		"warning: vendor.secret is unknown":              broker("vendor.secret=hunter2"),
		"error: future.bytes is unknown": func(c *checker) {
			c.checkTopic("t", entries(kmsg.ConfigSourceDynamicTopicConfig, "future.bytes=1 retention.ms=1"))
		},
		"error: future.topic is unknown": func(c *checker) {
			c.checkGroup("g", entries(kmsg.ConfigSourceGroupConfig, "future.topic=dead"))
		},
		"warning: the cluster's share.version is 3": func(c *checker) {
			c.checkFeatures([]kmsg.ApiVersionsResponseFinalizedFeature{{Name: "share.version", MaxVersionLevel: 3}, {Name: "group.version", MaxVersionLevel: 1}})
		},
		"warning: MirrorMaker does not copy all ACLs": func(c *checker) { c.checkACL(acl{host: "10.0.0.0/8"}) },
		"not a valid address range":                   func(c *checker) { c.checkACL(acl{host: "10.0.0.0/33"}) },
		"warning: MirrorMaker does not copy quotas": func(c *checker) {
			c.checkQuota(kmsg.DescribeClientQuotasResponseEntry{
				Entity: []kmsg.DescribeClientQuotasResponseEntryEntity{{Type: "ip"}},
				Values: []kmsg.DescribeClientQuotasResponseEntryValue{{Key: "connection_creation_rate", Value: 5}},
			})
		},
	} {
		c := &checker{defaults: config.Defaults()}
		run(c)
		var got []string
		for f := range c.names {
			got = append(got, f.Level+": "+f.Message)
		}
		if text := strings.Join(got, "\n"); len(got) != min(len(want), 1) || !strings.Contains(text, want) || strings.Contains(text, "hunter2") {
			t.Errorf("got %q, want only %q", got, want)
		}
	}
}

func TestCheckAcceptsStaticStreamsMembers(t *testing.T) {
	t.Parallel()
	source := startCluster(t)
	source.createTopic("lines", 1)
	source.joinStreamsGroup("words", "lines", new("instance-1"))
	expect(t, []string{"check", "-b", source.address}, cli.ExitOK, "1 group: 0 errors")
}

func TestCheckWarnsOfOffsetsThatAreNotCopied(t *testing.T) {
	t.Parallel()
	source := startCluster(t, "share.coordinator.state.topic.num.partitions=1")
	source.createTopic("lines", 1)
	source.commit("billing", "lines", 0)
	source.joinStreamsGroup("words", "lines", nil)
	var offsets kadm.Offsets
	offsets.AddOffset("lines", 0, 0, -1)
	_, err := source.AlterShareGroupOffsets(t.Context(), "workers", offsets)
	source.check(err)
	expect(t, []string{"check", "-b", source.address, "--output", "json"}, cli.ExitOK,
		`offsets of streams groups: set them with barnabas group reset --topic","names":["words"]`,
		`offsets of share groups: set them with barnabas group reset --share --topic","names":["workers"]`,
		`"errors":0,"warnings":2`)
}

func TestCheckPredictsALargerCopy(t *testing.T) {
	t.Parallel()
	source := startCluster(t, "log.retention.bytes=1000000")
	source.createTopic("empty", 1)
	source.createTopic("compressed", 1)
	source.createTopic("unlimited", 1, "retention.bytes=-1")
	source.write("compressed", strings.Repeat("a", 10_000))
	expect(t, []string{"check", "-b", source.address, "--output", "json"}, cli.ExitOK,
		"times as large", `"names":["compressed"]`, "if the copy is larger", `"names":["empty"]`)
}
