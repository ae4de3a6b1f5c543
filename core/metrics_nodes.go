package core

import (
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// NodeMetrics identifies a node, and names the nodes that it misses.
type NodeMetrics struct {
	ClusterID string // "" until it is known
	ID        int32
	IsBroker  bool // false for a dedicated controller

	MissingBrokers []int32 // fenced brokers that have replicas
	MissingVoters  []int32 // voters that do not fetch; known only to the active controller
}

// voterFetchTimeout is how long after its last fetch a voter is missing, as in "cluster status".
const voterFetchTimeout = 5 * time.Second

func (b *Broker) nodeMetrics() NodeMetrics {
	m := NodeMetrics{ID: b.self}
	m.IsBroker = slices.ContainsFunc(b.config.List("process.roles"), func(role string) bool { return strings.EqualFold(role, "broker") })
	if b.directory != nil {
		m.ClusterID = b.directory.Identity.ClusterID
	}
	if b.quorum == nil || !b.quorum.IsLeader() {
		return m
	}
	response := b.quorum.Describe(&protocol.DescribeQuorumRequest{Topics: []protocol.DescribeQuorumRequestTopicData{{
		TopicName: "__cluster_metadata", Partitions: []protocol.DescribeQuorumRequestPartitionData{{}},
	}}})
	for _, v := range response.Topics[0].Partitions[0].CurrentVoters {
		if v.LogEndOffset < 0 || int64(b.env.Clock.Wall())-v.LastFetchTimestamp > voterFetchTimeout.Milliseconds() {
			m.MissingVoters = append(m.MissingVoters, v.ReplicaId)
		}
	}
	return m
}

// findMissingBrokers returns the fenced brokers that have replicas. A drained broker is not missed.
// It may span several steps (rule T2).
func (b *Broker) findMissingBrokers(t *task.Task) (missing []int32) {
	var unseen []int32
	for id, broker := range b.image.Brokers.All {
		if broker.Fenced {
			unseen = append(unseen, id)
		}
	}
	if len(unseen) == 0 {
		return nil
	}
	visited := 0
	for _, name := range slices.Clone(b.image.Topics.Keys()) {
		topic := b.image.Topics.At(name)
		if topic == nil {
			continue
		}
		for _, p := range topic.Partitions.All {
			for _, id := range p.Replicas {
				if i := slices.Index(unseen, id); i >= 0 {
					missing, unseen = append(missing, id), slices.Delete(unseen, i, i+1)
				}
			}
		}
		visited += topic.Partitions.Len()
		if visited >= b.env.Knobs.Of(simhook.KnobMetricsChunk) {
			visited = 0
			t.Yield()
		}
	}
	return missing
}
