package mutant

// Mutants of the broker as a whole: its start, sessions, configs and health.
var (
	CloneEvictsBroker = declare(Entry{
		Name: "clone-evicts-broker", Claim: "C7", Invariant: "CloneRegistered", Package: "core", Profile: "cluster",
		Origin: "a copy of a data directory is registered while the original broker is running",
		Test:   "sim TestPlansFindTheirMutants",
	})
	ReplacedWaitedFor = declare(Entry{
		Name: "replaced-waited-for", Claim: "C6", Invariant: "GoesOnWithout", Package: "core",
		Origin: "heartbeats keep waiting for a stalled, deposed controller, so its successor fences all brokers",
	})
	FirstListenerTold = declare(Entry{
		Name: "first-listener-told", Claim: "C15", Invariant: "WrongAnswer", Package: "core",
		Origin: "a broker's first listener is advertised, whichever listener the client used",
		Test:   "core/blackbox TestEachListenerHasItsAddresses",
	})
	DecidesBeforeLeading = declare(Entry{
		Name: "decides-before-leading", Claim: "C16", Invariant: "GoesOnWithout",
		Package: "core", Profile: "cluster",
		Origin: "the last remaining voter acts as controller before it is elected, and knows no brokers (found by this simulator)",
		Test:   "core/blackbox TestOneVoterIsLeft",
	})
	DecisionOutlivesRules = declare(Entry{
		Name: "decision-outlives-rules", Claim: "C20", Invariant: "ForbiddenServed",
		Package: "core", Profile: "acls",
		Origin: "a cached authorization decision survives ACL changes",
	})
	ConnectionOutlivesUser = declare(Entry{
		Name: "connection-outlives-user", Claim: "C21", Invariant: "StrangerServed",
		Package: "core", Profile: "sasl",
		Origin: "a deleted user's connections stay authenticated until they close, as in Kafka",
	})
	BusyTakesNoChange = declare(Entry{
		Name: "busy-takes-no-change", Claim: "C15", Invariant: "RefusedWithoutReason",
		Package: "core", Profile: "cluster",
		Origin: "while a change is being committed, the controller rejects its own clients' changes as if it were not the controller",
	})
	ImageLookedAtLate = declare(Entry{
		Name: "image-looked-at-late", Claim: "C6", Invariant: "TookTooLong", Package: "core", Profile: "cluster",
		Origin: "a broker is slow to notice that its metadata includes an admin change, which delays the response",
	})
	FencedOnlyOnce = declare(Entry{
		Name: "fenced-only-once", Claim: "C6", Invariant: "NotInTime", Package: "core", Profile: "scenarios",
		Origin: "a controller that has fenced a broker once does not fence it again",
	})
	ForwardedAsBroker = declare(Entry{
		Name: "forwarded-as-broker", Claim: "C20", Invariant: "ForwardedUnauthorized",
		Package: "core", Profile: "scenarios",
		Origin: "a broker forwards a request with its own principal, so only its stale ACLs apply",
	})
	TokenNamesNodeUser = declare(Entry{
		Name: "token-names-node-user", Claim: "C21", Invariant: "IdentityConfused",
		Package: "core", Profile: "scenarios",
		Origin: "a token may name a configured user of another listener, such as the inter-broker user",
	})
	JAASLoginForClients = declare(Entry{
		Name: "jaas-login-for-clients", Claim: "C21", Invariant: "IdentityConfused",
		Package: "core/config", Profile: "scenarios",
		Origin: "the credentials in a client listener's SCRAM JAAS config override the user in the metadata",
	})
	PlainChecksOneCredential = declare(Entry{
		Name: "plain-checks-one-credential", Claim: "C21", Invariant: "IdentityConfused",
		Package: "core", Profile: "scenarios",
		Origin: "PLAIN checks only the SCRAM-SHA-512 credential, so a replaced password still works",
	})
	SessionOutlivesToken = declare(Entry{
		Name: "session-outlives-token", Claim: "C21", Invariant: "IdentityConfused",
		Package: "core", Profile: "scenarios",
		Origin: "connections stay authenticated after their delegation token is removed, as in Kafka",
	})
	StartErrorVague = declare(Entry{
		Name: "start-error-vague", Claim: "C2", Invariant: "RefusalNamesPlace", Package: "core", Profile: "single",
		Origin: "a failed start reports a generic storage error instead of the corrupt file",
	})
	DurabilityIgnored = declare(Entry{
		Name: "durability-ignored", Claim: "C1", Invariant: "RecoveredCoversPromised", Package: "core", Loss: true,
		Origin: "durability=fsync acknowledges from the page cache",
	})
	FlushMessagesIgnored = declare(Entry{
		Name: "flush-messages-ignored", Claim: "C1", Invariant: "UnlikeModel",
		Package: "core", Profile: "scenarios",
		Origin: "flush.messages causes no sync",
	})
	FlushDelayIgnored = declare(Entry{
		Name: "flush-delay-ignored", Claim: "C1", Invariant: "UnlikeModel", Package: "core", Profile: "scenarios",
		Origin: "flush.ms causes no sync",
	})
	CompactedTopicExpires = declare(Entry{
		Name: "compacted-topic-expires", Claim: "C12", Invariant: "UnlikeModel",
		Package: "core", Profile: "scenarios",
		Origin: "retention applies to a topic with cleanup.policy=compact",
	})
	RetentionCapped = declare(Entry{
		Name: "retention-capped", Claim: "C10", Invariant: "StartWithoutReason", Package: "core",
		Origin: "a retention.ms of more than a day keeps records for only a day",
	})
	CompactionLagIgnored = declare(Entry{
		Name: "compaction-lag-ignored", Claim: "C12", Invariant: "UnlikeModel",
		Package: "core", Profile: "scenarios",
		Origin: "compaction removes records that are younger than min.compaction.lag.ms",
	})
	OldTimestampAccepted = declare(Entry{
		Name: "old-timestamp-accepted", Claim: "C15", Invariant: "UnlikeModel",
		Package: "core", Profile: "scenarios",
		Origin: "a record that is older than message.timestamp.before.max.ms is accepted, and expires early",
	})
	AppendTimeIgnored = declare(Entry{
		Name: "append-time-ignored", Claim: "C15", Invariant: "UnlikeModel", Package: "core", Profile: "scenarios",
		Origin: "with LogAppendTime, records keep the producer's timestamps and expire by them",
	})
	DefaultReplicasIgnored = declare(Entry{
		Name: "default-replicas-ignored", Claim: "C15", Invariant: "UnlikeModel",
		Package: "core", Profile: "scenarios",
		Origin: "topics get one replica instead of default.replication.factor",
	})
	RackNotRegistered = declare(Entry{
		Name: "rack-not-registered", Claim: "C15", Invariant: "UnlikeModel", Package: "core", Profile: "scenarios",
		Origin: "broker.rack does not reach the controller, so all replicas may be in one rack",
	})
	TransactionalIDExpiresEarly = declare(Entry{
		Name: "transactional-id-expires-early", Claim: "C18", Invariant: "UnlikeModel",
		Package: "core", Profile: "scenarios",
		Origin: "a transactional ID expires after a tenth of transactional.id.expiration.ms",
	})
	DeliveryLimitTooLow = declare(Entry{
		Name: "delivery-limit-too-low", Claim: "C19", Invariant: "UnlikeModel",
		Package: "core", Profile: "scenarios",
		Origin: "a record is archived one delivery before the delivery count limit",
	})
	DeadLettersDropped = declare(Entry{
		Name: "dead-letters-dropped", Claim: "C19", Invariant: "UnlikeModel", Package: "core", Profile: "scenarios",
		Origin: "records are archived without their copy in the dead-letter topic",
	})
	DeleteDelayIgnored = declare(Entry{
		Name: "delete-delay-ignored", Claim: "C23", Invariant: "UnlikeModel", Package: "core", Profile: "scenarios",
		Origin: "objects are deleted without waiting for remote.log.delete.delay.ms",
	})
	DisablingNeedsNoConsent = declare(Entry{
		Name: "disabling-needs-no-consent", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/config", Profile: "scenarios",
		Origin: "tiering can be turned off without remote.log.delete.on.disable=true",
	})
	ReadyBeforeOldTransactions = declare(Entry{
		Name: "ready-before-old-transactions", Claim: "C18", Invariant: "OldHistoryContinued", Package: "core",
		Origin: "a broker is ready while a transaction from before a recovery hides committed records (rule S56)",
	})
	CrashReportedClean = declare(Entry{
		Name: "crash-reported-clean", Claim: "C4", Invariant: "UnjustifiedReplicaStep",
		Package: "core", Profile: "cluster",
		Origin: "a broker registers as cleanly stopped whenever recovery finds no loss (rule S10)",
	})
	MetadataAcknowledgedEarly = declare(Entry{
		Name: "metadata-acknowledged-early", Claim: "C16", Invariant: "UnjustifiedResponse",
		Package: "core", Profile: "cluster",
		Origin: "the controller confirms a change before it is committed (rule S9)",
	})
	HungDiskUnnoticed = declare(Entry{
		Name: "hung-disk-unnoticed", Claim: "C6", Invariant: "NotInTime", Package: "core", Profile: "scenarios",
		Origin: "a broker whose disk hangs sends ordinary heartbeats, and keeps its leaderships",
	})
	FencedLeaderKeepsClients = declare(Entry{
		Name: "fenced-leader-keeps-clients", Claim: "C6", Invariant: "NotInTime",
		Package: "core", Profile: "scenarios",
		Origin: "a broker that cannot reach the controller keeps the clients of its former partitions",
	})
	ShutdownHangs = declare(Entry{
		Name: "shutdown-hangs", Claim: "C6", Invariant: "ShutdownFailed", Package: "core", Profile: "single",
		Origin: "a clean shutdown never ends, so the process must be killed",
	})
	TimeoutsNeverGrow = declare(Entry{
		Name: "timeouts-never-grow", Claim: "C6", Invariant: "NotInTime",
		Package: "core/internal/adaptive", Profile: "scenarios",
		Origin: "timeouts are fixed, so no controller is elected while two votes take longer than the election timeout",
	})
	SlowBrokerKept = declare(Entry{
		Name: "slow-broker-kept", Claim: "C6", Invariant: "NotInTime", Package: "core", Profile: "scenarios",
		Origin: "a broker whose disk is far slower than the others stays in the ISRs, and delays all writes",
	})
	SlowBrokerReturns = declare(Entry{
		Name: "slow-broker-returns", Claim: "C6", Invariant: "UnlikeModel",
		Package: "core/internal/health", Profile: "scenarios",
		Origin: "a slow broker returns after a fixed time, although its disk is still slow",
	})
	ReadsExcuseStall = declare(Entry{
		Name: "reads-excuse-stall", Claim: "C6", Invariant: "ProduceLatencyExceeded", Package: "core",
		Origin: "the scrub's or a consumer's reads pass for load, so a broker whose writes alone are slow never gives way",
	})
	LeaderMinISRIgnored = declare(Entry{
		Name: "leader-min-isr-ignored", Claim: "C6", Invariant: "GoesOnWithout", Package: "core",
		Origin: "a slow broker stays fenced by the controller's min.insync.replicas, although its leaders need it",
	})
	SlowPeersIgnored = declare(Entry{
		Name: "slow-peers-ignored", Claim: "C6", Invariant: "UnlikeModel", Package: "core", Profile: "scenarios",
		Origin: "a slow broker gives way to brokers that are just as slow",
		Test:   "core/blackbox TestUniformlySlowDisksMoveNothing",
	})
)

// Mutants that ignore what the previous run has recorded.
var (
	AbsentConfigApplies = declare(Entry{
		Name: "absent-config-applies", Claim: "C10", Invariant: "ProtectionWeakened", Package: "core", Profile: "operator",
		Origin: "a start without the config file applies the default retention (rule S60)",
	})
	AbsentAuthorizerAccepted = declare(Entry{
		Name: "absent-authorizer-accepted", Claim: "C20", Invariant: "ProtectionWeakened", Package: "core", Profile: "operator",
		Origin: "a start without the earlier authorizer serves every client (rule S60)",
	})
	OutageTrusted = declare(Entry{
		Name: "outage-trusted", Claim: "C10", Invariant: "StartWithoutReason", Package: "core", Profile: "operator",
		Origin: "a broker applies retention by a clock that has jumped (rule S61)",
	})
)

// Mutants of retention.
var (
	ArrivalIgnored = declare(Entry{
		Name: "arrival-ignored", Claim: "C10", Invariant: "StartWithoutReason", Package: "core/storage",
		Origin: "the default retention deletes a backfill at once (rule S66)",
	})
)
