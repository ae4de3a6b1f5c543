// Package schemalog keeps a registry's state in a compacted topic, and orders the reads and writes of
// any number of registries. There is no leader: all registries share one transactional id, so the
// broker fences stale writers.
//
// # Barriers
//
// A barrier produces a non-transactional NOOP record with acks=all, and then fetches committed records
// until it has passed that record. The resulting state includes every write that was acknowledged
// before the barrier began. ListOffsets would not do, because a deposed leader responds to it. Only
// fetched records change the state.
//
// # Writes
//
// A write attempt has these steps:
//
//  1. Create a producer and initialize its id. This fences all other writers.
//  2. Pass a barrier.
//  3. Decide which records to write.
//  4. Produce them, and commit.
//  5. Pass a barrier. If the commit failed, the fetched transaction marker gives its outcome.
//
// A commit succeeds only if no other writer has run step 1 since, so the decision was based on the
// latest state. An attempt that certainly did not commit restarts at step 1, and never reuses its
// decision. One whose outcome stays unknown is not repeated.
//
// # Lost records
//
// A topic that was deleted or truncated looks like that of a younger registry, which would assign the
// same ids again. So each transaction that raises the highest id also stores it in a second topic, the
// witness. Nothing is written while the state is behind the witness. A running registry also stops if
// the topic's id changes or its offsets go backward.
//
// A recovery of the cluster takes both topics back. The brokers describe it as a topic config, and the
// next write first skips the ids that may have been assigned.
//
// A directory that is copied back or rolled back shows nothing but a new leader epoch. So ids are
// consecutive only within one, and the first new id of a later epoch depends on the clock (rule S57).
package schemalog
