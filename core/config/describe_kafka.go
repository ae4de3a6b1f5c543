package config

import (
	"slices"
	"strings"
)

// This file makes a broker's DescribeConfigs agree with Kafka's in types, nulls and names.
// TestDescriptionsMatchKafka compares the result with Kafka's own definitions.

// DescribedType returns the type that Kafka declares for a config of type t. It can differ from the
// type with which the config is parsed here. of is the resource type.
func DescribedType(of int8, name string, t Type) Type {
	switch described, differs := kafkaTypes[name]; {
	case t == Duration && (of == ResourceGroup || of == ResourceBroker && strings.HasPrefix(name, "group.")):
		return Int
	case differs && of == ResourceBroker:
		return described
	}
	return t
}

// kafkaTypes has Kafka's type for the other broker configs whose rows have a different one.
var kafkaTypes = map[string]Type{
	"broker.heartbeat.interval.ms":                               Int,
	"broker.session.timeout.ms":                                  Int,
	"connection.failed.authentication.delay.ms":                  Int,
	"controller.quorum.election.timeout.ms":                      Int,
	"controller.quorum.fetch.timeout.ms":                         Int,
	"leader.imbalance.check.interval.seconds":                    Long,
	"listener.security.protocol.map":                             String,
	"max.connections.per.ip.overrides":                           String,
	"offsets.commit.timeout.ms":                                  Int,
	"offsets.topic.replication.factor":                           Short,
	"producer.id.expiration.check.interval.ms":                   Int,
	"producer.id.expiration.ms":                                  Int,
	"replica.fetch.backoff.ms":                                   Int,
	"replica.fetch.wait.max.ms":                                  Int,
	"share.coordinator.cold.partition.snapshot.interval.ms":      Int,
	"share.coordinator.state.topic.min.isr":                      Short,
	"share.coordinator.state.topic.prune.interval.ms":            Int,
	"share.coordinator.state.topic.replication.factor":           Short,
	"share.coordinator.write.timeout.ms":                         Int,
	"transaction.max.timeout.ms":                                 Int,
	"transaction.remove.expired.transaction.cleanup.interval.ms": Int,
	"transaction.state.log.replication.factor":                   Short,
	"transactional.id.expiration.ms":                             Int,
}

// emptyByDefault are the configs whose default in Kafka is empty and not null.
var emptyByDefault = []string{
	authorizerConfig, ProvidersConfig, "controller.quorum.bootstrap.servers", "controller.quorum.voters",
	CordonedLogDirs, perIPOverrides, audienceConfig, "ssl.cipher.suites", streamsTagsConfig,
}

// hasNullDefault reports whether the config is described as null while it is not set.
func (r Row) hasNullDefault() bool {
	return r.Default == "" && !slices.Contains(emptyByDefault, r.Name)
}

// DescribeIgnored describes Kafka's configs that have no effect here, with their static values or
// Kafka's defaults. As in Kafka, internal configs are omitted unless they are set.
func (s *Settings) DescribeIgnored() []Description {
	all := make([]Description, 0, len(ignoredConfigs))
	for _, row := range ignoredConfigs {
		if d := s.describeIgnored(row); d.HasValue || row.defaultValue != internal {
			all = append(all, d)
		}
	}
	return all
}

func (s *Settings) describeIgnored(row ignoredRow) Description {
	d := Description{Name: row.name, Type: row.kind, Meaning: NoEffect, Source: SourceDefault}
	if p := findPair(s.ignored, row.name); p != nil {
		d.Synonyms = []DescribedSynonym{{row.name, p.Value, SourceBroker}}
		d.IsSensitive = p.Origin.Reference != "" || redactURL(row.name, p.Value) != p.Value
	}
	if row.defaultValue != null && row.defaultValue != internal {
		d.Synonyms = append(d.Synonyms, DescribedSynonym{row.name, row.defaultValue, SourceDefault})
	}
	if len(d.Synonyms) > 0 {
		d.Value, d.HasValue, d.Source = d.Synonyms[0].Value, true, d.Synonyms[0].Source
	}
	return d
}

// NoEffect is the documentation of a config that is accepted and ignored.
const NoEffect = "has no effect here"
