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
		{ID: VotedTwice, Name: "voted-twice", Origin: "a voter gives its vote to two candidates of one epoch (what Raft's votedFor is for)", Claim: "C16", Invariant: "OneController", Package: "core/raft", Test: "core/raft TestAVoterVotesOnceInAnEpoch", Profile: "cluster"},
		{ID: VotesInMemory, Name: "votes-in-memory", Origin: "a vote is told before it is on the disk, and forgotten with the process (Raft's persistent state)", Claim: "C16", Invariant: "OneController", Package: "core/quorum", Profile: "cluster"},
		{ID: ShorterLogElected, Name: "shorter-log-elected", Origin: "votes go to candidates who lack what was committed (the election restriction of Raft)", Claim: "C16", Invariant: "CommittedMetadata", Package: "core/raft", Profile: "cluster"},
		{ID: LeadsOnAfterRestart, Name: "leads-on-after-restart", Origin: "a controller that is started again leads on in its epoch, without the records that it had not synced (KAFKA-10527)", Claim: "C16", Invariant: "OneController", Package: "core/raft", Profile: "cluster"},
		{ID: MetadataCommittedAlone, Name: "metadata-committed-alone", Origin: "metadata count as committed when one voter less than a majority has them", Claim: "C16", Invariant: "CommittedByMajority", Package: "core/raft", Profile: "cluster"},
		{ID: LeaderEpochKept, Name: "leader-epoch-kept", Origin: "another replica leads in the epoch of the one before (KAFKA-1211 class)", Claim: "C7", Invariant: "OneLeader", Package: "core/metadata", Loss: true, Profile: "cluster"},
		{ID: UncleanElected, Name: "unclean-elected", Origin: "a replica that is not in sync is elected when its leader is gone (KAFKA-4623, KIP-106)", Claim: "C1", Invariant: "LeaderHasCommitted", Package: "core/controller", Loss: true, Profile: "cluster"},
		{ID: ShrunkEarly, Name: "shrunk-early", Origin: "a leader counts by the in-sync replicas that it asked for, before the controller has agreed (KAFKA-8836, KIP-497)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true, Profile: "cluster"},
		{ID: WatermarkOfTooFew, Name: "watermark-of-too-few", Origin: "the high watermark waits for all in-sync replicas but one", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true, Profile: "cluster"},
		{ID: JoinsBehindEpochStart, Name: "joins-behind-epoch-start", Origin: "a replica is in sync again when it reaches the old high watermark of a new leader (KAFKA-7128)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true, Profile: "cluster"},
		{ID: CutToHighWatermark, Name: "cut-to-high-watermark", Origin: "a follower cuts its log to the high watermark that it knows, which lags behind the true one (KIP-101)", Claim: "C1", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true, Profile: "cluster"},
		{ID: DeposedObeyed, Name: "deposed-obeyed", Origin: "a controller takes in-sync replicas from a leader that was replaced (the fences of KIP-497)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/controller", Loss: true, Profile: "cluster"},
		{ID: UnansweredISRIsFinal, Name: "unanswered-isr-is-final", Origin: "a request to change in-sync replicas that had no answer keeps all later ones from being sent", Claim: "C6", Invariant: "Liveness", Package: "core/replica", Profile: "cluster"},
		{ID: LeadersEndAlone, Name: "leaders-end-alone", Origin: "a follower whose history differs cuts its log where the leader's epoch ends, also where its own ended before (KIP-279)", Claim: "C6", Invariant: "Liveness", Package: "core/replica", Profile: "cluster"},
		{ID: JoiningForgotten, Name: "joining-forgotten", Origin: "after any error a leader no longer counts a replica that it asked the controller to add, which may have agreed before (KIP-497)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true, Profile: "cluster"},
		{ID: ReplacedWaitedFor, Name: "replaced-waited-for", Origin: "heartbeats go on waiting for a controller that stands still and was replaced, so that the next one takes all brokers for dead", Claim: "C6", Invariant: "GoesOnWithout", Package: "core"},
		{ID: MovedUncopied, Name: "moved-uncopied", Origin: "a move of a partition ends before its new replicas have everything (the rule that KAFKA-15665 is about)", Claim: "C1", Invariant: "InSyncHasCommitted", Package: "core/controller", Loss: true, Profile: "cluster"},
		{ID: JoinTogether, Name: "join-together", Origin: "replicas come back in sync only together, so that one that is gone for good keeps all others out", Claim: "C6", Invariant: "GoesOnWithout", Package: "core/replica"},
		{ID: NewDiskInSync, Name: "new-disk-in-sync", Origin: "a broker that registers with an empty disk stays in sync with what it had (KIP-858, KIP-966)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/controller", Loss: true, Test: "core/controller TestSmallPartitions", Profile: "cluster"},
		{ID: EligibleForEver, Name: "eligible-for-ever", Origin: "a replica that was in sync stays eligible while others commit without it (KIP-966)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/controller", Loss: true, Profile: "cluster"},
	}
}
