// Package sim is a deterministic simulator. It runs a whole cluster on one thread: real brokers on
// simulated clocks, networks and disks, clients that speak the Kafka protocol, injected faults, and
// checkers.
//
//	result := sim.Run(sim.Options{Seed: 1, Virtual: 10 * time.Second})
//	fmt.Println(result.Verdict(), result.Violations)
//
// Most programs need only these names:
//
//   - [Run] runs the seed of its [Options], and [RunPlan] a saved or written plan.
//   - [Result] has the [Verdict], each [Violation] and, on request, a [Batch] for each planned send.
//   - [Record] also keeps the state of the cluster at every instant.
//   - [Extensions] adds a program's own [Workload], [Invariant], [Variant] or scenario.
//
// To test a service against a simulated cluster, use package clustertest instead. docs/SIMULATOR.md and
// docs/RESEARCH.md are the guides. The rest of this text is for contributors.
//
// # Structure
//
// A seed first becomes a plan (package plan): topology, configs, timed faults and a script for each
// client. Package internal/generate/swarm generates plans, and this package runs them. A run is a function
// of its plan and has the same digest in any process. Plans can be saved, replayed and minimized
// (package shrink). Those in testdata/regressions once found a bug, and those in testdata/cases
// were written to reach a rare state or to detect mutants.
//
// The cluster is either one broker with its own metadata quorum, or several brokers that elect a
// controller. runCluster in run.go runs the phases that are described below.
//
// Violations come from three sources:
//   - the internal state of the brokers, which package internal/checks/check reads through
//     package internal/checks/view;
//   - the ledger, which records everything that was sent, acknowledged and read, and reads the
//     disks with its own parser;
//   - the history of client operations, which package linearizability checks. It is sufficient on
//     its own when the ledger is off (rule O5).
//
// Package internal/checks/violation declares each invariant, and the package that checks it.
//
// Faults are in internal/faults. Package machine has the processes, disks, clocks and links, and
// nemesis has a type for each kind of fault, which declares its effect. Package budget knows what each
// directory must still hold, and allows an effect or names the reason why not.
//
// The other files are grouped by prefix:
//
//	run_load    a plan with a load (package internal/clients/load), which is measured instead of checked
//	observer*   passing the events of machines and processes to the checkers
//	workload*   starting the clients of a plan
//	phase_*     the checks that drive the run once the plan's faults have ended
//	scenario*   running scenarios (package scenario)
//	extension*  a program's own scenarios, workloads, invariants and variants
//	coverage_*  which states, requests and feature-fault pairs a run reached
//	recording   the state at any instant (package internal/report/inspect), for tests and package viewer
//	report_*    violations, the event log, the failure page, costs and measurements
//
// # Phases of a run
//
//  1. Workloads and faults run for "sim run --minutes", 1 by default. Safety is checked throughout.
//     Stalls and request timeouts are checked whenever no fault blocks them, up to phase 4.
//  2. In a cluster with pauses or partitions, one broker stays down, paused, isolated or out of
//     disk space, and all other faults end. The others must finish all work that does not need it,
//     and then acknowledge new records. The broken broker excuses nothing.
//  3. All faults end, and everything must settle within 30 virtual seconds.
//  4. Every log is read again and compared with the acknowledged records.
//  5. Group members continue until no fault excuses their removal. Then all clients leave, and
//     brokers must release their resources and finish tiering.
//  6. Once no fault excuses anything, a single client runs each kind of operation. Since it is
//     alone, it knows the exact responses, metrics and latency bounds. A few more transactions
//     follow, if the run had any.
//  7. In a cluster, a reassignment or restart must complete without clients. Liveness rounds
//     follow, if the plan has any. Every run must then come to rest: full ISRs, preferred leaders,
//     no blocked state, stale throttle or unused file (phase_rest.go). The records and log start
//     offsets of in-sync replicas must agree.
//  8. If retention checks are frequent and keep records for a week, all wall clocks advance by
//     almost a week. The disks must then still have every record.
//  9. If the plan sets all intervals of periodic cleanup, a year passes, the brokers restart, and
//     all topics are deleted. After each step, no replica may keep what is expired, superseded or
//     deleted: records, files, objects, producers, or the state of a coordinator (phase_garbage.go).
//     In a cluster, those intervals must be at most two seconds.
//  10. Scenarios follow, unless --brokers or --clients is given.
//
// The checkers in sim/internal/checks/check run throughout. They read the cluster through
// sim/internal/checks/view, and cannot inject faults.
//
// Simulated disks (sim/simdisk) track what was synced, and a power loss keeps any subset of the
// rest that a file system could. The network (sim/simnet) delays, drops, resets and partitions, and
// retransmits as Linux does. The plan line "network" may end with "idle-loss-percent N", which delays
// single requests between nodes for seconds, "proxy-percent N", for proxies that ignore a reset, and
// "bandwidth N", the bytes per second of each link. The object store (sim/simstore) is slow, fails
// or denies requests, applies writes up to a minute late, returns wrong bytes, and lists stale or
// incomplete names. Its faults excuse only remote reads, bootstraps and tiering itself. An
// independent parser checks every uploaded object.
//
// Brokers also restart at other inter-broker addresses, their names lead to other nodes for a while
// (stale-name), their disks hang (hung-disk), and clients disconnect in the middle of responses.
// Any fault can wait for a state (plan.ISRChangePending lists them), a coverage probe of
// core or a log event, and the fault release makes clients' requests wait for one. This plan line
// isolates the first broker that reaches one: "fault 1 at 5s when voter-change-uncommitted split
// brokers for 4s ways 0". Half of the clusters isolate several leaders of the metadata quorum in a
// row, each right after its election or an append, so that their logs end in different epochs.
//
// # Liveness rounds
//
// A round (plan.Round) gives one or two nodes a fault that never heals: a pause, a kill, a crash
// loop, a hung, slow or full disk, or a total, partial or one-way partition. A majority of the voters
// is spared. The fault begins amid crashes, pauses and partitions of any nodes, which then end. Within
// 25 seconds and a session timeout, a minimal client must look up leaders, produce with acks=all,
// fetch, commit an offset, commit a transaction and change a config.
//
// No cause excuses a failure. An operation is required if its partitions have min.insync.replicas
// healthy replicas, one of which may lead, and their leaders reach each other, directly or through an
// unaffected broker. The client sends lookups only to healthy brokers.
//
// After a missed deadline, here and in phase 2, the run continues for ten times as long, and the
// violation says whether the recovery was slow or stuck.
//
// # Throttled disks
//
// The fault throttle-disk gives disks a queue with limits (simdisk.Limits). Without a duration it never
// ends: phases 2 to 4, the rounds and the comparison of the replicas run on those disks, and the rest
// of phases 5 to 9 is omitted. A round may also throttle one node or all. While a disk is throttled, it
// excuses delays and failovers as any slow disk does, but no missed deadline. The deadlines, and the
// minimal client's timeouts, grow by what excuse.Disk derives from the limits.
//
// # Profiles
//
// A profile biases what a seed generates. The default, swarm, gives each feature to a share of the
// seeds, and the named profile gives it to every seed:
//
//   - Up to five voters: failover, rolling restarts, voter changes, paused processes that resume
//     after being replaced, and disks that are lost, restored, cloned or ignore syncs (seeds: three
//     quarters; profile cluster).
//   - Damaged replicas (seeds: a third; profile corruption).
//   - Compound faults (seeds: a fifth; profile compound-faults).
//   - Classic and consumer groups whose members hang, crash and rejoin (seeds: over half; profile
//     groups).
//   - ACLs that change under load (seeds: a third; profile acls).
//   - SASL users and re-authentication (seeds: a quarter; profile sasl).
//   - Share groups with releases, rejections, renewals and resets (seeds: a quarter; profile
//     share-groups).
//   - Kafka Streams threads (seeds: a quarter, and about half in groups).
//   - Injected request faults (docs/FAULTS.md) (seeds: an eighth; profile request-faults).
//   - Tiered topics, with consumers that start late and configs that change (seeds: a third;
//     profile tiered).
//   - An operator who runs procedures and makes mistakes (seeds: an eighth; profile operator).
//   - Transactions, with zombie producers and crashes between decision and markers (seeds: half;
//     profile transactions). In half of these, a client holds commits as a backup does.
//   - A topic with one client, checked against an exact model (seeds: some; profile topic-configs).
//   - An administrator who changes partitions, configs and assignments (seeds: most).
//
// A quarter of the default seeds get most workloads at once, so about one in ten is a cluster with
// transactions, a consumer group, compaction and tiering (internal/generate/swarm/emphasis.go).
//
// The profile frozen is no bias, but has a generator of its own, whose plans never change. They have
// the line lean, which leaves phases 1, 3 and 4 and the comparison of the replicas.
//
// Every one or two virtual seconds, an audit recomputes each broker's counters, indexes, caches and
// timers from its primary state. At random quiet moments, after clean stops and at the end of each
// scenario, package internal/checks/restart recovers a copy of a node's disk, and compares it with the live
// node, field by field. Package internal/checks/check checks the fence in each request between nodes.
// Package internal/checks/precondition checks each vote, commit, metadata change, coordinator's record and
// acknowledgement at the step itself, against the node's durable state and the messages that it has
// received.
//
// Package internal/checks/diskmodel replays the commits and checkpoints that a process writes, and checks each
// disk operation against what a recovery would need. docs/internals/CHECKS.md says which rules are checked at
// their own step.
//
// A third of the default seeds that have faults aim second events at the probes and log events that
// have been rare in the run ("when rare-probe"): a crash, a power loss, a stop, held requests, leader
// elections, a partition, failing requests to other nodes, or the first fault again.
//
// # Damaged replicas
//
// In a cluster, the fault damage-replica picks a file from the listing of any node's data
// directory. It flips a bit, makes a block unreadable, moves a block within a file or between
// logs as a misdirected write would, truncates or removes the file, or removes the partition's directory,
// while the process runs or after it is stopped or killed. Each kind of file has a coverage probe,
// damaged-KIND. The fault budget (rule O3) keeps one intact copy of everything, so a file is
// damaged under these conditions:
//
//   - Indexes, partition.metadata, Kafka's other files of a partition, quarantine-*: always.
//   - Segments of topics and coordinator logs: if another ISR member has the batches. Several
//     replicas can be damaged at once. Uncommitted batches need min.insync.replicas of 2 or more
//     instead. Unsynced large appends and the administrator's topics are spared.
//   - Segments and snapshots of the metadata log: if the other voters are intact, form a majority,
//     and do not change in this run.
//   - The journal, its checkpoints, meta.properties and the other files in the root; an active
//     segment that is removed under its process: if the other nodes are healthy and have all
//     records and votes. The node restarts within 12 seconds, and other faults wait until it is
//     whole.
//
// Damage excuses no lost record. A node may refuse to start only if its journal, a checkpoint,
// meta.properties or .kafka_cleanshutdown is damaged. Its message must name the file and advise an
// empty directory, which the simulated operator then provides, unless it rebuilds meta.properties.
// After the faults end, every record must be readable, and every range that went offline must be in
// the replica's files again.
//
// Throughout, the ledger of copies parses all disks and the object store, and reports
// LastCopyRemoved if a required record is in none of them (rule O9). That includes the records of
// transactions, the compacted topic and the coordinators.
//
// On a single broker, bit rot in a segment of a shared topic excuses only the records that it hit,
// and that partition's consumers.
//
// "just sim-matrix" corrupts four batches on three replicas in all 4,096 patterns, in about 40 CPU
// seconds; "go test ./sim" runs 66 of them. Each batch that has an intact copy must become readable
// and intact on all replicas, which in 2,401 patterns is every batch. No intact copy may change,
// and no fetch may return other bytes than were stored.
//
// An uncommitted batch that no other replica has cannot be repaired. Only another, intact member of
// the ISR or ELR can prove that it was uncommitted. Without one, the broker must ask for
// "cluster accept-loss" (rule S32), and only a disaster continues the run.
//
// # Call sites and absences
//
// The fault call-sites identifies each disk operation by its stack. At each chosen site, it fails
// or delays the operation, or crashes the broker, so rare sites are hit as often as frequent ones.
// Its variant any-error returns any error that package env documents for the operation, and
// TestEachDocumentedErrorHasAFault requires a fault for each error of each operation.
// In an absence, a node misses many leader epochs and snapshots, while records expire. Other
// runs interrupt the copy of a compacted log that follows one, or stall commits during rebalances.
//
// # Stretched waits
//
// Code must check its state again after a wait, but most waits are too short for a random fault to change
// it. The fault stretch holds one wait, and meanwhile stops, isolates or disconnects the broker, releases
// the clients' deletions, or moves the leader or replica of the partition that the wait is for. It prefers
// the call sites that have been rare in the run, and delays only what can be slow: a disk, a worker, the
// object store, another node, or a backoff. The checks of progress see the same cause as for any other such
// delay. Half of the default seeds with faults have it, and all of the profile experimental. This line holds
// a wait of one source file: "fault 1 at 2s stretch lead files replica/compare.go for 1s calls 1000".
// A run is inconclusive if no wait has matched such a pattern.
//
// # Early timeouts
//
// The fault early-timeouts speeds up the monotonic clock of one process for a moment, so any of its
// timeouts can expire in the middle of the procedure that it guards. The checks of progress treat that
// like a pause and a hung disk, and let a controller end any session. Those of safety do not know of it.
// Few default seeds have it, and more of the profile experimental.
//
// # Compound faults
//
// A plan with the line compound gets combinations that the fault budget otherwise vetoes. The
// simulator derives what must survive:
//
//   - Brokers crash, stop, pause or are partitioned while a disk loss is undetected: every
//     committed record. If no ISR or ELR member remains, the operator elects uncleanly once all
//     replicas are back.
//   - The same before a restored or damaged directory is verified: every committed record.
//   - replicated with disk errors and full disks: in a cluster, every record; on one broker, a
//     failed sync releases the unsynced ones.
//   - replicated with share groups or the compacted topic: their usual guarantees.
//   - A blackout with consumer, Streams or share groups: the offsets and acknowledgements from
//     before the first unsynced commit.
//   - unclean: a replica falls behind, the ISR is killed, and the operator elects that replica: the
//     records that it has. The others must have set the rest aside when they rejoin the ISR. With
//     deposed, it is a leader that was isolated, so its log diverges.
//   - downgrade: a node's connections drop the extensions that an earlier release lacks: everything.
//
// Half of these plans have tiered topics. One default seed in sixteen has mainly unclean elections of
// those, whose leaders then recover from the object store.
//
// # The operator
//
// An operator takes one action at a time while other faults continue. No action excuses a lost
// record, and none needs an unclean election. With a mistake, one node or all restart in a wrong
// environment, and are corrected one by one: "fault 1 at 5s mistake broker 2 data-path for 4s down
// 1s kill". The mistakes, and what is required after each:
//
//   - data-path: an empty directory; one voter keeps its own. If a partition then waits for the
//     wrong directory, the operator returns to it until another replica has caught up. A registered
//     broker also lacks the configs of no-retention.
//   - other-cluster: an empty directory with another cluster ID. The other nodes keep running.
//   - node-id: another node.id. The node refuses to start, and says what to set.
//   - voters: controller.quorum.voters lists only the node. No second quorum forms.
//   - retention, clock: on one broker, 168 ms and 1 byte, or a clock that is 30 days ahead. Nothing
//     is deleted early (rule S28).
//     A single broker gets only the clock (rule S61).
//   - shared-clock: that clock on all nodes. Nothing is deleted early either.
//   - no-retention: without the configs that keep more than the defaults. They stay in effect (rule S60).
//   - no-authorizer: without the authorizer. The node refuses to start.
//   - store-url: an empty object store. Only that broker's remote reads and tiering fail.
//
// A single broker also gets node-id and the last three. While a procedure runs or a node has a wrong
// directory, ID or voter list or lacks a config, no fault destroys data. The procedures of docs/OPERATING.md and
// docs/TIERED.md run as follows:
//
//   - Decommission a broker, or unregister a running one: the procedure of that name, which may be
//     interrupted or repeated, and ends with all nodes back.
//   - recover-quorum: likewise, after dedicated controllers have lost their disks, or one is
//     restored from a backup.
//   - Grow a cluster, change voters, reassign, trim, restart in turn, replace a disk, restore one
//     node, start a clone, remove quarantined files, turn tiering on and off: other faults and
//     workloads.
//   - "barnabas restore": every run with tiering copies the store after a random PUT or DELETE. A
//     second simulation restores that copy twice, with store faults and power losses, and must
//     serve every evicted record.
//   - Move a store: the scenario tiered-moved-store: the copy is interrupted, or a broker keeps the
//     old URL.
//   - A lost store: tiered-lost-store: the advice is followed in any order, and repeated.
//   - Get a store back from a test copy: tiered-test-copy: the broker is started too early after
//     any step.
//   - A backup or an empty disk with tiering: tiered-backups and tiered-restore: the broker stalls,
//     and is replaced by a restore.
//
// In these scenarios, nodes restart and the store fails between the steps.
//
// # Disasters
//
// The fault budget protects the models of the workloads, which cannot forget records. What it vetoes
// happens in a disaster instead, on a copy of the cluster and after those models have finished.
// Package internal/faults/disaster has the steps. A sixth of the runs with faults end in one. So do most
// scenarios of records, transactions and groups of any kind: always on a single broker, and in a
// third of the clusters.
//
// # Not simulated yet
//
// docs/internals/TESTS.md lists what no guarantee covers. These combinations are missing because of the
// simulator:
//
//   - In a disaster: the run's own workloads, so group state and the outcomes of transactions are
//     checked only as records on which the replicas agree; damage under a running process or during
//     the recovery; network faults, full disks, and syncs that are ignored or lose data; voter
//     changes; automatic unclean elections.
//   - Under replicated: the topic model and the administrator; in a cluster also ignored syncs, and
//     crashes aimed at disk operations.
//   - On one broker: disk errors with transactions, share groups, the administrator or the compacted
//     topic. In a cluster: the topic model.
//   - Outside scenarios: an unclean election that loses records while the former leader runs, a moved
//     store, and a test copy of a tiered cluster.
//   - In a compound plan: the mistakes data-path, retention and clock. In any plan: a wrong retention
//     or clock on some but not all of several brokers at once, a wrong clock on an only replica in a
//     cluster, forgotten authentication, and wrong configs that are not listed above.
//   - Address changes in a plan that sets inter.broker.listener.name, and clients other than
//     idempotent producers that reach another cluster.
//   - A broker's replacement by another machine that has a copy of its disk.
//   - A removed file that returns after a power loss with another file's data, as on ext4 with
//     data=writeback. "just power-cut" mounts that.
//   - Days of uptime. Only wall clocks jump, so a long timer fires only if it is a knob.
//
// # Excuses
//
// Clients retry and replicas rejoin, which hides transient bugs from end-of-run checks. So each
// fault and late message records a cause, with its broker or link and its time span.
// Package internal/checks/excuse derives from them whether a partition, a coordinator or the
// controller must serve, and if not, which fault blocks it. Stalls, timeouts, controller errors,
// leader changes and removals from an ISR or a group need such a blocker. internal/checks/excuse/rules.go
// declares which faults of a broker or its object store excuse that broker's other errors. Rule O8
// governs changes to both.
//
// "sim run --checks" shows how often each check was evaluated and excused, and in how many seeds it
// was active: able to fail at least once. The nightly run requires 80% of the seeds that have the
// check's feature (testdata/campaign/min-active-checks.txt). It also has floors for the share of
// evaluations that are enforced (min-enforced-checks.txt).
// The register- checks that need metadata offsets cover recreated topics; the simulator reads the
// offsets from the broker.
//
// # Scenarios
//
// Under random faults, checkers must tolerate unknown outcomes. A scenario injects its own faults
// into a small cluster, so its model knows the one correct response. The seed varies the cluster,
// request options, versions and faults. Per virtual minute, the profile swarm runs 18 scenarios,
// which is about half of its CPU time. Profiles such as cluster or groups run 12 of their own area.
// In those, in 12 of the 18, and in half of the seeds of --scenario, any knob may shrink, except
// the limits on fetch sessions and on pages of DescribeTopicPartitions.
//
// The packages in internal/scenarios model these areas:
//
//   - records: every record field through codecs, retention, compaction, crashes and a handover to
//     Kafka.
//   - replicas: leaders, ISR, ELR, high watermarks, reassignments, votes, restores, misplaced
//     batches, expiry by uptime, retriable errors in requests between nodes.
//   - groups, queues, streams: consumer, share and Streams groups; --scenario also accepts
//     share-groups for queues.
//   - transactions: epochs, sequences, outcomes and visibility.
//   - access: authentication, ACLs, quotas, request ordering, forgotten configs, restored users.
//   - admin: topics, configs, features, metrics.
//   - tiered: remote reads, bootstraps, diverged histories, procedures, wrong URLs, lost objects,
//     turning tiering off, retention and deletion, with an object store that fails; also in the
//     profile tiered.
//   - costs: syncs, bytes and events per operation; leaks.
//
// A scenario's fault must also exist in plans, and be generated together with transactions,
// compaction, groups, tiering and slow readers. coverage_faults_test.go checks that.
//
// Broker invariants apply too, unless a scenario breaks them deliberately
// (Setup.AllowedViolations). Brokers and simulated clients share one codec, so franz-go also
// decodes a scenario's traffic as an independent check. shrink isolates the failing scenario but
// does not shorten it.
//
// # Coverage
//
// "barnabas sim reach" lists the branches of core that few seeds execute (package reach). The
// nightly run fails if a package's statement coverage falls below its value in
// sim/testdata/campaign/min-coverage.txt. Three mechanisms in core/simhook reach rare states:
//
//   - knob (simhook.Knob): a size limit that half of the seeds shrink.
//   - buggify point (simhook.BuggifyPoint): a rare path that only the simulator takes.
//   - coverage probe (simhook.Probe): a state that some seed must reach.
//
// "barnabas sim mutation --checkers" tests the simulator itself: with one checker or fault
// disabled, the mutant that depends on it must go undetected. fuzz/explore exhaustively explores
// small models of Raft and of a partition, and prints the shortest counterexample ("just explore").
//
// TestCosts fails if events, bytes or commit latency per operation change by more than a quarter;
// "just costs RELEASE" records a new baseline at each release.
//
// "just sim-scale" takes 10 and 100 brokers with 2,000 replicas each through a rolling restart of
// all brokers and the loss of a rack. It needs about 14 GB of memory. It fails if
// metadata bytes or the controller's work grow faster than the affected replicas, or if failover
// slows down. At that size the per-step replica checks run every 250 ms, audits run only at the
// end, and the replication model is off. "go test" runs 6 and 15 brokers with all checks.
//
// # Overridden configs
//
// Options can override a broker config, as in "sim run --set durability=replicated". Such runs have
// no scenarios. Faults, workloads and checks adapt as if the seed had chosen that value. Values
// that the simulator never chooses, such as long timeouts, can fail progress checks. With
// durability=replicated, only compound plans have a share group workload.
//
// # Where to add
//
// A fault: its kind in sim/plan/fault.go, its reference entry in sim/plan/syntax_faults.go, a type
// that declares its effect in sim/internal/faults/nemesis, and a row in that package's encoding.go.
// Generate it in sim/internal/generate/swarm, from a new stream of sim/internal/generate/rng. If runs count it under
// a new code, add that to sim/fault_kinds.go, and its probe to sim/coverage_probes.go. The budget
// (sim/internal/faults/budget/rules.go) must leave one intact copy of each acknowledged record (rule O3).
// The budget needs a new rule only for a new kind of harm.
//
// A workload: a plan type and a Start function; "go doc barnabas/sim/internal/clients/workload" has an
// example.
//
// A scenario: a function listed in its package's All ("go doc barnabas/sim/scenario"). Its model
// must not call the code that it checks. Show that a few hundred seeds are clean and that it finds
// a bug.
//
// An invariant: a check in sim/internal/checks/check, sim/internal/checks/ledger, linearizability or a package's audit.go.
// A checker is a type with its own state, and only reads sim/internal/checks/view. A check that must drive
// the run is a phase, in sim/phase_*.go. Add a row to sim/internal/checks/violation/invariant_table.go, list it in
// docs/CLAIMS.md, and add a mutant that violates it. Pair a safety invariant with its mutant in
// sim/testdata/campaign/invariant-mutants.txt. Mark the record, group or node in its message
// (sim/internal/checks/violation), so that the viewer opens there.
//
// A coverage probe, a buggify point or a knob: a declaration at the end of its list in core/simhook,
// and a call of Env.Probe or Env.Knobs. Plans and generated seeds then use its name.
//
// A hook or an observer: a typed field of core.Options. Connect it in sim/observer*.go; the test of
// observer_host.go fails until then. If a checker needs state that core does not export, add an
// accessor, and list it in view.Process if it belongs to core.Broker.
//
// A fault of scenarios: a method of scenario.Cluster, implemented in sim/scenario_*.go.
//
// A mutant: a declaration in the file of its area in core/mutant, and a separate statement, "if
// mutant.On(mutant.Name) { … }", which compiles away without the mutants tag. A body of more than
// a statement and a return goes into the package's mutants.go. "barnabas sim mutation --mutant NAME
// --trials 3" must find it with a check outside its package. Name it in a plan that detects it. If
// it models a public ticket, add a row to cmd/ci/mutants/tickets.go and run "just tickets
// NAME".
//
// # Rules
//
// docs/internals/RULES.md lists all rules, and defines their terms. A gap is the part of a rule that is not
// implemented.
//
// Rule O1. Checkers accept all legal behavior, including stale metadata and deposed leaders. They
// use the controller's records, and parse network and disk bytes independently. Gap: frames are
// decoded by core/protocol, and CommitBelowMinISR asks the broker. Why: false alarms get a checker
// weakened, and asking the broker repeats its mistakes.
//
// Rule O2. After each recovery, before any fetch, a replica is checked against what it
// acknowledged. Why: replication soon hides a bad recovery.
//
// Rule O3. Faults that destroy data share a budget, so that some replica keeps an intact copy of
// each acknowledged record. A disk loses data only while another electable replica has all
// committed offsets. Damage to a replica's files needs a keeper, an ISR member that has the
// affected batches intact, or the whole log if it may be compacted. Until the repair, the keeper's
// copy is not damaged, lost with its disk or reassigned away. Damage to files that all logs share,
// such as the journal, counts as the loss of that disk's data. Faults of the object store never
// harm a stored object, which may be the only copy. A single broker has no second copy, and must
// detect the corruption instead. Under replicated, a blackout, in which all machines lose power,
// lowers the guarantee instead: records that an electable replica has not synced get an unknown
// outcome. Compound plans lower it likewise for a single broker's failed sync and an unclean
// election, and lift the vetoes that protect no copy. Vetoed faults are counted. Gap:
// docs/internals/TESTS.md has what is never generated. Why: two legal faults can cause an unavoidable
// loss.
//
// Rule O4. Some seeds use a small journal and short timers. Why: a journal that is never recycled
// hides bugs in the partition logs.
//
// Rule O5. A mutant that loses data must also be found from client histories alone ("sim run
// --black-box"). Gap: not all are. Why: tests of real brokers have only client histories.
//
// Rule O6. Simulator speed is stated per CPU second, and as a multiple of real time only at the
// reference load ("just sim-reference"). Why: any multiple can be reached with a light enough load.
//
// Rule O7. Scenarios run after a seed's main cluster, each in its own cluster, and their models
// never call the code they check. Why: a new scenario must not change existing seeds, and a shared
// implementation shares its bugs.
//
// Rule O8. A check is loosened only in a commit of its own, which names the guarantee or Kafka
// behavior that makes the run legal. The excuse is bound to a broker, a time span and an error
// code. The shrunk plan is kept, and the check's mutants must still be found in twice the CPU time.
// Otherwise the finding stays open. Safety checks take no excuses, and change only with
// docs/CLAIMS.md. A mutant is never deleted, only listed there as not found. Why: an excuse is the
// quickest way to make a seed pass, and it can hide a bug.
//
// Rule O9. No broker removes the last intact copy of an acknowledged or consumed record
// (LastCopyRemoved). A copy is a batch with a valid checksum in a journal, a segment file, a
// quarantine-* file, a -stray directory or the object store. Only the clients' deletions and
// retention configs release a record, and the faults that O3 lets destroy every copy: a blackout
// releases the unsynced records, and corruption of a single broker those that it may have hit.
// Those that an unclean election loses are required until their replicas have rejoined the ISR. A
// file's records are checked when it is removed or truncated, and all records every 15 virtual
// seconds and at the end. Records of the transactional topics, the compacted topic and the
// coordinators are required from their commit. In the last two, a later committed record with the
// same key releases one (for share state, only a snapshot), and tombstones and aborted records need
// no copy. Gap: the metadata log, the topics of share groups, Streams, the topic model and the
// administrator, and scenarios have only their own checkers. Why: checks of single replicas exempt
// a damaged one, and a check that took its requirements from the disks would excuse the broker that
// emptied them.
package sim
