package mutant

// Mutants of the controller and the metadata image.
var (
	CrashedReplicaTrusted = declare(Entry{
		Name: "crashed-replica-trusted", Claim: "C4", Invariant: "InSyncHasCommitted",
		Package: "core/controller", Loss: true,
		Origin: "a replica that was restored from a snapshot, or lost its page cache, is elected as if it had only crashed",
	})
	EpochNotRaised = declare(Entry{
		Name: "epoch-not-raised", Claim: "C7", Invariant: "LedInOldEpoch", Package: "core/controller",
		Origin: "a restarted broker stays leader in the same leader epoch (KAFKA-1211 class, rule S6)",
	})
	ProducerBlockReused = declare(Entry{
		Name: "producer-block-reused", Claim: "C8", Invariant: "ProducerIDReused", Package: "core/controller",
		Origin: "a producer ID block is allocated before it is durable, and allocated again after a restart (KIP-730)",
	})
	ProducerIDsIgnoreClock = declare(Entry{
		Name: "producer-ids-ignore-clock", Claim: "C8", Invariant: "ProducerIDReused", Package: "core/controller", Profile: "scenarios",
		Origin: "producer IDs are consecutive, so a directory that was rolled back issues them again (rule S57)",
	})
	DeletionNotWritten = declare(Entry{
		Name: "deletion-not-written", Claim: "C10", Invariant: "DeletedTopicServes", Package: "core/controller",
		Origin: "a topic deletion is acknowledged but never written",
	})
	LeaderEpochKept = declare(Entry{
		Name: "leader-epoch-kept", Claim: "C7", Invariant: "OneLeader",
		Package: "core/metadata", Loss: true, Profile: "cluster",
		Origin: "the leader changes without a leader epoch bump (KAFKA-1211 class)",
	})
	UncleanElected = declare(Entry{
		Name: "unclean-elected", Claim: "C1", Invariant: "LeaderHasCommitted",
		Package: "core/controller", Loss: true, Profile: "cluster",
		Origin: "an out-of-sync replica is elected when the leader fails (KAFKA-4623, KIP-106)",
	})
	DeposedObeyed = declare(Entry{
		Name: "deposed-obeyed", Claim: "C4", Invariant: "InSyncHasCommitted",
		Package: "core/controller", Loss: true, Profile: "cluster",
		Origin: "the controller accepts an ISR change from a deposed leader (the fencing of KIP-497)",
	})
	MovedUncopied = declare(Entry{
		Name: "moved-uncopied", Claim: "C1", Invariant: "InSyncHasCommitted",
		Package: "core/controller", Loss: true, Profile: "cluster",
		Origin: "a reassignment completes before its new replicas have caught up (the rule behind KAFKA-15665)",
	})
	NewDiskInSync = declare(Entry{
		Name: "new-disk-in-sync", Claim: "C4", Invariant: "InSyncHasCommitted",
		Package: "core/controller", Loss: true, Profile: "cluster",
		Origin: "a broker that registers with an empty disk stays in its ISRs (KIP-858, KIP-966)",
		Test:   "core/controller TestSmallPartitions",
	})
	EligibleForEver = declare(Entry{
		Name: "eligible-for-ever", Claim: "C4", Invariant: "InSyncHasCommitted",
		Package: "core/controller", Loss: true, Profile: "cluster",
		Origin: "a former ISR member stays eligible for leadership while others commit without it (KIP-966)",
	})
	ValidatedAndDone = declare(Entry{
		Name: "validated-and-done", Claim: "C15", Invariant: "WrongAnswer",
		Package: "core/controller", Profile: "topic-configs",
		Origin: "a validate-only request alters the configs",
	})
	SettingsOutliveTopic = declare(Entry{
		Name: "settings-outlive-topic", Claim: "C10", Invariant: "WrongAnswer",
		Package: "core/metadata", Profile: "single",
		Origin: "a recreated topic inherits the configs of its predecessor",
	})
	RecoveryReusesEpochs = declare(Entry{
		Name: "recovery-reuses-epochs", Claim: "C4", Invariant: "WrongAnswer", Package: "core/metadata",
		Origin: "a rebuilt quorum reuses the leader epochs of an absent broker, whose records then pass for the leader's",
	})
	RecoveryIgnoresClock = declare(Entry{
		Name: "recovery-ignores-clock", Claim: "C4", Invariant: "WrongAnswer", Package: "core/metadata",
		Origin: "two recoveries from the same backup choose the same epochs",
	})
	FullLeadsOn = declare(Entry{
		Name: "full-leads-on", Claim: "C6", Invariant: "Standstill", Package: "core/controller", Profile: "cluster",
		Origin: "a broker with a full disk keeps its leaderships, although other ISR members have space",
		Test:   "core/blackbox TestABrokerWithoutRoomGivesWay",
	})
	OldPasswordTaken = declare(Entry{
		Name: "old-password-taken", Claim: "C21", Invariant: "UserRefused",
		Package: "core/metadata", Profile: "sasl",
		Origin: "a broker keeps a user's first credential after a password change",
	})
	CopyTakenForOld = declare(Entry{
		Name: "copy-taken-for-old", Claim: "C15", Invariant: "Liveness", Package: "core/controller",
		Origin: "when a reassignment replaces another, replicas that the first was still adding are treated as original replicas",
	})
	ServerKeyBorrowed = declare(Entry{
		Name: "server-key-borrowed", Claim: "C21", Invariant: "UserRefused", Package: "core/metadata",
		Origin: "a SCRAM server key aliases a buffer that is later reused",
	})
	HolderRenewsToken = declare(Entry{
		Name: "holder-renews-token", Claim: "C21", Invariant: "UnlikeModel",
		Package: "core/controller", Profile: "scenarios",
		Origin: "any user who knows a delegation token's HMAC can renew and expire it",
	})
	DeletionWrittenTwice = declare(Entry{
		Name: "deletion-written-twice", Claim: "C16", Invariant: "Liveness",
		Package: "core/controller", Profile: "cluster",
		Origin: "the controller writes a topic deletion twice, and ignores that the second cannot be applied",
	})
	UncleanElectionAlwaysOn = declare(Entry{
		Name: "unclean-election-always-on", Claim: "C4", Invariant: "InSyncHasCommitted",
		Package: "core/controller", Profile: "cluster",
		Origin: "unclean.leader.election.enable=false is ignored",
	})
	ReassignedWithoutHeartbeats = declare(Entry{
		Name: "reassigned-without-heartbeats", Claim: "C4", Invariant: "UnjustifiedMetadataChange",
		Package: "core/controller", Profile: "cluster",
		Origin: "a reassignment removes a replica although the remaining ones may be dead (rule S16)",
	})
	LoneMemberElected = declare(Entry{
		Name: "lone-member-elected", Claim: "C4", Invariant: "UnjustifiedMetadataChange",
		Package: "core/controller", Profile: "cluster",
		Origin: "a log comparison does not wait for a second member (rule S10)",
	})
)

// Mutants of the defaults that follow the brokers (rules S10, S40 and S41).
var (
	TopicsNeverGrow = declare(Entry{
		Name: "topics-never-grow", Claim: "C15", Invariant: "NotInTime", Package: "core/controller", Profile: "scenarios",
		Origin: "a topic keeps the replication factor that the brokers allowed at its creation",
	})
	GrowthUndoesChoice = declare(Entry{
		Name: "growth-undoes-choice", Claim: "C15", Invariant: "UnlikeModel", Package: "core/controller", Profile: "scenarios",
		Origin: "an internal topic grows again after an operator has lowered its replication factor",
	})
	GrownTopicKeepsMinISR = declare(Entry{
		Name: "grown-topic-keeps-min-isr", Claim: "C15", Invariant: "UnlikeModel", Package: "core/controller", Profile: "scenarios",
		Origin: "a topic that has grown keeps the min.insync.replicas of its single replica",
	})
	DownBrokersNotCounted = declare(Entry{
		Name: "down-brokers-not-counted", Claim: "C15", Invariant: "UnlikeModel", Package: "core/metadata", Profile: "scenarios",
		Origin: "a topic that is created while a broker is down gets fewer replicas",
	})
	DefaultMinISROne = declare(Entry{
		Name: "default-min-isr-one", Claim: "C4", Invariant: "UnlikeModel", Package: "core/controller", Profile: "scenarios",
		Origin: "without min.insync.replicas, the last of three replicas acknowledges records alone",
	})
	LeaderStaticMinISRIgnored = declare(Entry{
		Name: "leader-static-min-isr-ignored", Claim: "C4", Invariant: "IllegalReplicationStep", Package: "core/controller", Profile: "scenarios",
		Origin: "replicas stay eligible although their leader commits alone, by its static config or its release",
	})
	OnlyReplicaRestartsEmpty = declare(Entry{
		Name: "only-replica-restarts-empty", Claim: "C4", Invariant: "UnjustifiedMetadataChange", Package: "core/controller", Profile: "scenarios",
		Origin: "an only replica is elected on an empty directory, as in Kafka",
	})
)
