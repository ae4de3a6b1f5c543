package group

import (
	"fmt"

	"barnabas/core/protocol"
)

// The records of one decision are one batch, so that a failover sees all of them or none. A group
// is therefore limited by the largest decision that it can make, not by all that the log keeps of
// it. Each member's subscription is a record of its own, written only by that member's request.

// memberOverhead is more than the lengths and numbers of a member take in a record.
const memberOverhead = 64

// Upper bounds on the parts of a group's records, in bytes.
const (
	consumerMemberBytes = 8 * memberOverhead // keys and fixed fields of a member's records and tombstones
	consumerTopicBytes  = 64                 // one topic in the assignments of one member
	consumerPlaceBytes  = 16                 // one partition in them
)

// errGroupTooLarge rejects a member with which a decision would not fit into a batch.
var errGroupTooLarge = fmt.Errorf("%w: the group's members and partitions would not fit into one batch of %s",
	protocol.ErrGroupMaxSizeReached, protocol.ConsumerOffsets)

func (s *Groups) groupBytesMax() int { return s.options.Settings.GroupBytesMax() }

// reserve raises the room that every decision of the shard asks for. A group that has outgrown its
// limit writes no assignment, so it needs no more than the limit.
func (s *Groups) reserve(bytes int) { s.largest = max(s.largest, min(bytes, s.groupBytesMax())) }

// mayAssign reports whether an assignment of this size fits into a batch, and logs it if not. Joins
// are checked, but topics can gain partitions at any time.
func (s *Groups) mayAssign(id string, bytes int) bool {
	if bytes > s.groupBytesMax() {
		s.options.Say(fmt.Sprintf("group %.100q keeps its assignment: a new one takes up to %d bytes, and the limit is %d",
			id, bytes, s.groupBytesMax()))
	}
	return bytes <= s.groupBytesMax()
}

// checkSubscription rejects a list of topics that is too large for a member's record.
func (s *Groups) checkSubscription(names []string) error {
	if n, most := namesBytes(names), s.options.Settings.MemberBytesMax(); n > most {
		return fmt.Errorf("%w: the subscription takes %d bytes, and the limit is %d: raise max.message.bytes of %s",
			protocol.ErrGroupMaxSizeReached, n, most, protocol.ConsumerOffsets)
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
func groupKeysBytes(group string) int { return 6 * (len(group) + memberOverhead) }

// memberKeysBytes bounds the keys, fixed fields and tombstones of one member.
func memberKeysBytes(group, member string) int {
	return consumerMemberBytes + 8*(len(group)+len(member))
}

// assignmentBytes bounds what a topic takes in the assignments of all members together.
func assignmentBytes(partitions int32, members int) int {
	return min(int(partitions), members)*consumerTopicBytes + int(partitions)*consumerPlaceBytes
}

// topicsBytes bounds what it takes to assign the topics to one member.
func (s *Groups) topicsBytes(names []string) (n int) {
	for _, name := range names {
		_, partitions := s.options.Topics.Topic(name)
		n += consumerTopicBytes + 3*len(name) + int(partitions)*consumerPlaceBytes
	}
	return n
}
