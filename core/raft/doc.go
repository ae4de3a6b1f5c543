// Package raft elects a leader and decides which records of the metadata log are committed. It is a
// pure state machine: it does no I/O and reads no clock.
//
// A Node is one voter or observer. The caller feeds it ticks, requests and responses from other
// nodes, and changes of the log; the node updates its state and queues requests to send. The
// protocol is Kafka's KRaft (KIP-595, KIP-996): Vote (preceded by a pre-vote), BeginQuorumEpoch,
// EndQuorumEpoch and Fetch. Replication is pull-based: followers fetch from the leader.
//
// The caller must follow these rules:
//
//   - After every call, check State. If it has changed, make it durable before sending any request
//     or response, and then call OnPersisted.
//   - Records below the log's durable end offset must survive a crash. The node acknowledges
//     nothing beyond it (rule S2).
//   - Records below Committed are permanent. Later records must not be exposed.
//   - The newest voters record in the log defines the voter set, committed or not. Call SetVoters
//     when it changes.
//
// # Rules
//
// docs/internals/RULES.md lists all rules, and defines their terms. A gap is the part of a rule that is not
// implemented. Package quorum, which does the I/O, implements these together with this package.
//
// Rule S9. Metadata records and votes are synced before they take effect, regardless of durability.
// They wait behind at most one journal commit of partition data. Gap: votes also wait for data
// commits that are already queued. Why: a forgotten vote allows two leaders in one epoch.
//
// Rule S17. The metadata log may be deleted up to the end of the second newest snapshot. Before
// that, this process must have written the newest snapshot without an error, both journal
// checkpoints must record the log's directory, and the journal must record the voters. Why: the log
// could start at an offset that no snapshot reaches, or a node could take its voters from the
// config and lead a second cluster. If the log has a corrupt range that no voter can repair, a leader
// appends a no-op record to get a second snapshot. A follower rewrites its newest snapshot and deletes
// the log up to there, because its fallback is then the leader's snapshot in any case.
//
// Rule S19. The newest voter record in the metadata log, committed or not, defines the voters. With
// kraft.version=1, that record lists each voter with its directory id. At level 0, the first record
// of each epoch lists the voters. The config defines the voters only at a cluster's first start,
// and afterwards only supplies their addresses. Why: after a config change from one voter to three,
// the two new nodes could elect each other without the data.
//
// Rule S21. Voters change one at a time, after the previous change and a record of the leader's
// epoch have committed. A leader that removes itself leads until that commits, without counting
// itself. A removal needs a live majority of the remaining voters. Why: concurrent changes allow
// disjoint majorities.
//
// Rule S22. With kraft.version=1, a node votes only with the directory id that the metadata log
// lists for it. With a new directory it is an observer until a majority has replaced the old id. A
// voter's process exits when another directory takes its place, or another process leads with its
// id. Followers reconnect to their leader when another process uses its id, so a replaced leader
// loses them. A voter set takes effect when it is appended, also for earlier records. New clusters
// with several voters start at level 1 and single brokers at level 0. Existing directories keep
// their level until it is raised. Why: a voter that lost its disk has forgotten its votes, so an
// epoch could have two leaders. A single broker starts at level 0 because it has no controller
// address to record yet, and so that release 0.2 can open its directory.
//
// Rule S29. A node exits rather than truncate metadata that it knows to be committed. Only
// "barnabas recover-quorum" overrides a majority: it gives one controller a snapshot that names it
// as the only voter, at an offset and epoch above those of every compared log. A restored
// controller reuses epochs, so a follower also compares its last batch with the leader's on each
// new connection, and rejects a snapshot that lowers a leader epoch. Gap: if a snapshot has replaced
// that batch and lowers no epoch, the node follows, and sets aside the topics that the controller
// lacks (S26). Why: the brokers may hold the last copies of the metadata. The new offset and epoch
// make every node install the snapshot, whichever history it has.
//
// Rule S31. Every recovery begins a new history with metadata.Image.BeginHistory. It forgets the
// nodes' addresses, and skips the leader and partition epochs and producer IDs that a client or an
// absent node may hold. A rebuilt quorum skips its own epochs likewise, and the schema registry its
// IDs. A partition that is added to a topic later starts above the gap too. The new numbers also
// advance with the clock, so two recoveries from one backup differ by an epoch for each second
// between them. Gap: that assumes a correct clock, and fewer elections than seconds. If the backup
// is itself of a quorum that was rebuilt in the last weeks, the difference is modulo a million.
// Why: replicas compare their logs only by offset and epoch.
//
// From then on, an empty replica keeps a start offset above its leader's only if both have the same
// leader epoch before that offset.
//
// Metadata offsets are not skipped, because a longer log is how a node that was left out notices the
// loss (S29). The quorum epoch tells the records at a reused offset apart. A broker epoch is such an
// offset, and is compared only for one node ID. So it repeats only if that ID registers again while a
// process of the lost history still runs. That process has none of the new leader epochs, so it can
// neither replicate nor change an ISR. It exits as soon as it gets the metadata that has them, because
// that names another incarnation.
//
// Rule S50. Coordinators and partitions reject requests that would write or end a transaction with
// a producer ID of an earlier history, and each transactional ID gets a new one. A retry of an
// EndTxn that bumped the producer epoch (KIP-890) decides nothing, so it still gets the recorded
// outcome. A coordinator completes what it had decided and aborts the rest. A leader aborts what no
// coordinator tracks, and a transaction of another epoch than the decided one. Without KIP-890,
// several transactions share an epoch, so after a lossy rebuild of the journal such a commit is not
// completed. Gap: other recoveries assume that the logs agree on it. Why: the logs may have returned
// to different times, so a producer's next commit could include aborted records, and a lost epoch
// could be issued again. Producer epochs have too few bits for a gap.
//
// Rule S51. A new history holds retention, compaction and the expiry of coordinator state. It also
// treats the object store as foreign, although it adopts the old history's claims (R9) to read it.
// The operator releases each hold separately. Why:
// a lost change may have raised a retention, and only the operator knows whether the old cluster
// still runs. A restored backup also serves only super users until its cleanup is released, because
// it may have users and ACLs that were revoked.
//
// Rule S52. A broker with new endpoints registers only when each other broker is fenced or has sent
// this controller a heartbeat. A voter with a new address dials the log's voters only once its
// config, or a node that it reaches through its config, names one of them. A leader accepts only
// the broker epoch that its metadata has. Why: a copy of the cluster has the original's IDs and
// addresses. Gap: a node dials the log's voters that controller.quorum.voters omits if it is no
// voter, if it does not know its own address, or if its config names no other node. It then counts
// as a clone (S18).
//
// Rule S53. A leader whose epoch has skipped a history appends an empty batch of one to two billion
// offsets before its next one (core/storage/log_offset_gap.go). A topic that is created before the
// confirmation begins with one too. Gap: a position can lie beyond it if more records were lost, or if
// an earlier recovery skipped more. Why: a consumer that has kept its position would skip the new
// records at lost offsets, and many clients do not compare leader epochs.
//
// Rule S54. A coordinator removes the members that its log records from before the first leader
// epoch of the history, and counts as loading until then. Why: a client without leader epochs would
// continue at its old position.
//
// Rule S55. A restore registers each broker, with a directory ID that follows from the cluster's
// ID, and stores the broker epoch in that directory. Rule S10 then tells restored replicas from
// empty ones. Why: a forgotten node or an unmounted volume is likely at that time.
//
// Rule S56. A restore appends the same abort markers to every replica. Other recoveries leave the
// transactions to rule S50, and the host delays its readiness. Gap: it waits for ten seconds at
// most, because the nodes may be started one after the other. Why: a script that reads up to the
// last stable offset would miss committed records.
//
// Rule S57. A block of producer IDs begins where the clock says (metadata.Image.ProducerIDAt), and so
// does the first new schema ID in each leader epoch of the registry's topic. A leader compares each
// retry with the stored batch. Gap: a controller or registry of release 0.9 continues at the next ID.
// Both also skip at random, for a clock that has returned. A machine that is rolled back with its memory
// continues its block. Only a recovery fences producer epochs (S50). Why: a rollback in place looks like a restart, and an empty directory like a new
// cluster, but their clients keep their IDs.
//
// Rule S64. A directory records the identities of itself, of a file and of its device. It is a copy if
// one differs, until it is admitted (core/copied_directory.go). An active controller that is a copy
// begins a new history when a broker that is one registers, unless an original broker came first.
// Otherwise such a broker begins one for the partitions that have no other complete replica. Gap: a
// rollback in place changes no identity, and a dedicated controller is admitted once it follows a
// leader. Why: nobody remembers a command while restoring.
//
// Rule S65. A copied voter takes part in an election only after a request from each other voter, and
// only for a log that is as new as all of theirs. It keeps the original's address in the voter set. A
// copy of a sole voter does not start if its config names other controllers. Why: it may have forgotten
// votes and records, whereas a cluster whose nodes were all moved must still elect a leader.
//
// # Corrupt metadata
//
// A node fetches corrupt or missing parts of __cluster_metadata-0 from the voters, even while they
// have no leader. If they have trimmed those records, or the node has no intact snapshot, it takes
// a snapshot from any voter. A start waits for this, without voting. A sole voter exits instead.
package raft
