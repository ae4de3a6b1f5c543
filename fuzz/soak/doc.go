//go:build unix

// Soak runs real broker processes with default configs under full load, injects process faults, and
// verifies every acknowledged record. The simulator shrinks sizes and timeouts; this program covers
// the code that only runs at production sizes.
//
//	just soak 20m
//	go run ./fuzz/soak --binary ./barnabas --duration 1m --configurations 3-replicated --seed 7
//
// Four configurations share the duration: one and three brokers, with durability=fsync and
// durability=replicated. Each keeps one cluster for its whole share and works in rounds. A round
// creates a topic, injects faults under load, stops the load, reads the topic from the beginning,
// verifies it, and deletes it. So every record is read again after all faults that followed its
// acknowledgement, and the data directories do not grow with the duration.
//
// With three brokers, faults also flip bits and remove partition directories (damage.go).
//
// Throughout all rounds, "barnabas stress" runs its workloads at a low rate (stress.go). Its history
// file also gets every state of every partition in the committed metadata log. The file has no
// replica states, and none of the rounds' records. --histories DIR keeps it for "barnabas check".
//
// With --wide-partitions, a single broker also has a topic with that many partitions, which is
// written slowly throughout all rounds and verified after the last (wide.go). From 6,000 partitions
// on, the broker syncs the whole file system and writes incremental checkpoints.
//
// With --tiered, the brokers share a directory store, and all but the wide topic evict their
// segments as soon as they are uploaded (tiered.go). Most records are then verified from the store.
//
// A run fails if
//
//   - barnabas stress does not pass, or the history file has an anomaly (history_file.go);
//   - a record is lost, duplicated, reordered, moved or corrupt, or a transaction is not atomic or
//     not isolated (verify.go);
//   - a broker logs an error, a panic or corruption that no fault explains, or exits unexpectedly
//     (package harness), as it does when an audit of its own state fails (--audit-interval);
//   - a partition stalls for more than 15 seconds (stall.go has the definition);
//   - 30 seconds after a fault, still under load, an ISR is incomplete or a producer has not
//     resumed (round.go);
//   - a workload of barnabas stress does not advance for 75 seconds after the last round (stress.go);
//   - the data directories or this program's memory exceed their limits (resources.go).
//
// Records are read from leaders only: a follower's copy is verified when a fault makes it the
// leader.
package main
