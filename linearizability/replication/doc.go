// Package replication is an executable specification of partition replication: leader epochs, the
// ISR, eligible leader replicas (ELR), the high watermark and truncation. It imports nothing from
// the broker. docs/internals/DESIGN.md introduces the protocol, and argues its safety.
//
// Model is the state of one partition, and its methods are the steps. Each step is guarded by rules
// (see Rule). The same steps serve two checks: Check replays recorded events on them, and the tests
// of fuzz/explore try them in all orders to verify the invariants.
//
// # Events
//
// A history lists events in the order in which they happened, one per line:
//
//	partition-state TIME PARTITION epoch= leader= leader-epoch= replicas= adding= isr= elr=
//	    unverified= min-isr= recovering= compared=
//	replica-state TIME PARTITION broker= broker-epoch= epoch= leader= leader-epoch= start= end=
//	    durable= last-epoch= hw= isr= pending= corrupt=
//	alter-partition TIME PARTITION broker= broker-epoch= epoch= leader-epoch= isr= broker-epochs=
//	alter-response TIME PARTITION broker= broker-epoch= accepted=
//	registration TIME - broker= broker-epoch=
//
// TIME is in nanoseconds. PARTITION is a name without spaces, which must differ between two topics
// of the same name. The fields are those of PartitionState, ReplicaState, AlterPartition,
// AlterResponse and Registration, and "epoch" is the partition epoch. Lists are separated by
// commas. A field that is zero, empty or false is omitted.
//
// A history may consist of partition-state lines alone. If it has one replica-state line of a
// broker, it must have every step of that broker, and all registrations.
//
// # Steps
//
// Each step is listed with the condition that allows it, and its rules. HW is the high watermark.
//
//   - Learn a version: it is newer, and not from before the process registered. A process leads
//     only in a leader epoch that began after that (ApplyMetadata, LeadNewEpoch).
//   - Append: a leader appends in its own epoch, and never truncates. A follower copies its
//     leader's records onto a prefix of its leader's log (LeaderAppends, CopyLeader).
//   - Recover: an uncleanly elected leader shows no ISR until it serves. Until then it may take a log
//     from the object store, if an earlier leader has committed that (LeaderAppends, FollowCommitted).
//   - Sync: always. A follower then acknowledges its durable end, unless its log has diverged
//     (OffsetsInOrder).
//   - Truncate: the leader lacks those records, as leader epochs show (KeepShared). A follower that
//     lacks a committed record may also empty its log, to copy it again.
//   - Advance a leader's HW: the ISR has min.insync.replicas members. The leader, the ISR and every
//     pending member have the records durably (CommitOnMinISR, CommitOnISR).
//   - Advance a follower's HW: a leader has committed those records (FollowCommitted).
//   - Propose a member: its process has reached the HW and the start of the leader epoch. It is
//     pending until the leader learns a newer version (JoinCaughtUp, KeepPending).
//   - Commit a proposal: the partition epoch is unchanged, and the named processes are still the
//     registered ones (JoinByProposal, CompareAndSet, CurrentProcesses).
//   - Commit a smaller ISR (fencing, lag, handover): always. A replica that leaves may stay in the
//     ELR while the ISR is too small to commit (ELRFromMembers, ELROnlyBelowMin).
//   - Commit an election: the leader is a verified member, and gets a new leader epoch
//     (LeaderInISR, NewLeaderEpoch).
//   - Commit a reassignment: new replicas join by proposal. Old ones are removed only if a verified
//     ISR member remains (KeepComplete).
//   - Register, then Open the log: if durable records are missing, the registration has removed the
//     replica or marked it unverified (S10) (DistrustAfterLoss).
//
// The model does not rank logs: ElectComplete requires the winner to have every committed record if
// an intact member took part. If only one member took part, the absent members count too.
//
// # Checks of a history
//
// Check replays every partition record, replica state and AlterPartition request on the steps
// (IllegalReplicationStep). Given only the controller's records, as from a real cluster, it checks
// the rules that need no replica state.
//
// Porcupine checks the same events independently of the model (ISRNotLinearizable): the ISR is a
// register that AlterPartition compares and sets, and each advance of the HW is a read that the
// register's members must have reached. An election reads the last committed record, which the
// winner must have if an intact member took part.
//
// The history has no caught-up epochs, so conformance checks the outcome of a comparison, and not
// the steps of S27. If it does not list the members that took part (compared=), a loss is reported
// only if all that could have were intact. Runs with a single broker record no replication events.
package replication
