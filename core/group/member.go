package group

import "time"

// This file holds what the members of consumer, share and streams groups have in common.

// memberState is a member's reconciliation state. The values are Kafka's.
type memberState int8

const (
	memberStable     memberState = 0 // has reached the target assignment of its member epoch
	memberUnrevoked  memberState = 1 // has partitions to revoke
	memberUnreleased memberState = 2 // waits for partitions that other members have yet to revoke
)

// The member epochs that a client sends to leave the group.
const (
	leaveEpoch       int32 = -1
	staticLeaveEpoch int32 = -2 // a static member leaves temporarily and keeps its assignment
)

// Timeouts holds the timing configs that a group may override. Their names start with "consumer.",
// "share." or "streams.".
type Timeouts struct {
	Session            time.Duration // session.timeout.ms
	Heartbeat          time.Duration // heartbeat.interval.ms
	AssignmentInterval time.Duration // assignment.interval.ms; applies only to large or fast-changing groups
}

// offsetCommitMemberEpochVersion is the first version of OffsetCommit that members of the consumer
// protocol may use. Earlier versions cannot return STALE_MEMBER_EPOCH.
const offsetCommitMemberEpochVersion = 9
