package mutant

// Mutants of the metadata quorum.
var (
	TruncatedVotersKept = declare(Entry{
		Name: "truncated-voters-kept", Claim: "C16", Invariant: "MetadataAgree",
		Package: "core/quorum", Profile: "cluster",
		Origin: "a voter change stays in effect after its record is truncated from the metadata log",
	})
	VotedTwice = declare(Entry{
		Name: "voted-twice", Claim: "C16", Invariant: "OneController", Package: "core/raft", Profile: "cluster",
		Origin: "a voter votes for two candidates in one epoch (Raft's votedFor)",
		Test:   "core/raft TestAVoterVotesOnceInAnEpoch",
	})
	VotesInMemory = declare(Entry{
		Name: "votes-in-memory", Claim: "C16", Invariant: "OneController",
		Package: "core/quorum", Profile: "cluster",
		Origin: "a vote is sent before it is durable, and lost in a crash (Raft's persistent state)",
	})
	ShorterLogElected = declare(Entry{
		Name: "shorter-log-elected", Claim: "C16", Invariant: "CommittedMetadata",
		Package: "core/raft", Profile: "cluster",
		Origin: "votes go to candidates that lack committed records (Raft's election restriction)",
	})
	LeadsOnAfterRestart = declare(Entry{
		Name: "leads-on-after-restart", Claim: "C16", Invariant: "OneController",
		Package: "core/raft", Profile: "cluster",
		Origin: "a restarted controller stays leader in the same epoch, without its unsynced records (KAFKA-10527)",
	})
	MetadataCommittedAlone = declare(Entry{
		Name: "metadata-committed-alone", Claim: "C16", Invariant: "CommittedByMajority",
		Package: "core/raft", Profile: "cluster",
		Origin: "metadata is committed by one voter fewer than a majority",
	})
	LastVoterFollows = declare(Entry{
		Name: "last-voter-follows", Claim: "C6", Invariant: "GoesOnWithout",
		Package: "core/raft", Profile: "cluster",
		Origin: "after a restart, the last remaining voter keeps following the leader that removed itself, so there is no leader (found by this simulator)",
		Test:   "core/raft TestSoleVoterBecomesACandidate",
	})
	PartsFromStart = declare(Entry{
		Name: "parts-from-start", Claim: "C16", Invariant: "Liveness", Package: "core/quorum", Profile: "cluster",
		Origin: "every chunk of a metadata snapshot is sent from position 0",
	})
	OtherSnapshotSent = declare(Entry{
		Name: "other-snapshot-sent", Claim: "C16", Invariant: "MetadataAgree", Package: "core/quorum",
		Origin: "a node requests a metadata snapshot, and gets the one that another node just requested",
	})
	DownloadIsSilence = declare(Entry{
		Name: "download-is-silence", Claim: "C6", Invariant: "Liveness", Package: "core/quorum", Profile: "cluster",
		Origin: "the chunks of a metadata snapshot do not reset the fetch timeout of the node that downloads it",
		Test:   "core/quorum TestSlowSnapshotDownloadKeepsTheLeader",
	})
	MetadataRolledBack = declare(Entry{
		Name: "metadata-rolled-back", Claim: "C16", Invariant: "register-order",
		Package: "core/quorum", Profile: "single",
		Origin: "a single broker drops the second half of its metadata log when it restarts",
	})
	OldEpochCommitted = declare(Entry{
		Name: "old-epoch-committed", Claim: "C16", Invariant: "CommittedByMajority", Package: "core/raft",
		Origin: "a new controller commits earlier records before a majority has one of its own epoch (KAFKA-12619)",
	})
	NoCheckQuorum = declare(Entry{
		Name: "no-check-quorum", Claim: "C6", Invariant: "NotInTime", Package: "core/raft",
		Origin: "a controller keeps leading although no majority fetches from it (KAFKA-15489)",
	})
	RemovedLeaderCounted = declare(Entry{
		Name: "removed-leader-counted", Claim: "C16", Invariant: "CommittedByMajority", Package: "core/raft",
		Origin: "a controller that has left the voter set counts its own log toward a commit (KAFKA-16530)",
	})
	VoterFetchesUnsynced = declare(Entry{
		Name: "voter-fetches-unsynced", Claim: "C16", Invariant: "CommittedByMajority", Package: "core/raft",
		Origin: "a voter reports metadata records that it has not synced (KAFKA-10533)",
	})
	RejectedByUncommitted = declare(Entry{
		Name: "rejected-by-uncommitted", Claim: "C15", Invariant: "UnlikeModel",
		Package: "core/quorum", Profile: "scenarios",
		Origin: "a metadata change is rejected because of another that is not committed yet",
	})
	FetchEpochUnchecked = declare(Entry{
		Name: "fetch-epoch-unchecked", Claim: "C16", Invariant: "UnjustifiedQuorumStep",
		Package: "core/raft", Profile: "cluster",
		Origin: "a leader accepts a fetch whose last epoch it lacks, if an earlier one ends late enough",
	})
	OnlyNewestSnapshotKept = declare(Entry{
		Name: "only-newest-snapshot-kept", Claim: "C16", Invariant: "UnjustifiedQuorumStep",
		Package: "core/quorum", Profile: "cluster",
		Origin: "the metadata log is deleted up to the newest snapshot, which has no fallback (rule S17)",
	})
)

// Mutants of voter changes, which All omits.
var (
	NewDiskVotes       = declareUnlisted()
	VotersChangedTwice = declareUnlisted()
)
