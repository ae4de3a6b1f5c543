package mutant

// Mutants of controller elections and partition leader changes.
const (
	VotedTwice ID = iota + 300
	VotesInMemory
	ShorterLogElected
	LeadsOnAfterRestart
	MetadataCommittedAlone
	LeaderEpochKept
	UncleanElected
	ShrunkEarly
	WatermarkOfTooFew
	JoinsBehindEpochStart
	CutToHighWatermark
	DeposedObeyed
	UnansweredISRIsFinal
	LeadersEndAlone
	JoiningForgotten
	ReplacedWaitedFor
	MovedUncopied
	JoinTogether
	NewDiskInSync
	EligibleForEver
)

func clusterMutants() []Entry {
	return []Entry{
		{ID: VotedTwice, Name: "voted-twice", Origin: "a voter votes for two candidates in one epoch (Raft's votedFor)", Claim: "C16", Invariant: "OneController", Package: "core/raft", Test: "core/raft TestAVoterVotesOnceInAnEpoch", Profile: "cluster"},
		{ID: VotesInMemory, Name: "votes-in-memory", Origin: "a vote is sent before it is durable, and lost in a crash (Raft's persistent state)", Claim: "C16", Invariant: "OneController", Package: "core/quorum", Profile: "cluster"},
		{ID: ShorterLogElected, Name: "shorter-log-elected", Origin: "votes go to candidates that lack committed records (Raft's election restriction)", Claim: "C16", Invariant: "CommittedMetadata", Package: "core/raft", Profile: "cluster"},
		{ID: LeadsOnAfterRestart, Name: "leads-on-after-restart", Origin: "a restarted controller stays leader in the same epoch, without its unsynced records (KAFKA-10527)", Claim: "C16", Invariant: "OneController", Package: "core/raft", Profile: "cluster"},
		{ID: MetadataCommittedAlone, Name: "metadata-committed-alone", Origin: "metadata is committed by one voter fewer than a majority", Claim: "C16", Invariant: "CommittedByMajority", Package: "core/raft", Profile: "cluster"},
		{ID: LeaderEpochKept, Name: "leader-epoch-kept", Origin: "the leader changes without a leader epoch bump (KAFKA-1211 class)", Claim: "C7", Invariant: "OneLeader", Package: "core/metadata", Loss: true, Profile: "cluster"},
		{ID: UncleanElected, Name: "unclean-elected", Origin: "an out-of-sync replica is elected when the leader fails (KAFKA-4623, KIP-106)", Claim: "C1", Invariant: "LeaderHasCommitted", Package: "core/controller", Loss: true, Profile: "cluster"},
		{ID: ShrunkEarly, Name: "shrunk-early", Origin: "a leader uses a proposed ISR shrink before the controller has committed it (KAFKA-8836, KIP-497)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true, Profile: "cluster"},
		{ID: WatermarkOfTooFew, Name: "watermark-of-too-few", Origin: "the high watermark waits for all in-sync replicas but one", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true, Profile: "cluster"},
		{ID: JoinsBehindEpochStart, Name: "joins-behind-epoch-start", Origin: "a replica rejoins the ISR when it reaches a new leader's stale high watermark (KAFKA-7128)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true, Profile: "cluster"},
		{ID: CutToHighWatermark, Name: "cut-to-high-watermark", Origin: "a follower truncates to its own high watermark, which lags behind the leader's (KIP-101)", Claim: "C1", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true, Profile: "cluster"},
		{ID: DeposedObeyed, Name: "deposed-obeyed", Origin: "the controller accepts an ISR change from a deposed leader (the fencing of KIP-497)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/controller", Loss: true, Profile: "cluster"},
		{ID: UnansweredISRIsFinal, Name: "unanswered-isr-is-final", Origin: "an AlterPartition request without a response blocks all later ones", Claim: "C6", Invariant: "Liveness", Package: "core/replica", Profile: "cluster"},
		{ID: LeadersEndAlone, Name: "leaders-end-alone", Origin: "a diverged follower truncates to the leader's epoch end offset, even if its own epoch ended earlier (KIP-279)", Claim: "C6", Invariant: "Liveness", Package: "core/replica", Profile: "cluster"},
		{ID: JoiningForgotten, Name: "joining-forgotten", Origin: "after any error a leader drops a proposed ISR member, although the controller may have committed it (KIP-497)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true, Profile: "cluster"},
		{ID: ReplacedWaitedFor, Name: "replaced-waited-for", Origin: "heartbeats keep waiting for a stalled, deposed controller, so its successor fences all brokers", Claim: "C6", Invariant: "GoesOnWithout", Package: "core"},
		{ID: MovedUncopied, Name: "moved-uncopied", Origin: "a reassignment completes before its new replicas have caught up (the rule behind KAFKA-15665)", Claim: "C1", Invariant: "InSyncHasCommitted", Package: "core/controller", Loss: true, Profile: "cluster"},
		{ID: JoinTogether, Name: "join-together", Origin: "replicas rejoin the ISR only together, so one that is permanently down keeps the others out", Claim: "C6", Invariant: "GoesOnWithout", Package: "core/replica"},
		{ID: NewDiskInSync, Name: "new-disk-in-sync", Origin: "a broker that registers with an empty disk stays in its ISRs (KIP-858, KIP-966)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/controller", Loss: true, Test: "core/controller TestSmallPartitions", Profile: "cluster"},
		{ID: EligibleForEver, Name: "eligible-for-ever", Origin: "a former ISR member stays eligible for leadership while others commit without it (KIP-966)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/controller", Loss: true, Profile: "cluster"},
	}
}
