package mutant

// Mutants that ignore a config that protects data, or whose harm comes days after the decision.
const (
	DurabilityIgnored ID = iota + 3500
	FlushMessagesIgnored
	FlushDelayIgnored
	CompactedTopicExpires
	RetentionCapped
	CompactionLagIgnored
	OldTimestampAccepted
	AppendTimeIgnored
	ProducersExpireEarly
	ScrubberIdle
	CommittedSetAsideAsTail
	QuarantineLimitDiscards
	FullDiskEmptiesQuarantine
	UncleanElectionAlwaysOn
	TopicDeletionAlwaysOn
	DefaultReplicasIgnored
	RackNotRegistered
	InternalReplicasIgnored
	InternalMinISRIgnored
	TransactionalIDExpiresEarly
	DeliveryLimitTooLow
	DeadLettersDropped
	DeleteDelayIgnored
	DisablingNeedsNoConsent
)

func configMutants() []Entry {
	return []Entry{
		{
			ID: DurabilityIgnored, Name: "durability-ignored", Claim: "C1", Invariant: "RecoveredCoversPromised",
			Origin:  "durability=fsync acknowledges from the page cache",
			Package: "core", Loss: true,
		},
		{
			ID: FlushMessagesIgnored, Name: "flush-messages-ignored", Claim: "C1", Invariant: "UnlikeModel",
			Origin:  "flush.messages causes no sync",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: FlushDelayIgnored, Name: "flush-delay-ignored", Claim: "C1", Invariant: "UnlikeModel",
			Origin:  "flush.ms causes no sync",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: CompactedTopicExpires, Name: "compacted-topic-expires", Claim: "C12", Invariant: "UnlikeModel",
			Origin:  "retention applies to a topic with cleanup.policy=compact",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: RetentionCapped, Name: "retention-capped", Claim: "C10", Invariant: "StartWithoutReason",
			Origin:  "a retention.ms of more than a day keeps records for only a day",
			Package: "core",
		},
		{
			ID: CompactionLagIgnored, Name: "compaction-lag-ignored", Claim: "C12", Invariant: "UnlikeModel",
			Origin:  "compaction removes records that are younger than min.compaction.lag.ms",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: OldTimestampAccepted, Name: "old-timestamp-accepted", Claim: "C15", Invariant: "UnlikeModel",
			Origin:  "a record that is older than message.timestamp.before.max.ms is accepted, and expires early",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: AppendTimeIgnored, Name: "append-time-ignored", Claim: "C15", Invariant: "UnlikeModel",
			Origin:  "with LogAppendTime, records keep the producer's timestamps and expire by them",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: ProducersExpireEarly, Name: "producers-expire-early", Claim: "C3", Invariant: "UnlikeModel",
			Origin:  "producer state expires after half of producer.id.expiration.ms",
			Package: "core/storage", Profile: "scenarios",
		},
		{
			ID: ScrubberIdle, Name: "scrubber-idle", Claim: "C2", Invariant: "NotInTime",
			Origin:  "the scrubber reads nothing, so corruption stays until the last intact copy is lost too",
			Package: "core/storage", Profile: "scenarios",
		},
		{
			ID: CommittedSetAsideAsTail, Name: "committed-set-aside-as-tail", Claim: "C1", Invariant: "LastCopyRemoved",
			Origin:  "committed records are set aside as an uncommitted tail, which is deleted after a day",
			Package: "core/storage", Profile: "scenarios",
		},
		{
			ID: QuarantineLimitDiscards, Name: "quarantine-limit-discards", Claim: "C1", Invariant: "NotInTime",
			Origin:  "at quarantine.max.bytes, committed records are truncated without a copy",
			Package: "core/storage", Profile: "scenarios",
		},
		{
			ID: FullDiskEmptiesQuarantine, Name: "full-disk-empties-quarantine", Claim: "C1", Invariant: "UnlikeModel",
			Origin:  "a full disk deletes the committed records that were set aside",
			Package: "core/storage", Profile: "scenarios",
		},
		{
			ID: UncleanElectionAlwaysOn, Name: "unclean-election-always-on", Claim: "C4", Invariant: "InSyncHasCommitted",
			Origin:  "unclean.leader.election.enable=false is ignored",
			Package: "core/controller", Profile: "cluster",
		},
		{
			ID: TopicDeletionAlwaysOn, Name: "topic-deletion-always-on", Claim: "C10", Invariant: "UnlikeModel",
			Origin:  "delete.topic.enable=false is ignored",
			Package: "core/api", Profile: "scenarios",
		},
		{
			ID: DefaultReplicasIgnored, Name: "default-replicas-ignored", Claim: "C15", Invariant: "UnlikeModel",
			Origin:  "topics get one replica instead of default.replication.factor",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: RackNotRegistered, Name: "rack-not-registered", Claim: "C15", Invariant: "UnlikeModel",
			Origin:  "broker.rack does not reach the controller, so all replicas may be in one rack",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: InternalReplicasIgnored, Name: "internal-replicas-ignored", Claim: "C15", Invariant: "UnlikeModel",
			Origin:  "internal topics get one replica instead of their configured replication factor",
			Package: "core/api", Profile: "scenarios",
		},
		{
			ID: InternalMinISRIgnored, Name: "internal-min-isr-ignored", Claim: "C15", Invariant: "UnlikeModel",
			Origin:  "internal topics get the broker's min.insync.replicas instead of their own",
			Package: "core/api", Profile: "scenarios",
		},
		{
			ID: TransactionalIDExpiresEarly, Name: "transactional-id-expires-early", Claim: "C18", Invariant: "UnlikeModel",
			Origin:  "a transactional ID expires after a tenth of transactional.id.expiration.ms",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: DeliveryLimitTooLow, Name: "delivery-limit-too-low", Claim: "C19", Invariant: "UnlikeModel",
			Origin:  "a record is archived one delivery before the delivery count limit",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: DeadLettersDropped, Name: "dead-letters-dropped", Claim: "C19", Invariant: "UnlikeModel",
			Origin:  "records are archived without their copy in the dead-letter topic",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: DeleteDelayIgnored, Name: "delete-delay-ignored", Claim: "C23", Invariant: "UnlikeModel",
			Origin:  "objects are deleted without waiting for remote.log.delete.delay.ms",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: DisablingNeedsNoConsent, Name: "disabling-needs-no-consent", Claim: "C23", Invariant: "UnlikeModel",
			Origin:  "tiering can be turned off without remote.log.delete.on.disable=true",
			Package: "core/config", Profile: "scenarios",
		},
	}
}
