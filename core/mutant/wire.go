package mutant

// Mutants of connections.
var (
	ClosedResponsesCounted = declare(Entry{
		Name: "closed-responses-counted", Claim: "C17", Invariant: "KeptForNobody", Package: "core/wire",
		Origin: "the unsent responses of a closed connection keep counting toward queued.max.response.bytes",
	})
	CrowdedForgotten = declare(Entry{
		Name: "crowded-forgotten", Claim: "C11", Invariant: "Liveness", Package: "core/wire",
		Origin: "requests blocked by unread responses are not resumed when clients read them (a channel muted for lack of memory and never unmuted, KIP-72)",
	})
	UnansweredDialIsFinal = declare(Entry{
		Name: "unanswered-dial-is-final", Claim: "C6", Invariant: "Liveness", Package: "core/wire",
		Origin: "a dial that is neither accepted nor refused is never retried (the hazard of every event-driven reconnect)",
	})
	ClosedFetchWaits = declare(Entry{
		Name: "closed-fetch-waits", Claim: "C17", Invariant: "KeptForNobody", Package: "core/wire",
		Origin: "a parked fetch waits out its timeout after its client has disconnected",
	})
	IdleSinceAsked = declare(Entry{
		Name: "idle-since-asked", Claim: "C6", Invariant: "ClosedWithoutReason", Package: "core/wire",
		Origin: "idle time is measured from the last request, so a connection is closed right after the response to a slow one",
		Test:   "core/wire TestAConnectionIsIdleSinceItsLastResponse",
	})
	SlowConsumersTakeReserve = declare(Entry{
		Name: "slow-consumers-take-reserve", Claim: "C11", Invariant: "WrongAnswer", Package: "core/wire",
		Origin: "all requests wait once slow consumers have filled the response memory",
	})
	NewConsumerQueues = declare(Entry{
		Name: "new-consumer-queues", Claim: "C11", Invariant: "WrongAnswer", Package: "core/wire",
		Origin: "a new consumer's first large batch waits behind all slow consumers",
	})
	ThrottledServed = declare(Entry{
		Name: "throttled-served", Claim: "C22", Invariant: "QuotaExceeded", Package: "core/wire",
		Origin: "a throttled client that does not wait, like an old client, is served immediately",
	})
	SessionNotRenewed = declare(Entry{
		Name: "session-not-renewed", Claim: "C21", Invariant: "UserRefused", Package: "core/wire",
		Origin: "a client that reauthenticates is disconnected when its first session expires",
	})
	WaitingFramesKept = declare(Entry{
		Name: "waiting-frames-kept", Claim: "C17", Invariant: "KeptForNobody",
		Package: "core/wire", Profile: "scenarios",
		Origin: "a client disconnects with pipelined requests queued, and their memory is never released",
	})
	EmptySubjectAnonymous = declare(Entry{
		Name: "empty-subject-anonymous", Claim: "C21", Invariant: "IdentityConfused",
		Package: "core/wire", Profile: "scenarios",
		Origin: "a certificate without a subject is treated as no certificate",
	})
	WrongNodeKept = declare(Entry{
		Name: "wrong-node-kept", Claim: "C6", Invariant: "Liveness", Package: "core/wire", Profile: "cluster",
		Origin: "a node keeps a connection that has reached another node through a stale name",
	})
	ResponseReleasedEarly = declare(Entry{
		Name: "response-released-early", Claim: "C5", Invariant: "UnjustifiedResponse", Package: "core/wire",
		Origin: "the batches of a response are released before they are sent (rule A3)",
	})
	WrongRecipientServed = declare(Entry{
		Name: "wrong-recipient-served", Claim: "C6", Invariant: "UnjustifiedRequestStart",
		Package: "core/wire", Profile: "cluster",
		Origin: "a node serves a request that names another node (rule T8)",
	})
	AbandonedRequestDelivered = declare(Entry{
		Name: "abandoned-request-delivered", Claim: "C18", Invariant: "G1a",
		Package: "core/wire", Profile: "transactions",
		Origin: "TCP delivers a marker that has timed out, and it ends the producer's next transaction (rule T11)",
	})
	AbandonedRequestUnfenced = declare(Entry{
		Name: "abandoned-request-unfenced", Claim: "C18", Invariant: "G1a",
		Package: "core/wire", Profile: "transactions",
		Origin: "a proxy delivers a marker after its sender has reset the connection (rule T11)",
	})
)
