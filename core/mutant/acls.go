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
		{ID: DenyPassedOver, Name: "deny-passed-over", Origin: "an allow ACL takes precedence over a deny ACL", Claim: "C20", Invariant: "ForbiddenServed", Package: "core/security", Profile: "acls"},
		{ID: AskedAtArrival, Name: "asked-at-arrival", Origin: "a parked fetch keeps the authorization that it had on arrival", Claim: "C20", Invariant: "ForbiddenServed", Package: "core/api", Profile: "acls"},
		{ID: DecisionOutlivesRules, Name: "decision-outlives-rules", Origin: "a cached authorization decision survives ACL changes", Claim: "C20", Invariant: "ForbiddenServed", Package: "core", Profile: "acls"},
		{ID: SessionOfAnother, Name: "session-of-another", Origin: "any client that knows a fetch session's ID can continue it", Claim: "C20", Invariant: "ForbiddenServed", Package: "core/api", Profile: "acls"},
	}
}
