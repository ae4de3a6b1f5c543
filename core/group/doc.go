// Package group implements the group coordinator for one partition of __consumer_offsets: the
// groups that map to it, and their committed offsets.
//
// It is a state machine and does no I/O. Requests arrive as calls on Groups; records and responses
// leave through Host. Each request or timer runs as one decision: its records are appended as one
// atomic batch, and its responses are sent when that batch is committed (see package coordinator).
// The records use Kafka's format, so a data directory keeps its groups when it moves from Kafka to
// Barnabas and back.
//
// There are four group types, each in the files with its prefix:
//
//   - classic: members meet at a barrier (JoinGroup), and their leader assigns the partitions
//     (SyncGroup). A group that has only offsets is a classic group without members.
//   - consumer (KIP-848): the coordinator assigns the partitions, and each member learns its
//     assignment from heartbeat responses. Members that use the classic protocol may join too.
//   - share (KIP-932): like consumer, but a partition may be assigned to several members, and the
//     group commits no offsets. Delivery state is kept by package share.
//   - streams (KIP-1071): the coordinator assigns the tasks of a Kafka Streams topology.
//
// group_type.go has the interfaces that the types implement, and the conversions between them. The
// offsets*.go files handle committed offsets for all types.
//
// # Limits
//
// Each change of a group is written as one batch to __consumer_offsets. The batch limit is the
// smaller of socket.request.max.bytes and an eighth of journal.max.bytes, less a small margin: 98
// MiB with the defaults. The limits, and the errors beyond them:
//
//   - Members. Limit: group.max.size, group.consumer.max.size, group.share.max.size (at most
//     1,000), group.streams.max.size. Beyond it: GROUP_MAX_SIZE_REACHED.
//   - One subscription, Streams topology or classic assignment. Limit: the larger of 1 MiB and
//     max.message.bytes of __consumer_offsets; at most 1/4 of the batch limit. Beyond it:
//     GROUP_MAX_SIZE_REACHED; UNKNOWN_SERVER_ERROR for an assignment.
//   - Topics and partitions in a heartbeat. Limit: fewer than 10,000. Beyond it: connection closed.
//   - A classic group: all its subscriptions and assignments. Limit: 3/4 of the batch limit. Beyond
//     it: as for one subscription or assignment.
//   - Any other group: about 1 KB per member, 100 bytes per partition, 70 per Streams task. Limit:
//     3/4 of the batch limit. Beyond it: GROUP_MAX_SIZE_REACHED. If its topics grow beyond the
//     limit, the group keeps its assignment and the broker logs that.
//   - Online migration between classic and consumer protocol. Limit: all subscriptions within 3/4
//     of the batch limit. Beyond it: GROUP_ID_NOT_FOUND for the first consumer-protocol member; in
//     the other direction, the group is not converted.
//   - One offset commit. Limit: 4 MiB; at most 1/4 of the batch limit. Beyond it:
//     INVALID_COMMIT_OFFSET_SIZE.
//   - Group deletion: 64 bytes plus names per offset. Limit: the batch limit. Beyond it:
//     MESSAGE_TOO_LARGE; delete by topic first.
//
// In a Streams group (group.protocol=streams), a new repartition topic gets the largest upstream
// partition count, unless the application sets a count or the topic is co-partitioned. An existing
// one may have any count between the smallest and the largest upstream. Only tasks with a changelog
// get standbys.
package group
