package mutant

// Mutants of ACL enforcement.
const (
	DenyPassedOver ID = iota + 700
	AskedAtArrival
	DecisionOutlivesRules
	SessionOfAnother
)

func aclMutants() []Entry {
	return []Entry{
		{ID: DenyPassedOver, Name: "deny-passed-over", Origin: "an ACL that allows counts before one that denies", Claim: "C20", Invariant: "ForbiddenServed", Package: "core/security", Profile: "rights"},
		{ID: AskedAtArrival, Name: "asked-at-arrival", Origin: "a fetch that waits keeps the rights that its client had when it came", Claim: "C20", Invariant: "ForbiddenServed", Package: "core/api", Profile: "rights"},
		{ID: DecisionOutlivesRules, Name: "decision-outlives-rules", Origin: "what was decided once is remembered, also when ACLs have changed", Claim: "C20", Invariant: "ForbiddenServed", Package: "core", Profile: "rights"},
		{ID: SessionOfAnother, Name: "session-of-another", Origin: "whoever knows the id of a fetch session goes on with it", Claim: "C20", Invariant: "ForbiddenServed", Package: "core/api", Profile: "rights"},
	}
}
