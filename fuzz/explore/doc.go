// Package explore is an explicit-state model checker for tests of state machines. It visits every
// reachable state of a small model, in all orders of events.
//
// A test implements World: the possible next events (Moves), their results (After), and a hash that
// is equal for equivalent states (Key). Walk searches breadth-first, visits each state once, and
// reports the shortest trace that ends in an error.
//
// Copy and FingerprintOf help to write models. They work on any plain struct by reflection, so a
// new field is copied and hashed automatically.
//
// # Replication
//
// The tests explore package linearizability/replication, exhaustively for three brokers within the
// bounds in TestReplicationInvariants. Learning, fetching, syncing, truncating and advancing are
// unlimited. "just explore" runs the large bounds, which give between 175,000 and 1,150,000 states
// each. Each of 18 rules is also removed in turn, which must give a counterexample.
//
// Those runs compare logs by their last records. TestReplicationRanking explores caught-up
// epochs with coarser steps, in which appends are durable at once and only the current leader
// commits. No log that the controller's BestLog can prefer to an intact member may lack a committed
// record. Three records, three elections and any number of ISR changes give 1,815,125 states. Each
// of four conditions of rule S27 is removed in turn; ranking by the last record's epoch fails with
// two records and two elections.
//
// # Repair and removal
//
// TestRemovalInvariants adds corruption, repair, log start offsets, unclean elections and a rebuilt
// quorum to those coarser steps. It checks five invariants:
//
//   - Log matching: an offset and a leader epoch identify a record.
//   - Candidate completeness: each member has every committed record that was not deleted, if only
//     as a corrupt range.
//   - Producer state: no member remembers a deleted record that its history did not commit.
//   - Final deletion: each member has every confirmed log start offset.
//   - Last copy: no broker removes the last intact copy of a committed record that was not deleted.
//
// The large bounds have up to three records and two elections, and give under three million states.
// TestRemovalNeedsItsRules removes 13 rules in turn. TestRemovalLimits has the counterexamples
// that need no broken rule, and that the other tests exclude. The model has no compaction, no
// min.insync.replicas, and no leader epoch without records in a log. Like the broker, it calls
// BestLog and RequiredStart of package controller, and the epoch functions of package metadata.
// TestStaleISRElectsHistoriesInTurn covers three elections after a rebuild, from one prepared state.
//
// # Compaction and forked metadata
//
// TestPurgeInvariants has three replicas of a transaction, its marker, a value and a tombstone, with any
// number of elections, of which one is unclean (rule S33). Its large bounds have a replaced disk instead,
// with either a restored disk, or a repair and a response from release 0.7. They give up to six million
// states. TestForkInvariants lets the metadata repeat leader epochs twice, with four batches and three
// elections (rule S34). With one such fork, compaction also removes up to three records.
//
// # Late EndTxn
//
// TestLateEndInvariants explores rule S35 with three transactions of one producer epoch, four
// connections, and any number of coordinator reloads. No request may join a later transaction, or be
// rejected twice on one connection. Decisions commit at once, so no coordinator is stale.
//
// # Loss
//
// TestLossInvariants explores the repair of a compacted partition: two replicas of up to four records
// and, within the large bounds, three replicas of three. Only offsets without a copy are reported as
// lost, the newest intact value of a key survives, no value changes without consent, and the replicas
// agree. TestLossNeedsItsRules removes the rules in turn. The model has no transactions and no lag,
// and each batch has one record.
//
// # Limits
//
// States are compared by 64-bit hashes, and the exploration offers changes of one replica at a
// time.
package explore
