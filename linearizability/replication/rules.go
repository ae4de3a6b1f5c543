package replication

// Rule is a condition on a step of the model. Its value is the rule in words.
type Rule string

// Legal is the result of a step that breaks no rule.
const Legal Rule = ""

// The rules of the controller.
const (
	WellFormed        Rule = "the ISR and the ELR are disjoint sets of replicas, and epochs never decrease"
	LeaderInISR       Rule = "the leader is a verified member of the ISR"
	NewLeaderEpoch    Rule = "a new leader or the removal of a replica starts the next leader epoch"
	JoinByProposal    Rule = "a replica enters the ISR or is verified only at the leader's request, or by an election"
	CompareAndSet     Rule = "an AlterPartition request applies only to the partition epoch that it names"
	CurrentProcesses  Rule = "an AlterPartition request applies only if it names the registered processes"
	ELRFromMembers    Rule = "a replica enters the ELR only from the ISR"
	ELROnlyBelowMin   Rule = "the ELR is empty while the ISR can commit"
	KeepComplete      Rule = "replicas are removed only if a verified member of the ISR remains"
	ElectComplete     Rule = "the winner of a log comparison has every committed record, if an intact member took part"
	DistrustAfterLoss Rule = "a replica that has lost durable records is unverified, or outside the ISR and the ELR"
)

// The rules of the replicas.
const (
	ApplyMetadata   Rule = "a replica acts only on committed metadata, applied in order, and on none from before its registration"
	LeadNewEpoch    Rule = "a process leads only in a leader epoch that began after its registration and after its log's last record"
	OffsetsInOrder  Rule = "log start <= high watermark <= durable end <= log end"
	LeaderAppends   Rule = "a leader only appends, in its own leader epoch, and never lowers its high watermark"
	CopyLeader      Rule = "a follower appends only its leader's records, to a prefix of its leader's log"
	KeepShared      Rule = "a follower truncates only records that its leader does not have"
	CommitOnMinISR  Rule = "the high watermark advances only while the ISR has min.insync.replicas members"
	CommitOnISR     Rule = "the high watermark passes only records that the ISR and its pending members have fetched durably"
	FollowCommitted Rule = "a follower's high watermark passes only records that a leader has committed or deleted"
	JoinCaughtUp    Rule = "a leader proposes a replica only if its process has reached the high watermark and the start of the leader epoch"
	KeepPending     Rule = "a leader counts a proposed replica until it applies a newer partition epoch"
	LeaderProposes  Rule = "only a leader sends AlterPartition, with the epochs that it has applied"
)
