package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
)

// lowReplicationTopic is an internal topic with fewer replicas than is recommended. It has yet to
// grow, which the brokers report as a condition, or an operator has chosen its factor.
type lowReplicationTopic struct {
	Topic    string `json:"topic"`
	Replicas int    `json:"replicas"`
	Wanted   int    `json:"wanted"`
}

// recommendedReplicas is the replication factor for internal topics, given enough brokers.
const recommendedReplicas = 3

// findLowReplicationTopics returns the internal topics with too few replicas, sorted by name.
func findLowReplicationTopics(m kadm.Metadata) (topics []lowReplicationTopic) {
	wanted := min(recommendedReplicas, len(m.Brokers))
	for _, t := range m.Topics {
		if !strings.HasPrefix(t.Topic, "__") || len(t.Partitions) == 0 {
			continue
		}
		minimum := wanted
		for _, p := range t.Partitions {
			minimum = min(minimum, len(p.Replicas))
		}
		if minimum < wanted {
			topics = append(topics, lowReplicationTopic{t.Topic, minimum, wanted})
		}
	}
	slices.SortFunc(topics, func(a, b lowReplicationTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	return topics
}

// writeLowReplication writes a warning and the reassign command for each such topic.
func (v *clusterStatus) writeLowReplication(b *strings.Builder) {
	for _, t := range v.LowReplication {
		fmt.Fprintf(b, "\n%s has partitions with %s on %s, and groups depend on it: barnabas cluster reassign %s -r %d\n",
			t.Topic, cli.Pluralize(t.Replicas, "replica"), cli.Pluralize(len(v.brokers), "broker"), t.Topic, t.Wanted)
	}
}

// findSingleReplicaTopics lists the topics with an unreplicated partition, if several brokers are
// unfenced. Internal topics are reported by findLowReplicationTopics.
func (v *clusterStatus) findSingleReplicaTopics(m kadm.Metadata) {
	v.suggestedReplicas = min(recommendedReplicas, len(m.Brokers))
	if v.suggestedReplicas < 2 {
		return
	}
	for _, t := range m.Topics.Sorted() {
		isSingle := func(p kadm.PartitionDetail) bool { return len(p.Replicas) == 1 }
		isThin := func(thin lowReplicationTopic) bool { return thin.Topic == t.Topic }
		if slices.ContainsFunc(t.Partitions.Sorted(), isSingle) && !slices.ContainsFunc(v.LowReplication, isThin) {
			v.SingleReplica = append(v.SingleReplica, t.Topic)
		}
	}
}

// maxListedTopics bounds the single-replica topics in the table output. JSON has all of them.
const maxListedTopics = 10

func (v *clusterStatus) writeSingleReplicaTopics(b *strings.Builder) {
	if len(v.SingleReplica) == 0 {
		return
	}
	names := strings.Join(v.SingleReplica[:min(len(v.SingleReplica), maxListedTopics)], ", ")
	if more := len(v.SingleReplica) - maxListedTopics; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	fmt.Fprintf(b, "\ntopics with one replica, unavailable while its broker is down: %s\n", names)
	b.WriteString("  unless you chose that, it was the default of release 0.9 or Kafka, and these topics do not grow\n")
	fmt.Fprintf(b, "  add replicas: barnabas cluster reassign -r %d\n", v.suggestedReplicas)
}
