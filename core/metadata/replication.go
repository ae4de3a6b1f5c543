package metadata

import (
	"encoding/base64"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/internal/history"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// Replication follows the brokers (rules S40 and S41). The controller, the leaders and
// DescribeConfigs all derive the defaults from the image, so they agree at each metadata offset.

// DefaultReplicas is the replication factor that a topic gets by default, given enough brokers.
const DefaultReplicas = 3

// MinISRConfig is the name of the topic and broker config.
const MinISRConfig = "min.insync.replicas"

// SafeMinISR is what an unset min.insync.replicas means from DefaultReplicas replicas on.
const SafeMinISR = 2

// InternalTopicConfigs names the static broker configs of an internal topic's replication.
type InternalTopicConfigs struct {
	Topic, Factor string
	MinISR        string // "" if the topic uses the default
}

// InternalTopics returns the configs of each internal topic.
func InternalTopics() [3]InternalTopicConfigs {
	return [...]InternalTopicConfigs{
		{protocol.ConsumerOffsets.String(), "offsets.topic.replication.factor", ""},
		{protocol.TransactionState.String(), "transaction.state.log.replication.factor", "transaction.state.log.min.isr"},
		{protocol.ShareGroupState.String(), "share.coordinator.state.topic.replication.factor", "share.coordinator.state.topic.min.isr"},
	}
}

// The default names of the schema registry's topics.
const (
	schemasTopic        = "_schemas"
	schemasWitnessTopic = "_schemas_highest_id"
)

// IsRegistryTopic reports whether the topic has one of the schema registry's default names.
func IsRegistryTopic(name string) bool { return name == schemasTopic || name == schemasWitnessTopic }

// SystemTopics returns the topics that have a ConfiguredGoal.
func SystemTopics() (names []string) {
	for _, configs := range InternalTopics() {
		names = append(names, configs.Topic)
	}
	return append(names, schemasTopic, schemasWitnessTopic)
}

// StaticConfig returns a static config that the broker has registered with, or 0. A registration
// carries such a config as the highest level of a supported feature of that name, which Kafka and
// release 0.9 store without interpreting it. Their own brokers report none. An unset
// min.insync.replicas is reported as SafeMinISR.
func (b *Broker) StaticConfig(name string) int {
	for _, f := range b.Features {
		if f.Name == name {
			return int(f.MaxSupportedVersion)
		}
	}
	return 0
}

// AuthorizerConfig is a StaticConfig, with one of the two values after it.
const (
	AuthorizerConfig  = "authorizer.class.name"
	AuthorizerAbsent  = 1
	AuthorizerPresent = 2
)

// LowestStaticConfig returns the lowest value that any broker has registered with, or 0.
func (i *Image) LowestStaticConfig(name string) (lowest int) {
	for _, b := range i.Brokers.All {
		if n := b.StaticConfig(name); n > 0 && (lowest == 0 || n < lowest) {
			lowest = n
		}
	}
	return lowest
}

// CapReplicas limits a replication factor to the number of brokers that may get replicas. Brokers
// that are down count, because they will return. The result is at least 1.
func (i *Image) CapReplicas(factor int) int {
	brokers := 0
	for id := range i.Brokers.All {
		if brokers >= factor {
			break
		}
		if mutant.On(mutant.DownBrokersNotCounted) && i.Brokers.At(id).Fenced {
			continue
		}
		if !i.IsCordoned(id) {
			brokers++
		}
	}
	return max(brokers, 1)
}

// DefaultMinISR returns what an unset min.insync.replicas means for that many replicas.
func (i *Image) DefaultMinISR(replicas int) int {
	if replicas >= DefaultReplicas && history.SafeMinISR.IsSet(i) {
		return SafeMinISR
	}
	return 1
}

// SafeMinISRRecord returns the record from which on DefaultMinISR can exceed 1.
func SafeMinISRRecord() protocol.Record {
	return factRecord(string(history.SafeMinISR), protocol.String(strconv.Itoa(SafeMinISR)))
}

// ReplicationFactor returns the most replicas that a partition has, without those being added.
func (t *Topic) ReplicationFactor() (factor int) {
	for _, p := range t.Partitions.All {
		factor = max(factor, len(p.Replicas)-len(p.Adding))
	}
	return factor
}

// goalPrefix begins the name of the fact that overrides a topic's ConfiguredGoal.
const goalPrefix = "replication.goal."

// ConfiguredGoal returns the replication factor that an internal or registry topic grows to unless
// an operator has chosen another. It is 0 for all other topics.
func (i *Image) ConfiguredGoal(topic string) int {
	if IsRegistryTopic(topic) {
		return DefaultReplicas
	}
	all := InternalTopics()
	if at := slices.IndexFunc(all[:], func(c InternalTopicConfigs) bool { return c.Topic == topic }); at >= 0 {
		return i.LowestStaticConfig(all[at].Factor)
	}
	return 0
}

// RecordedGoal returns the goal that the metadata records for a topic, or 0.
func (i *Image) RecordedGoal(topic protocol.UUID) int {
	return int(history.Fact(goalPrefix + topic.String()).Of(i))
}

// Goal returns the replication factor that a topic grows to as brokers join, or 0 if it does not.
func (i *Image) Goal(t *Topic) int {
	if goal := i.RecordedGoal(t.ID); goal > 0 {
		return goal
	}
	return i.ConfiguredGoal(t.Name)
}

// TopicsWithRecordedGoal returns the IDs of those topics, which may have been deleted.
func (i *Image) TopicsWithRecordedGoal() (ids []protocol.UUID) {
	facts := i.facts()
	if facts == nil {
		return nil
	}
	for name := range facts.Values.All {
		text, isGoal := strings.CutPrefix(name, goalPrefix)
		if !isGoal {
			continue
		}
		if id, _ := base64.RawURLEncoding.DecodeString(text); len(id) == len(protocol.UUID{}) {
			ids = append(ids, protocol.UUID(id))
		}
	}
	return ids
}

// GoalRecord returns the record that sets a topic's RecordedGoal, or removes it if goal is 0.
func GoalRecord(topic protocol.UUID, goal int) protocol.Record {
	value := protocol.NullString{}
	if goal > 0 {
		value = protocol.String(strconv.Itoa(goal))
	}
	return factRecord(goalPrefix+topic.String(), value)
}
