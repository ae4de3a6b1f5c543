package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

// thinView is an internal topic that stands on fewer brokers than it should: it was made when there were fewer.
type thinView struct {
	Topic    string `json:"topic"`
	Replicas int    `json:"replicas"`
	Wanted   int    `json:"wanted"`
}

// replicasWanted is how many replicas internal topics should have, where there are as many brokers.
const replicasWanted = 3

// viewOfThin returns the internal topics with too few replicas, in ascending order.
func viewOfThin(m kadm.Metadata) (thin []thinView) {
	wanted := min(replicasWanted, len(m.Brokers))
	for _, t := range m.Topics {
		if !strings.HasPrefix(t.Topic, "__") || len(t.Partitions) == 0 {
			continue
		}
		least := wanted
		for _, p := range t.Partitions {
			least = min(least, len(p.Replicas))
		}
		if least < wanted {
			thin = append(thin, thinView{t.Topic, least, wanted})
		}
	}
	slices.SortFunc(thin, func(a, b thinView) int { return cmp.Compare(a.Topic, b.Topic) })
	return thin
}

// showThin says what that means, and how to mend it.
func (v *clusterView) showThin(b *strings.Builder) {
	for _, t := range v.Thin {
		fmt.Fprintf(b, "\n%s has partitions with %s on %s, and groups depend on it: barnabas cluster reassign %s -r %d\n",
			t.Topic, amount(t.Replicas, "replica"), amount(len(v.brokers), "broker"), t.Topic, t.Wanted)
	}
}

// noteSingleReplicaTopics lists the topics with an unreplicated partition, if there are several
// brokers in service. Internal topics are reported by viewOfThin.
func (v *clusterView) noteSingleReplicaTopics(m kadm.Metadata) {
	v.replicasWanted = min(replicasWanted, len(m.Brokers))
	if v.replicasWanted < 2 {
		return
	}
	for _, t := range m.Topics.Sorted() {
		isSingle := func(p kadm.PartitionDetail) bool { return len(p.Replicas) == 1 }
		isThin := func(thin thinView) bool { return thin.Topic == t.Topic }
		if slices.ContainsFunc(t.Partitions.Sorted(), isSingle) && !slices.ContainsFunc(v.Thin, isThin) {
			v.SingleReplica = append(v.SingleReplica, t.Topic)
		}
	}
}

// singleReplicaShown is how many of those topics the table output names. JSON has all of them.
const singleReplicaShown = 10

func (v *clusterView) showSingleReplicaTopics(b *strings.Builder) {
	if len(v.SingleReplica) == 0 {
		return
	}
	names := strings.Join(v.SingleReplica[:min(len(v.SingleReplica), singleReplicaShown)], ", ")
	if more := len(v.SingleReplica) - singleReplicaShown; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	fmt.Fprintf(b, "\ntopics with one replica, unavailable while its broker is down: %s\n", names)
	fmt.Fprintf(b, "  add replicas: barnabas cluster reassign -r %d\n", v.replicasWanted)
}
