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
// acknowledgement, and neither the history nor the data directories grow with the duration.
//
// A run fails if
//
//   - a record is lost, duplicated, reordered, moved or corrupt, or a transaction is not atomic or
//     not isolated (verify.go);
//   - a broker logs corruption, data loss or a panic, or exits unexpectedly (broker.go);
//   - a partition stalls for more than 15 seconds (stall.go has the definition);
//   - 30 seconds after a fault, still under load, an ISR is incomplete or a producer has not
//     resumed (round.go);
//   - the data directories or this program's memory exceed their limits (resources.go).
//
// Records are read from leaders only: a follower's copy is verified when a fault makes it the
// leader.
package main
