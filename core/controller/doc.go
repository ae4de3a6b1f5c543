// # Failure detection
//
// The caller, in core/failure_detector.go, fences a broker after broker.session.timeout.ms without
// a heartbeat, or after about a second if the broker refuses connections. Voters hold an early
// election if their leader refuses connections. A dedicated controller trusts a refused connection
// only at a listener that it has reached before; without one, failover takes the whole session
// timeout. A new controller restarts every broker's session and probes all brokers. In its own
// first session timeout it probes only its predecessor and brokers whose heartbeat connection
// closes, because the others may still be starting.
//
// # Rules
//
// docs/internals/RULES.md lists all rules, and defines their terms. A gap is the part of a rule that is not
// implemented.
//
// Rule S10. Only a clean shutdown proves that a replica is complete.
//
//   - If recovery finds a clean shutdown in the registered broker epoch, and no corruption, the
//     broker's replicas stay in the ISR and ELR.
//   - If recovery finds a crash without evidence of loss, the broker's replicas stay, but are
//     unverified.
//   - If recovery finds corruption, an older broker epoch, a truncated log, or a reboot under
//     replicated, the broker's replicas leave the ISR and ELR; the last member stays, unverified.
//
// A process that stops cleanly before it has registered does not make a crashed directory clean. A
// partition's only replica is never unverified. An unverified replica is not elected and cannot
// complete a reassignment; a leader verifies it once it catches up, or removes it from the ISR. A
// fenced broker without evidence of loss stays in the ISR until a live leader removes it.
//
// If no verified replica can lead, replicas report their logs in heartbeats
// (core/controller/compare_logs.go). The controller waits up to broker.session.timeout.ms for
// unfenced brokers, and elects the best of all reported logs (S27). Whether it waits longer depends
// on how many members of the ISR or ELR have reported:
//
//   - Two or more: the election takes place at once. At most one member is assumed to have lost
//     records. A corrupt member that yields to a lesser log (S27) does not count, and the election
//     then waits for another member or for all replicas.
//   - The only one: the election takes place when all replicas have reported, or the absent ones
//     have had one session timeout to appear.
//   - One of several: the election takes place when a second member reports. No other replica can
//     confirm the log, because neither its caught-up epoch nor its floor (J21) bounds what was
//     committed after it left.
//
// Before the replica with the best log is elected, it applies the record deletions that the other
// members have reported. A corrupt member yields only to a log that has the records below the corrupt
// member's high watermark.
//
// unclean.leader.election.enable ends these waits after the session timeout; a manual unclean
// election ends any wait at once. The metadata marks an unverified replica with a reserved
// directory id. Registrations and heartbeats carry the shutdown state and the log summaries in
// tagged fields.
//
// The last ISR member stays in the ISR as long as its broker has its disk. If the broker returns
// with another disk, the partition gets the first of these leaders that exists:
//
//  1. An ELR member, which left while the ISR was too small to commit anything. A change of
//     min.insync.replicas clears the ELR in the same metadata batch.
//  2. The winner of a log comparison, in which the members are those that left after the partition
//     lost its leader, and have their original disks.
//  3. None, until such a disk returns or an unclean election occurs. That includes a partition
//     with one replica, whose volume may only be unmounted.
//
// An empty log without leader epochs restarts at its leader's log start offset before it may join
// the ISR, because an unclean election may have reused the offsets below its own.
//
// Why: a restored snapshot or lost page cache looks like a crash, and such a replica as leader
// would make the intact ones truncate. A leader with an empty disk would make them delete
// everything. Removing every crashed replica would instead make a cluster wait for its last broker
// after a power loss. After min.insync.replicas is lowered, a lone leader commits records that the
// ELR lacks.
//
// Rule S16. A reassignment completes, and drops the old replicas, in the change that brings its
// last new replica into the ISR. It does not complete while that would shrink the ISR to fewer than
// min.insync.replicas members, and it removes no ISR or ELR member before each remaining member has
// sent a heartbeat since the request. A broker deletes its replica only when committed metadata, at
// least as new as its own registration, assigns the partition to others. Why: Kafka can complete
// with a single copy of acknowledged records, and a broker that just died still looks in sync.
// A broker that learns of it after a start, from a snapshot or after losing its session first has
// the current replicas confirm its records (core/replica/reassigned.go), because they may have lost
// them since.
//
// Rule S18. Each registration gets a new broker epoch. A broker fetches only after it has
// registered, and a leader counts only fetches with that broker's newest epoch. A process exits
// when the metadata shows another one registered with its id. A process's incarnation id includes
// how often its data directory has been opened, so an earlier process never replaces a later one
// that is alive.
//
// A copy of the directory is rejected while the registered process has a session and a heartbeat
// connection, and exits after a minute. A process with the same endpoints is accepted 200 ms after
// that connection closes, or one second after a new controller takes over without such a
// connection. Why: a process can stall and resume after another has taken its id. Its fetches would
// count for its successor, which lacks the records, and both would lead. After a quick restart, the
// killed process's registration can also arrive last and evict the live one.
//
// Rule S20. A broker with a full disk leads only if no other ISR member has space, and leaves the
// ISR if min.insync.replicas others remain. It counts as full until it has had space for
// broker.session.timeout.ms. If the disk keeps it from applying metadata for that long, it is
// fenced, because it would not learn of its leaderships, and it then responds NOT_LEADER_OR_FOLLOWER
// for every partition. Why: its partitions and its consumers would stall needlessly, and leadership
// would bounce with every deleted segment. A broker with a hung disk or stale metadata is treated like
// a full one, once another broker has stored a newer metadata record. It is fenced only if all its
// partitions can commit without it, so that the last replica keeps serving reads. The same
// applies to a broker whose disk stays far slower than the others; see core/internal/health.
//
// A broker regains its preferred leaderships once it has been unfenced and unimpaired for a
// probation time of 5 seconds, at most 500 per heartbeat. Each failure within 5 minutes of such a
// return quadruples that time, up to 5 minutes. A controlled shutdown is no failure. If
// leader.imbalance.check.interval.seconds is set, all preferred elections run at that interval
// instead. Gap: a new controller knows of no earlier failure. Why: the other brokers carry its load
// meanwhile, but each failure of a leader stalls clients.
//
// Rule S27. A replica stores its caught-up epoch: the newest leader epoch whose start offset its
// log has reached while matching that leader's log. A leader commits nothing until it and its
// maximal ISR have stored its epoch durably, and adds no follower that has not. Truncating a
// divergent suffix keeps the epoch; a log that loses more falls back to the epoch of its last
// record. Epoch 0 and a partition's only replica store nothing.
//
// A log comparison ranks all logs by caught-up epoch, then by end offset
// (core/controller/rank_logs.go). Ties go to a log without corruption, then to a member, then to
// the higher log start offset. There is one exception. If a member without corruption has reported,
// a log cannot win whose last corrupt record no other reported log has. It does win if the best other
// log lacks records below its high watermark, and the members that lack them leave the ELR.
//
// Why: a leader commits records of earlier epochs without writing in its own, so a stale replica's
// last record can have a later epoch than the last committed one. No follower could fetch past a
// record that cannot be repaired.
//
// Rule S40. The default replication factor is the number of registered brokers that are not
// cordoned, up to three. The controller adds replicas to a topic until it has its goal, or as many
// as there are such brokers (core/controller/growth.go):
//
//   - An internal topic's goal is the lowest factor that any broker has configured for it, and that
//     of the schema registry's topics is three.
//   - A topic that got fewer than three replicas by default has the goal three, unless it was created
//     on a single broker that is its own controller. It waits until no reassignment is running.
//   - A factor that an operator has chosen, although the brokers allowed more, replaces the goal.
//
// Only partitions with an intact leader grow, and only onto active brokers, across as many racks as
// possible. Gap: a topic that an earlier release created with its default factor has no goal. Why:
// clients connect while a cluster's brokers are still starting.
//
// Rule S41. An unset min.insync.replicas means 2 for a partition with three or more replicas, from
// the metadata record that enables it (core/controller/min_isr.go). The controller writes that record
// once three brokers are registered, all report their static min.insync.replicas, which release 0.9
// does not, and each such partition has three replicas in sync. The ELR relies on 2 only under a
// leader that has reported at least 2. Why: the record must reject no write, and a leader that is
// rolled back or configured with 1 commits records that the ELR would lack.
package controller
