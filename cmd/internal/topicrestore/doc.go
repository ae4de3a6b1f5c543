// Package topicrestore implements "barnabas topic restore", which writes a topic from a restore point
// to a running cluster, and "barnabas topic copy" (replay*.go), which writes a range of a running topic to
// another. Both are ordinary Kafka clients, and share their requests, retries and checks.
//
// # Restore
//
// A restore keeps no state outside the topic.
//
// A run (job.go) reads the topic twice. The first pass (selection.go) finds the committed records and
// any damage, and changes nothing. The second (copy.go) produces those records and translates the
// groups' offsets. Offsets that groups committed before the copy are reset first (stale.go).
//
// # Each record once
//
// The selected records determine a [stamp], and with it the offset of every record and the
// boundaries of every batch. So all runs of one restore send the same batches.
//
//   - A run claims the topic by storing the stamp in a topic config, along with the other configs that
//     apply only during the copy (configs.go). The last step replaces them, so a topic with a stamp is
//     an unfinished restore, and other restores reject it.
//   - All runs use one producer ID, which is derived from the stamp, and a batch's sequence is its
//     intended offset. The broker's idempotence therefore also rejects the batches of a concurrent
//     run, and a request of a killed run that arrives late.
//   - Producer state expires by record timestamps, which are old here. So a batch is sent only when
//     the partition is seen to end at the batch's offset, also in a retry (partition.go), and when no
//     newer run has claimed the topic (ownership.go). Idempotence is then needed only for the batches
//     that are in flight at a failure or a takeover.
//   - A batch with that producer ID whose sequence equals its offset proves that the partition has
//     only restored records up to there. Resuming needs no other evidence.
//
// No request appends on the condition of an end offset. Another producer that writes between the
// check and the append displaces one batch, and so does a batch in flight if the broker expires
// the producer state at that moment. The response shows that, and the run fails.
//
// Transactions would not do: the aborted records of a killed run would stay in the log, where
// consumers read them by default.
//
// # Copy
//
// Others may write to the target of a copy, so offsets and configs prove nothing there. The copy proceeds
// in rounds instead, each with at most one batch for each partition of the target.
//
//   - A round's source offsets are committed to a group (replay_state.go) before any of its batches is
//     sent, and the next round is committed only once all are stored. So only the last round is in doubt.
//   - A record's partition depends only on the record and the state, so every run builds the same batches
//     for a round, except for the records that the source has removed since.
//   - A round's batches have sequence 0, and a producer ID and epoch that no other round has. A batch is
//     repeated only if the log lacks that pair (replay_round.go). The broker's idempotence rejects one that
//     is still in flight, or that arrives late.
//   - Only the newest run can commit (replay_lease.go). An older one can at most send the batches of a
//     round that it has committed, which the newer one then knows.
package topicrestore
