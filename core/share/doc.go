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
package share
