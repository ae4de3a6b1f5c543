package wire

import (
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

// elementLimit returns how many elements a receiver accepts in a request. nodeElements is the value
// of simhook.KnobNodeElements, which lowers the limit only in the simulator. It applies to the
// requests that nodes split, and not to those that a broker forwards for a client.
func elementLimit(h *protocol.RequestHeader, nodeElements int) int {
	limit := maxElementsOf(h.RequestApiKey)
	if nodeElements >= limit {
		return limit
	}
	switch h.ClientId.Value {
	case ClientFetcher, ClientTransactions, ClientShareGroups, ClientMetrics:
		return nodeElements
	case ClientBroker:
		if h.RequestApiKey == protocol.KeyAlterPartition {
			return nodeElements
		}
	}
	return limit
}

// Limits on the array elements in one request. Most elements produce a result, whose memory and
// time the request's size does not bound. Larger clusters must be queried in parts. Nodes split
// their requests to fit these limits (ElementsMax), so raising one breaks rolling upgrades: an
// older node would reject the larger requests.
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
