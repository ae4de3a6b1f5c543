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
// Each change of a group is written as one batch to __consumer_offsets. "Groups" in docs/SIZING.md
// has the limits that follow from that, and the errors beyond them.
//
// In a Streams group (group.protocol=streams), a new repartition topic gets the largest upstream
// partition count, unless the application sets a count or the topic is co-partitioned. An existing
// one may have any count between the smallest and the largest upstream. Only tasks with a changelog
// get standbys.
package group
