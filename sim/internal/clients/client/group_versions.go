package client

import (
	"barnabas/core/protocol"
	"barnabas/sim/plan"
)

// groupVersions holds the request versions that a client release uses for the group APIs.
type groupVersions struct {
	consumerProtocol                                  bool // KIP-848
	find, join, sync, heartbeat, leave, commit, fetch int16
}

// The request versions that introduced or dropped a feature.
const (
	minBatchedFindVersion            = 4 // FindCoordinator for several keys
	minStaticJoinVersion             = 5 // JoinGroup with group.instance.id
	minStaticSyncVersion             = 3 // SyncGroup, Heartbeat and LeaveGroup with group.instance.id
	minStaticCommitVersion           = 7
	minCommitVersionWithTopicID      = 10
	minBatchedOffsetFetchVersion     = 8 // OffsetFetch for several groups
	minOffsetFetchVersionWithTopicID = 10
	maxCommitVersionWithRetention    = 4 // OffsetCommit with a retention time
)

// groupVersionsFor returns the versions for a protocol name in a plan. The oldest clients cannot be
// static members.
func groupVersionsFor(protocol string) groupVersions {
	switch protocol {
	case "classic-old":
		return groupVersions{find: 0, join: 2, sync: 0, heartbeat: 0, leave: 0, commit: 2, fetch: 1}
	case "classic-middle":
		return groupVersions{find: 2, join: 5, sync: 3, heartbeat: 3, leave: 3, commit: 7, fetch: 7}
	case "consumer", plan.StreamsProtocol:
		return groupVersions{consumerProtocol: true, find: 6, heartbeat: 1, commit: 10, fetch: 10}
	default:
		return groupVersions{find: 6, join: 9, sync: 5, heartbeat: 4, leave: 5, commit: 10, fetch: 10}
	}
}

func (d groupVersions) findCoordinatorRequest(group string) *protocol.FindCoordinatorRequest {
	if d.find >= minBatchedFindVersion {
		return &protocol.FindCoordinatorRequest{CoordinatorKeys: []string{group}}
	}
	return &protocol.FindCoordinatorRequest{Key: group}
}
