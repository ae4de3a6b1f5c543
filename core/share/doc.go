// Package share implements record delivery for share groups (KIP-932), whose members consume one
// partition together and acknowledge records individually.
//
// It has two state machines, neither of which does I/O:
//
//   - [Partition] is a share partition: one group's view of one partition, in the memory of the
//     partition leader. It tracks acquisition locks, their deadlines and delivery counts. Each new
//     leader rebuilds it.
//   - [Coordinator] is the share coordinator. It stores the state that survives leader changes in
//     __share_group_state: each share partition's start offset, and the delivery state of the
//     records after it.
//
// A record is available, acquired (locked for a member), acknowledged (processed) or archived
// (never delivered again). Acquisitions are not persisted. An acknowledgement is durable once the
// coordinator has committed it.
//
// The package does not read records, send requests or track group membership; see package group for
// the latter.
//
// A new leader loads the stored state and fences its predecessors. State writes are retried and may
// arrive late or twice, so of two states of a record, the one with the higher delivery count wins.
//
// AlterShareGroupOffsets creates a missing group, so start offsets can be set in advance. Members
// keep their locks through a rebalance.
//
// # Dead letters
//
// Package api writes a dead letter for each archived record. One that its topic would reject is
// adapted, so that it does not block the partition:
//
//   - If it exceeds max.message.bytes with about 250 bytes of added headers, it is compressed with
//     zstd.
//   - If it is still too large, or over 64 MiB uncompressed, it has only the __dlq.errors.*
//     headers, which locate the original.
//   - If the headers alone are too large, or the record was deleted, none is written, and the
//     broker logs the offset.
//   - Without a key, in a compacted topic, it is keyed TOPIC-PARTITION@OFFSET.
//   - A timestamp that is out of range becomes the current time.
//
// The headers are __dlq.errors.topic, .partition, .offset, .group, .delivery.count and .message.
// The last reads "REASON; member ID had it last", with a reason such as "rejected", "released",
// "lock ended" or "member gone". Kafka writes a fixed text for each cause instead.
//
// While the dead-letter topic is unavailable, missing or not enabled, the broker logs the reason
// and retries every second, whereas Kafka drops the dead letter. Waiting records count toward
// share.partition.max.record.locks.
//
// With share.dead.letter.prefix, the topic is the prefix plus the group id. If the id has
// characters that are illegal in a topic name, they become _, and the name gets a suffix: -- and 16
// hex digits of the id's SHA-256. The same suffix is added to a name that is too long, belongs to
// an internal topic, or already ends in such a suffix. So no two groups share a topic.
//
// # Rules
//
// docs/internals/RULES.md lists all rules, and defines their terms. A gap is the part of a rule that is not
// implemented.
//
// Rule S25. A share partition's state is valid up to the offset at which the state's leader epoch
// ends in the leader's log. A new leader drops the rest of the state in the same record that stores
// its own epoch. An offset reset stores the partition's current epoch. Why: new records reuse the
// offsets of lost ones, and the group would skip them. Comparing with the log end offset misses
// this once the log has grown again.
package share
