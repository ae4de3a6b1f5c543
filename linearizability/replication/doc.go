// Package replication is an executable specification of partition replication: leader epochs, the
// ISR, eligible leader replicas (ELR), the high watermark and truncation. It imports nothing from
// the broker. docs/REPLICATION.md explains the protocol and why it is safe.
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
package replication
