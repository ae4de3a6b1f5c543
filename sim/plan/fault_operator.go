package plan

// The variants of Mistake. Package sim describes their effects.
const (
	WrongDataPath  = "data-path"
	WrongCluster   = "other-cluster"
	WrongNodeID    = "node-id"
	WrongVoters    = "voters"
	WrongRetention = "retention"
	WrongClock     = "clock"
	WrongClocks    = "shared-clock"
	WrongStoreURL  = "store-url"
	NoRetention    = "no-retention"
	NoAuthorizer   = "no-authorizer"
)

// Mistakes returns all variants of Mistake.
func Mistakes() []string {
	return []string{
		WrongDataPath, WrongCluster, WrongNodeID, WrongVoters, WrongRetention, WrongClock, WrongStoreURL,
		NoRetention, NoAuthorizer, WrongClocks,
	}
}

// HasClockMistake reports whether an operator sets the clock of any node ahead.
func (p *Plan) HasClockMistake() bool { return p.HasMistake(WrongClock) || p.HasMistake(WrongClocks) }

// The variants of Procedure.
const (
	Decommission = "decommission" // drain the broker, remove it as a voter, stop it and unregister it
	Unregister   = "unregister"   // unregister the broker while it is running and has replicas
	// RecoverQuorum rebuilds the quorum on a voter, after the other voters have lost their disks.
	RecoverQuorum = "recover-quorum"
	// RecoverQuorumEmpty does so after that voter has lost its disk too.
	RecoverQuorumEmpty = "recover-quorum-empty"
	// RecoverQuorumRestored does so after that voter was restored from a backup.
	RecoverQuorumRestored = "recover-quorum-restored"
)

// Procedures returns all variants of Procedure.
func Procedures() []string {
	return []string{Decommission, Unregister, RecoverQuorum, RecoverQuorumEmpty, RecoverQuorumRestored}
}

// MaxProcedureSteps is the number of steps of the longest procedure.
const MaxProcedureSteps = 4

// HasMistake reports whether the plan has a Mistake of the variant.
func (p *Plan) HasMistake(variant string) bool {
	for _, f := range p.Faults {
		if f.Kind == Mistake && f.Subkind == variant {
			return true
		}
	}
	return false
}
