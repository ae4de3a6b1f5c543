package group

import "time"

// This file holds what the members of consumer, share and streams groups have in common.

// memberState is where a member stands between two epochs. The numbers are Kafka's.
type memberState int8

const (
	memberStable     memberState = 0 // it has all that the target of its epoch gives it
	memberUnrevoked  memberState = 1 // it has yet to give up partitions
	memberUnreleased memberState = 2 // it waits for partitions that others have yet to give up
)

// The member epochs with which a client leaves.
const (
	leaveEpoch       int32 = -1
	staticLeaveEpoch int32 = -2 // a static member that wants its partitions kept for its return
)

// Timeouts are settings that a group may have of its own: consumer.session.timeout.ms and so on, share.… or streams.….
type Timeouts struct {
	Session            time.Duration // ….session.timeout.ms
	Heartbeat          time.Duration // ….heartbeat.interval.ms
	AssignmentInterval time.Duration // ….assignment.interval.ms; of groups with more than MaxInlineAssignment members and partitions
}

// offsetCommitMemberEpochVersion is the version of OffsetCommit from which on a member of the new protocol may commit: earlier ones can't tell it that
// its epoch is over.
const offsetCommitMemberEpochVersion = 9
