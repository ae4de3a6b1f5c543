package mutant

// Mutants of authentication.
const (
	ConnectionOutlivesUser ID = iota + 800
	ProofNotChecked
	OldPasswordTaken
)

func authenticationMutants() []Entry {
	return []Entry{
		{ID: ConnectionOutlivesUser, Name: "connection-outlives-user", Origin: "a deleted user's connections stay authenticated until they close, as in Kafka", Claim: "C21", Invariant: "StrangerServed", Package: "core", Profile: "sasl"},
		{ID: ProofNotChecked, Name: "proof-not-checked", Origin: "any well-formed SCRAM proof is accepted", Claim: "C21", Invariant: "StrangerServed", Package: "core/security", Profile: "sasl"},
		{ID: OldPasswordTaken, Name: "old-password-taken", Origin: "a broker keeps a user's first credential after a password change", Claim: "C21", Invariant: "UserRefused", Package: "core/metadata", Profile: "sasl"},
	}
}
