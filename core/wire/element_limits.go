package wire

import (
	"sync/atomic"

	"barnabas/core/protocol"
	"barnabas/core/simhook"
)

// The client IDs of connections on which nodes send each other requests of unbounded size.
const (
	ClientBroker       = "broker"
	ClientFetcher      = "replica-fetcher"
	ClientTransactions = "transactions"
	ClientShareGroups  = "share groups"
	ClientMetrics      = "metrics"
)

// maxElementBytes bounds the encoded size of one element of a request between nodes, and of its
// result in the response. The largest is a topic with a name of 249 bytes.
const maxElementBytes = 320

// ElementsMax returns how many array elements, at all levels together, a node may put into one
// request to another node (rule T7). frameBytesMax is socket.request.max.bytes, which is assumed to
// be the same on both nodes.
func ElementsMax(limits simhook.Knobs, key int16, frameBytesMax int) int {
	fit := max(frameBytesMax/maxElementBytes, simhook.KnobNodeElements.Min())
	return min(maxElementsOf(key), limits.Of(simhook.KnobNodeElements), fit)
}

// ClusterSize is the number of topics and partitions that a node knows. The event loop sets it, and
// the threads that decode requests read it. A nil ClusterSize is that of an empty cluster.
type ClusterSize struct{ topics, partitions atomic.Int64 }

// Set records the size. A reader may see one number before the other, which is harmless.
func (s *ClusterSize) Set(topics, partitions int) {
	s.topics.Store(int64(topics))
	s.partitions.Store(int64(partitions))
}

// elementsToNameAll returns how many elements a request needs to name everything in the cluster once.
// Kafka's tools and clients send such requests whole. It is 0 for the other requests.
func (s *ClusterSize) elementsToNameAll(key int16) int {
	if s == nil {
		return 0
	}
	switch key {
	case protocol.KeyMetadata, protocol.KeyDescribeTopicPartitions, protocol.KeyDescribeConfigs:
		return int(s.topics.Load())
	case protocol.KeyFetch, protocol.KeyListOffsets, protocol.KeyOffsetForLeaderEpoch, protocol.KeyDeleteRecords,
		protocol.KeyOffsetCommit, protocol.KeyOffsetFetch, protocol.KeyOffsetDelete, protocol.KeyDescribeShareGroupOffsets,
		protocol.KeyDescribeLogDirs, protocol.KeyDescribeProducers, protocol.KeyElectLeaders,
		protocol.KeyListPartitionReassignments:
		return int(s.topics.Load() + s.partitions.Load())
	case protocol.KeyAlterPartitionReassignments:
		return int(s.topics.Load() + (1+3)*s.partitions.Load()) // each partition, and three replicas
	}
	return 0
}

// elementLimits decides how many elements a receiver accepts in a request.
type elementLimits struct {
	// nodeElements is the value of simhook.KnobNodeElements, which lowers the limit only in the
	// simulator. It applies to the requests that nodes split, and not to those that a broker forwards
	// for a client.
	nodeElements int
	cluster      *ClusterSize
}

// of returns the limit for a request. It grows with the cluster, and with nothing that a request says.
func (l elementLimits) of(h *protocol.RequestHeader) int {
	limit := maxElementsOf(h.RequestApiKey)
	if l.nodeElements < limit && isSplitByNode(h) {
		return l.nodeElements
	}
	return limit + l.cluster.elementsToNameAll(h.RequestApiKey)
}

// isSplitByNode reports whether a request comes from a node that has split it to fit ElementsMax.
func isSplitByNode(h *protocol.RequestHeader) bool {
	switch h.ClientId.Value {
	case ClientFetcher, ClientTransactions, ClientShareGroups, ClientMetrics:
		return true
	}
	return h.ClientId.Value == ClientBroker && h.RequestApiKey == protocol.KeyAlterPartition
}

// Limits on the array elements in one request, in addition to elementsToNameAll. Most elements produce
// a result, whose memory and time the request's size does not bound. Nodes split their requests to
// fit these limits (ElementsMax), so raising one breaks rolling upgrades: an older node would reject
// the larger requests.
const (
	maxDataElements      = 100_000 // Produce, Fetch and config changes, whose responses have few results
	maxPartitionElements = 20_000  // per-partition requests of clients and tools, and CreateTopics
	maxDefaultElements   = 10_000  // all other requests
)

// maxElementsOf returns the element limit for an API key.
func maxElementsOf(key int16) int {
	switch key {
	case protocol.KeyProduce, protocol.KeyFetch, protocol.KeyIncrementalAlterConfigs, protocol.KeyAlterConfigs:
		return maxDataElements
	case protocol.KeyListOffsets, protocol.KeyOffsetForLeaderEpoch, protocol.KeyDeleteRecords,
		protocol.KeyOffsetCommit, protocol.KeyOffsetFetch, protocol.KeyCreateTopics, protocol.KeyAlterPartitionReassignments:
		return maxPartitionElements
	}
	return maxDefaultElements
}
