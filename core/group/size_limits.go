package group

import (
	"fmt"

	"barnabas/core/event"
	"barnabas/core/protocol"
)

// The records of one decision form one batch, so that a failover sees all of them or none. A
// group's size is therefore limited by its largest possible decision, not by the total size of its
// records. Each member's subscription is a separate record, written only by that member's request.

// memberOverheadBytes is an upper bound on a member's length prefixes and fixed fields in a record.
const memberOverheadBytes = 64

// Upper bounds on the parts of a group's records, in bytes.
const (
	memberRecordBytes      = 8 * memberOverheadBytes // keys and fixed fields of a member's records and tombstones
	assignedTopicBytes     = 64                      // one topic in the assignments of one member
	assignedPartitionBytes = 16                      // one partition in those assignments
)

// errGroupTooLarge rejects a member that would make a decision too large for a batch.
var errGroupTooLarge = fmt.Errorf("%w: the group's members and partitions would not fit into one batch of %s",
	protocol.ErrGroupMaxSizeReached, protocol.ConsumerOffsets)

func (s *Groups) maxGroupBytes() int { return s.options.Config.MaxGroupBytes() }

// reserveBytes raises the log space that every decision of the shard reserves. A group that has
// outgrown its limit writes no assignment, so it never needs more than the limit.
func (s *Groups) reserveBytes(bytes int) {
	s.maxDecisionBytes = max(s.maxDecisionBytes, min(bytes, s.maxGroupBytes()))
}

// assignmentFits reports whether an assignment of this size fits into a batch, and logs it if not.
// Joins are checked, but topics can gain partitions at any time.
func (s *Groups) assignmentFits(id string, bytes int) bool {
	if bytes > s.maxGroupBytes() {
		event.GroupAssignmentTooLarge.Logf(s.options.Log,
			"group %.100q: not updating the assignment: it would take up to %d bytes, and the limit is %d",
			id, bytes, s.maxGroupBytes())
	}
	return bytes <= s.maxGroupBytes()
}

// checkSubscriptionSize rejects a list of topics that is too large for a member's record.
func (s *Groups) checkSubscriptionSize(names []string) error {
	if n, limit := namesBytes(names), s.options.Config.MaxMemberBytes(); n > limit {
		return fmt.Errorf("%w: the subscription takes %d bytes, and the limit is %d: raise max.message.bytes of %s",
			protocol.ErrGroupMaxSizeReached, n, limit, protocol.ConsumerOffsets)
	}
	return nil
}

func namesBytes(names []string) (n int) {
	for _, name := range names {
		n += len(name) + 4
	}
	return n
}

// groupKeysBytes bounds the tombstones of a group without members, and of one of its offsets.
func groupKeysBytes(group string) int { return 6 * (len(group) + memberOverheadBytes) }

// memberKeysBytes bounds the keys, fixed fields and tombstones of one member.
func memberKeysBytes(group, member string) int {
	return memberRecordBytes + 8*(len(group)+len(member))
}

// assignmentBytes bounds what a topic takes in the assignments of all members together.
func assignmentBytes(partitions int32, members int) int {
	return min(int(partitions), members)*assignedTopicBytes + int(partitions)*assignedPartitionBytes
}

// topicsBytes bounds the size of an assignment of these topics to one member.
func (s *Groups) topicsBytes(names []string) (n int) {
	for _, name := range names {
		_, partitions := s.options.Topics.Topic(name)
		n += assignedTopicBytes + 3*len(name) + int(partitions)*assignedPartitionBytes
	}
	return n
}
