package mutant

// Mutants of authentication and authorization.
var (
	DenyPassedOver = declare(Entry{
		Name: "deny-passed-over", Claim: "C20", Invariant: "ForbiddenServed",
		Package: "core/security", Profile: "acls",
		Origin: "an allow ACL takes precedence over a deny ACL",
	})
	ProofNotChecked = declare(Entry{
		Name: "proof-not-checked", Claim: "C21", Invariant: "StrangerServed",
		Package: "core/security", Profile: "sasl",
		Origin: "any well-formed SCRAM proof is accepted",
	})
	PrefixForgotten = declare(Entry{
		Name: "prefix-forgotten", Claim: "C20", Invariant: "RightRefused", Package: "core/security",
		Origin: "removing one of two prefixed ACLs with the same prefix length disables the other",
	})
)
