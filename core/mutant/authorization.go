package mutant

// Mutants of forwarded requests and of client identities.
const (
	ForwardedAsBroker ID = iota + 2200
	UnknownIDUnchecked
	EmptySubjectAnonymous
	TokenNamesNodeUser
	JAASLoginForClients
	NodeUserAltered
	PlainChecksOneCredential
	SessionOutlivesToken
	HolderRenewsToken
)

func authorizationMutants() []Entry {
	return []Entry{
		{
			ID: ForwardedAsBroker, Name: "forwarded-as-broker", Claim: "C20", Invariant: "ForwardedUnauthorized",
			Origin:  "a broker forwards a request with its own principal, so only its stale ACLs apply",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: UnknownIDUnchecked, Name: "unknown-id-unchecked", Claim: "C20", Invariant: "ForwardedUnauthorized",
			Origin:  "the controller does not authorize a DeleteTopics by ID, which the broker could not resolve",
			Package: "core/api", Profile: "scenarios",
		},
		{
			ID: EmptySubjectAnonymous, Name: "empty-subject-anonymous", Claim: "C21", Invariant: "IdentityConfused",
			Origin:  "a certificate without a subject is treated as no certificate",
			Package: "core/wire", Profile: "scenarios",
		},
		{
			ID: TokenNamesNodeUser, Name: "token-names-node-user", Claim: "C21", Invariant: "IdentityConfused",
			Origin:  "a token may name a configured user of another listener, such as the inter-broker user",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: JAASLoginForClients, Name: "jaas-login-for-clients", Claim: "C21", Invariant: "IdentityConfused",
			Origin:  "the credentials in a client listener's SCRAM JAAS config override the user in the metadata",
			Package: "core/config", Profile: "scenarios",
		},
		{
			ID: NodeUserAltered, Name: "node-user-altered", Claim: "C21", Invariant: "IdentityConfused",
			Origin:  "a password change of the nodes' JAAS user is acknowledged and has no effect",
			Package: "core/api", Profile: "scenarios",
		},
		{
			ID: PlainChecksOneCredential, Name: "plain-checks-one-credential", Claim: "C21", Invariant: "IdentityConfused",
			Origin:  "PLAIN checks only the SCRAM-SHA-512 credential, so a replaced password still works",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: SessionOutlivesToken, Name: "session-outlives-token", Claim: "C21", Invariant: "IdentityConfused",
			Origin:  "connections stay authenticated after their delegation token is removed, as in Kafka",
			Package: "core", Profile: "scenarios",
		},
		{
			ID: HolderRenewsToken, Name: "holder-renews-token", Claim: "C21", Invariant: "UnlikeModel",
			Origin:  "any user who knows a delegation token's HMAC can renew and expire it",
			Package: "core/controller", Profile: "scenarios",
		},
	}
}
