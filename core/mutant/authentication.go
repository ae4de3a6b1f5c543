package mutant

// Mutants of authentication.
const (
	ConnectionOutlivesUser ID = iota + 800
	ProofNotChecked
	OldPasswordTaken
)

func authenticationMutants() []Entry {
	return []Entry{
		{ID: ConnectionOutlivesUser, Name: "connection-outlives-user", Origin: "a user is removed, and whoever is connected as that user is served for as long as the connection lasts, as in Kafka", Claim: "C21", Invariant: "StrangerServed", Package: "core", Profile: "users"},
		{ID: ProofNotChecked, Name: "proof-not-checked", Origin: "a login succeeds whose proof is well-formed, whatever it proves", Claim: "C21", Invariant: "StrangerServed", Package: "core/security", Profile: "users"},
		{ID: OldPasswordTaken, Name: "old-password-taken", Origin: "a broker remembers the first credential of a name, and goes on checking passwords with it when the user has another one", Claim: "C21", Invariant: "UserRefused", Package: "core/metadata", Profile: "users"},
	}
}
