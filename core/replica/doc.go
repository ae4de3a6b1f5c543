// Package replica implements partition replication: leaders, followers, the ISR and high
// watermarks. Manager corresponds to Kafka's ReplicaManager.
//
// A Partition is this broker's replica of one partition. A leader tracks its own durable end offset
// and those that its followers report (rules S2, S3):
//
//	high watermark = minimum durable end offset in the maximal ISR
//
// The high watermark advances only while the ISR has min.insync.replicas members. See isr.go for
// ISR changes and backpressure.go for the pacing of producers.
//
// Followers are fed by one fetcher task per leader broker (fetcher*.go). It fetches at the durable
// end offset, appends the records, and fetches again once they are durable. Truncation uses leader
// epochs (KIP-101, KIP-279), never the high watermark. A follower that is behind the leader's local
// start offset restarts from the object store (bootstrap.go).
//
// Delayed requests, which Kafka keeps in a purgatory, wait on the partition (waiters.go): produces
// in queues ordered by offset, and fetches as watchers.
//
// An out-of-sync follower fetches four times replica.fetch.max.bytes at once. Backpressure slows
// producers only if that is not enough to catch up.
//
// # Deleted records
//
// A follower could have diverged below its leader's log start offset, and keep producer state for
// batches that never committed. These followers therefore restart their logs, empty, at the
// leader's start (empty_follower.go). A member is a replica in the ISR or the ELR.
//
//   - A follower that is not a member, if its records end at the leader's start, so that none of
//     them can be compared.
//   - An empty follower that is not a member, if it starts above the leader and has no epochs, or
//     if it starts at the same offset and its last deleted record has another epoch than the
//     leader's.
//   - Any empty follower without epochs that would otherwise skip records of the leader's own
//     epoch.
//
// The ISR of a rebuilt quorum may be stale, so none of its replicas counts as a member until it has
// caught up. Even that is no proof, because a stale ISR can elect logs of different histories in
// turn. A log that restarts at a higher offset therefore takes over the epoch of its leader's last
// deleted record (S31).
//
// Gap: an empty log lacks that epoch if it restarted under release 0.5 or earlier, or at an offset
// that was not above its previous start. After a quorum is rebuilt, such a log restarts again under
// a leader that has deleted less. If its replica is elected before it has copied that leader's
// records, it reuses deleted offsets. A leader with such a log also cannot tell that a member
// diverged below its start. This case lies beyond the bounds of the models in fuzz/explore.
//
// # Corrupt leaders
//
// A leader may find its corruption only after the election. If it is alone in the ISR and no
// follower has one of the corrupt batches, it yields to an intact ELR member, through a log
// comparison if that member is unverified. The leader does not wait for the repair of the other
// batches, because a compacted range is repaired completely or not at all. It does wait while any
// replica has not fetched from it, because that replica may have the batch.
//
// # Rules
//
// docs/internals/RULES.md lists all rules, and defines their terms. A gap is the part of a rule that is not
// implemented.
//
// Rule S1. A batch is durable when its journal commit is synced (durability=fsync) or written to
// the page cache (replicated, but see S24). A replica counts and reports only durable batches.
// Batches that are not durable yet may be sent to followers, but never to consumers. A new log
// start offset is durable only when synced. Why: a replica could be counted for a batch that it has
// only in memory, lose power, and be elected without it.
//
// Rule S2. A follower fetches from its durable end. Voters of the metadata log do the same, and
// always sync first. If a request in a fetch session omits a partition, the last offset sent for it
// still applies. Why: a fetch offset acknowledges everything below it.
//
// Rule S3. The HW is the lowest durable end in the maximal ISR. It advances only while the ISR in
// the committed metadata has min.insync.replicas members, capped at the replication factor.
// Replicas that a reassignment adds raise that cap only once it completes, so that the partition
// stays writable. Why: any ISR member may become the leader, so each must have every committed
// batch.
//
// Rule S4. An acks=all batch is acknowledged when the HW passes it, and an acks=1 batch when the
// leader's durable end does. A retried batch waits for the same condition as its first copy.
// Consumers read below both the HW and the serving broker's durable end, and under read_committed
// below the last stable offset. Why: a retry could be acknowledged from memory just before a crash.
//
// Rule S5. A leader may replicate batches before they are durable, so it never gives their offsets
// to other batches. A write that fails for lack of space or quota is retried with the same bytes
// and position. Any other failed write or sync takes the data directory offline. Why: a follower
// and its leader could hold different batches at the same offset and epoch, and comparing epochs
// would not reveal it.
//
// Rule S6. A broker leads only in epochs that it learned after its current registration. Why: a
// restart may lose batches that followers have, and a leader that continued in its old epoch would
// reuse their offsets.
//
// Rule S8. A follower validates each batch's checksum, offsets and epoch, and ignores batches from
// an epoch above the one it fetched in. Why: corruption would spread, and a late response could
// bypass the divergence check with a new leader.
//
// Rule S13. A replica that truncates below its own HW (after a restart: its floor, J21) logs "DATA
// LOSS" and increments barnabas_data_loss_truncations_total. This happens after an unclean
// election, or when several disks report syncs that they did not perform. The records are set aside
// (S26). Why: nothing else shows that committed records have left the partition.
//
// Rule S23. Backpressure slows acks=all producers to the pace of replication. Batches are always
// appended, but while a partition is congested the connection starts no further request, for at
// most the request's timeout from when it was read. The window is twice replica.fetch.max.bytes (at
// most two full fetch responses), and the stall timeout is a quarter of replica.lag.time.max.ms. A
// partition is congested in three cases:
//
//  1. An in-sync follower is more than a window behind.
//  2. An in-sync follower has not caught up within the stall timeout, and lacks an acks=all batch.
//  3. A follower outside the ISR is catching up, and acks=all appends exceed half of what it has
//     fetched by more than a window. All partitions that it copies from this leader count together.
//
// An in-sync follower that has not fetched in this epoch or within the stall timeout causes no
// congestion. Neither does a follower outside the ISR that is throttled, stores nothing, or takes
// over a second per fetch. An unthrottled follower that waits for a read from the leader's disk
// still counts as catching up, for at most the stall timeout. Why: a follower stays in the ISR only
// by reaching the log end, and pipelined requests (T4) keep the log end ahead of it. Once outside
// the ISR, it is no faster than the followers that set the pace, so it would never rejoin. Errors
// would make clients back off, and pausing before the append would block requests that wait for
// journal space.
//
// Rule S24. Transactional batches, markers and __transaction_state records are durable only when
// synced, regardless of durability. Before a log accepts its first transactional batch, it syncs
// its large appends (J13). Its later large appends go through the journal until the broker
// restarts. Why: a power loss takes a different tail from each log. A commit could survive without
// its records, or records without their marker.
//
// Rule S28. Retention, local or remote, compaction, and the expiry of tombstones, offsets and
// transactional IDs remove only what other replicas would remove too. Fetch requests and responses
// carry the sender's limits and wall clock in tagged fields. A follower applies the larger limits
// and the earlier clock of itself and its leader. A leader does so over the maximal ISR or, if it
// is alone there, over its live followers. While a report is missing, nothing is removed, except
// from the full disk of a replica that follows no leader. A leader without live followers applies
// the last report of any replica, also on a full disk, and forgets it when its own limits change. It
// needs no report for limits that the topic sets along with cleanup.policy. Gap: without a report,
// it compacts such a topic with its own min.compaction.lag.ms. A broker whose clock is more than a
// minute behind at least half of the clocks that it knows, its own included, takes the earliest of
// those for the timestamps that it assigns. Gap: until it has heard from another replica, it uses its
// own. Why: a replica with a wrong config or clock would delete records, stay in sync, and spread its
// log start offset as leader. Producer state follows these clocks too, because a replica without it
// would store a retry twice. Gaps: each replica applies its own producer.id.expiration.ms, and its
// own clock if a report is missing after the process has run for that long.
//
// A reported clock applies as it was sent. It advances only while its broker is silent from one
// retention check to the next, by the lesser of what the monotonic clock and the wall clock have
// measured. Gap: it gains the time by which both of them run ahead between the same two checks.
//
// The leader applies retention, and followers take over its log start offset. Each follower reports
// the start offset that retention.bytes would give its own log, and the leader applies the lowest of
// its own and the maximal ISR's. If the log is compacted, or if a replica is outside that ISR, has evicted
// records or sends no offset, the leader counts only committed segments that do not await compaction, even
// on a full disk. Remote retention always counts that way. To bound the log, it is compacted early while
// it exceeds the limit, and what min.compaction.lag.ms keeps from compaction counts beyond another
// retention.bytes. Why: a replica that has not compacted would delete live keys, and one that has an
// uncommitted tail, would delete records that the others keep. Waiting for an absent replica would
// fill the disk. Age needs no report, because a segment expires only when all of its records have.
// Gap: a leader that was elected before it learned of a deletion keeps those records until its own
// retention covers them.
//
// Rule S30. A leader hands over if its ISR is below min.insync.replicas only because at least two
// unfenced followers have sent it no fetch, for any partition, within replica.lag.time.max.ms. Two
// consecutive ISR checks must find that. The controller moves the leader to the ELR, and elects the
// next replica that is eligible (S10) and has disk space. Without one, the leader stays. Each attempt
// doubles the wait, until the ISR has recovered. That controller's automatic preferred elections skip
// the broker for an hour, or for twelve intervals if leader.imbalance.check.interval.seconds is set,
// unless the broker restarts. Why: a broker that reaches the controller is never fenced, and would
// reject acks=all writes indefinitely. A handover discards uncommitted records, so slow followers
// cause none. Neither does a single silent follower, which may be the one at fault.
//
// Rule S33. Each replica purges tombstones and markers on its own, after delete.retention.ms, and
// stores the offset below which it has. A follower that ends below its leader's purged end appends
// only if it needs nothing that is purged, and then takes over the purged end. That holds in two cases:
//
//   - Its log was empty in this leader epoch, and the leader has purged nothing since.
//   - The purged end is not above its stored clean end, the lowest among the leaders that sent its
//     records. The leader must have the record before that offset in the same leader epoch, and a batch
//     of each transaction that is open in the follower's log. A merge of logs (S12) voids the clean end.
//
// Any other such follower empties its log, once the leader has read its own from the device and has
// no corrupt range. A leader postpones purging for unfenced followers, unless they have made no
// progress for 100 times replica.lag.time.max.ms. Why: the follower would keep deleted keys, and
// take a later marker for the outcome of a transaction. Waiting for all replicas fails with a
// restored disk, and would let an absent replica fill the others' disks. Gap: the second case trusts
// leader epochs, so it can miss a tombstone of a forked history (S34).
//
// Rule S34. In each leader epoch and on each connection, a follower compares its last batch with the
// leader's before it appends or its fetches count. If they differ or cannot be compared, it searches
// backward for an equal batch. It sets aside the records after the last equal batch that precedes a
// difference, and logs "OTHER HISTORY". After a rebuilt quorum (S31), a follower that lacks committed
// records does the same with a suffix that the leader has compacted. Why: restored voters can give an
// epoch to a second leader. Batches that compaction has changed are compared by the records that both
// have, so that the search ends early. Its reads count against both replication quotas. Gaps: an equal
// last batch is taken for proof. Records that are compacted away, evicted or corrupt show no difference.
//
// Rule S37. A leader proposes a follower for the ISR, or verifies a member (S10), only if all of these
// hold (see canJoinISR):
//
//   - Its durable end has reached the HW. Why: any member may be elected (S3).
//   - It has reached the start of the leader's epoch, and has stored that epoch (S27). Why: a new
//     leader's HW can lag behind what its predecessor committed.
//   - Its fetches come from its current registration, which is not fenced (S18). Why: a restarted broker
//     may have lost what its previous process fetched. The controller checks the broker epoch again.
//   - Unless it is a member already, it has durably applied each confirmed DeleteRecords. Why: as a
//     leader it would serve the deleted records again.
//   - It has caught up within replica.lag.time.max.ms, and is neither slow nor impaired and behind while
//     the others can commit without it (S20). Why: it would be removed again at once.
//
// From the proposal until the partition epoch changes, the follower is in the maximal ISR, whatever the
// response. Three models restate parts of the rule, and must change with it: JoinCaughtUp in
// linearizability/replication, MayJoin in fuzz/replicas, and toggleMember in fuzz/explore.
package replica
