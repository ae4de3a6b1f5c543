package client

import (
	"errors"
	"maps"
	"net"
	"slices"
	"strconv"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// Special timestamps of ListOffsets.
const (
	LatestTimestamp                = -1
	EarliestTimestamp              = -2
	MaxTimestamp                   = -3
	EarliestLocalTimestamp         = -4
	LatestTieredTimestamp          = -5
	EarliestPendingUploadTimestamp = -6
)

// Resource types of the config APIs.
const (
	ResourceTopic  int8 = 2
	ResourceBroker int8 = 4
	ResourceGroup  int8 = 32
)

// Key types of FindCoordinator.
const (
	GroupCoordinator       = 0
	TransactionCoordinator = 1
	ShareCoordinator       = 2
)

// IsNetworkError reports whether err means that the broker was unreachable, closed the connection,
// or did not respond in time.
func IsNetworkError(err error) bool {
	for _, known := range []error{env.ErrClosed, env.ErrRefused, env.ErrNoResponse, wire.ErrPeerTimeout} {
		if errors.Is(err, known) {
			return true
		}
	}
	return false
}

// IsRetriable reports whether a request that failed with code may succeed if it is retried.
func IsRetriable(code protocol.Error) bool {
	return slices.Contains([]protocol.Error{
		protocol.ErrNotController, protocol.ErrRequestTimedOut, protocol.ErrNotLeaderOrFollower, protocol.ErrUnknownTopicOrPartition, protocol.ErrUnknownTopicId,
		protocol.ErrLeaderNotAvailable, protocol.ErrKafkaStorageError, protocol.ErrNotEnoughReplicas, protocol.ErrNotEnoughReplicasAfterAppend,
		protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress, protocol.ErrOffsetNotAvailable,
		protocol.ErrUnstableOffsetCommit, protocol.ErrConcurrentTransactions, protocol.ErrInvalidReplicationFactor, protocol.ErrReassignmentInProgress,
	}, code)
}

// JoinAddress returns host:port, with an IPv6 host in brackets.
func JoinAddress(host string, port int32) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}

// SortedKeys returns the keys of m in ascending order, so that requests built from m are
// deterministic.
func SortedKeys(m map[string]string) []string { return slices.Sorted(maps.Keys(m)) }
