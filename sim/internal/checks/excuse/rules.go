package excuse

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/generate/planinfo"
)

// Check is a progress or suspicion check that takes excuses.
type Check uint8

// The checks. Their definitions say what each one is about.
const (
	CoordinatorError Check = iota
	ControllerError
	BrokerError
	LeaderError
	StorageError
	PartitionStorageError
	MemberRemoved
	MemberBlocked
	FetchSessionLost
	ShareSessionLost
	ShareSessionReplaced
	TransactionBusy
	ISRShrink
	LeaderChange
	ConnectionClosed
	RequestTimeout
	LocalTimeout
	CoordinatorTimeout
	FetchTimeout
	FetchStall
	ClientStall
	SlowRead
	SlowTransaction
	Throttled
	QuotaExceeded
	RemoteReadError
	RemoteReadStall
	RemoteReadQueued
	BootstrapStall
	TieringStall
	ShutdownTimeout
	ShutdownError
	EarlyExpiry
	NumChecks
)

// scope is where a cause must be in effect, relative to the brokers that a question names.
type scope uint8

const (
	own scope = iota // the named brokers, and all their links
	anyBroker
)

// rule says that causes excuse a finding if one was in effect in the scope, during the period in
// question or up to grace before it.
type rule struct {
	causes Cause
	scope  scope
	grace  time.Duration
	only   protocol.Error // if set, the rule excuses only this error code
	needs  Cause          // if set, this too must have been in effect in the scope and the period
}

// definition is the name of a check, which begins with its invariant, and its rules.
type definition struct {
	name  string
	rules []rule
}

const (
	network = LateMessage | Jitter | LostMessage | HangingDial | DeadPeer | SlowLink | Partition
	// notServing is why a broker may reject any request or close any connection.
	notServing = Down | Stopping | Zombie | Impaired
	// delay is why a broker or a message may be arbitrarily late.
	delay = Disruption | DiskBacklog | network
	// diskRetry is how long a broker may take to retry after its disk has recovered.
	diskRetry = 10 * time.Second
	// storeRetry is how long a broker may back off after a failed request to the object store.
	storeRetry = 30 * time.Second
	// remoteReadRetry replaces storeRetry for the requests that a client waits for.
	remoteReadRetry = 3 * time.Second
	// CoordinatorLoadTimeout is how long a new coordinator may take to load a partition.
	CoordinatorLoadTimeout = 10 * time.Second
)

// definitions says which cause excuses what. Rule O8 in docs/internals/RULES.md applies to every change that
// widens a rule.
var definitions = [NumChecks]definition{
	// The availability model decides these checks, so they have no rules.
	ControllerError: {name: "RefusedWithoutReason/controller"},  // a request to a cluster's controller fails
	MemberRemoved:   {name: "RefusedWithoutReason/member"},      // a member that sent its heartbeats is removed
	MemberBlocked:   {name: "RefusedWithoutReason/member"},      // likewise, but its own commit held them back
	TransactionBusy: {name: "RefusedWithoutReason/transaction"}, // CONCURRENT_TRANSACTIONS lasts too long
	ISRShrink:       {name: "LostWithoutReason/isr"},            // a follower that has kept up leaves the ISR
	LeaderChange:    {name: "LostWithoutReason/leader"},         // a replica other than the preferred one takes over
	RequestTimeout:  {name: "Standstill/request"},               // a request gets no response
	LocalTimeout:    {name: "Standstill/request"},               // likewise, and it needs no other node
	ClientStall:     {name: "Standstill/client"},                // a producer or consumer makes no progress

	// A broker that was the coordinator throughout a request returns a coordinator error.
	CoordinatorError: {"RefusedWithoutReason/coordinator", []rule{
		{causes: notServing | InjectedError | Corruption},
		{causes: DiskError | DiskFull, grace: diskRetry},
	}},
	// A request fails that needs no other broker: FindCoordinator, or a single broker's controller.
	BrokerError: {"RefusedWithoutReason/broker", []rule{
		{causes: notServing | InjectedError | Corruption},
		{causes: DiskError | DiskFull, grace: diskRetry},
	}},
	// A broker that was the leader throughout a request says that it is not.
	LeaderError: {"RefusedWithoutReason/leader", []rule{
		{causes: Stopping | Zombie | InjectedError},
		{causes: Impaired, needs: GivesWay},
	}},
	// KAFKA_STORAGE_ERROR, before the timeout of a request that waits for journal space.
	StorageError: {"UnexpectedError/storage", []rule{
		{causes: Corruption | InjectedError},
		{causes: DiskError | DiskFull, grace: diskRetry},
	}},
	// Likewise for a known partition, which only the corruption of its own log excuses.
	PartitionStorageError: {"UnexpectedError/storage", []rule{
		{causes: InjectedError},
		{causes: DiskError | DiskFull, grace: diskRetry},
	}},
	// A broker does not know a session. It rejects incremental fetches while a request fault is set.
	FetchSessionLost: {"RefusedWithoutReason/fetch-session", []rule{
		{causes: Stopping | Zombie | RequestFault},
	}},
	// A broker does not know a share session, or expects another epoch.
	ShareSessionLost: {"RefusedWithoutReason/share-session", []rule{
		{causes: Stopping | Zombie | RequestFault},
	}},
	// Likewise, but the member has given up on an earlier request to the broker. If that request was
	// delayed, it may have replaced, advanced or closed the session.
	ShareSessionReplaced: {"RefusedWithoutReason/share-session", []rule{
		{causes: delay | RequestFault},
	}},
	// A broker refuses or closes a connection.
	ConnectionClosed: {"ClosedWithoutReason", []rule{
		{causes: notServing},
	}},
	// A request that a coordinator must write for gets no response (rule J14).
	CoordinatorTimeout: {"Standstill/request", []rule{
		{causes: JournalFull},
	}},
	// A fetch gets no response, or a consumer makes no progress (the gap of rule T9).
	FetchTimeout: {"Standstill/request", []rule{{causes: FrozenClients}}},
	FetchStall:   {"Standstill/client", []rule{{causes: FrozenClients}}},
	// A consumer's position does not advance, because it moves only once a whole response has arrived.
	SlowRead: {"Standstill/read", []rule{
		{causes: LongResponse},
	}},
	// A transactional operation of the first round exceeds its latency bound in an idle cluster. The
	// question names the replicas of the partition that the transaction writes to.
	SlowTransaction: {"TookTooLong", []rule{
		{causes: FormatChange},
	}},
	// A request that needs the object store fails. The client asks only for remote offsets.
	RemoteReadError: {"UnexpectedError/remote-read", []rule{
		{causes: SlowStore | Paused, only: protocol.ErrKafkaStorageError},
		{causes: StoreError, grace: remoteReadRetry, only: protocol.ErrKafkaStorageError},
		{causes: SlowStore | Paused | SlowDisk | RemoteReadQueue, only: protocol.ErrRequestTimedOut},
		{causes: StoreError, grace: remoteReadRetry, only: protocol.ErrRequestTimedOut},
	}},
	// A reader makes no progress at a remote offset. The question names the leader.
	RemoteReadStall: {"Standstill/client", []rule{
		{causes: SlowStore},
		{causes: StoreError, grace: remoteReadRetry},
	}},
	// Likewise, but once the cluster must have settled, this excuses only one wait for an absent reader.
	RemoteReadQueued: {"Standstill/client", []rule{
		{causes: RemoteReadQueue},
	}},
	// A replica that ends below its leader's local start offset stays out of the ISR. The question
	// names both. The grace periods include the time to catch up.
	BootstrapStall: {"Liveness/settle", []rule{
		{causes: SlowStore, grace: planinfo.StallTimeout},
		{causes: StoreError, grace: storeRetry + planinfo.StallTimeout},
	}},
	// A segment is not uploaded or evicted, or an object is not deleted.
	TieringStall: {"TieringStalled", []rule{
		{causes: SlowStore | LateWrite, scope: anyBroker},
		{causes: StoreError, scope: anyBroker, grace: storeRetry},
	}},
	// A clean shutdown does not end. It waits for other nodes only briefly, so they are no excuse.
	ShutdownTimeout: {"ShutdownFailed", []rule{
		{causes: Paused | SlowDisk | DiskBacklog | HungWrite | ReadRetry},
	}},
	// A clean shutdown ends with an error.
	ShutdownError: {"ShutdownFailed", []rule{
		{causes: Corruption},
		{causes: DiskError | DiskFull, grace: diskRetry},
	}},
	// A transaction is aborted before its timeout.
	EarlyExpiry: {"RefusedWithoutReason/timeout", []rule{
		{causes: EarlyTimeout, scope: anyBroker},
	}},
	// A client without a quota is throttled.
	Throttled: {"ThrottledWithoutQuota", []rule{
		{causes: InjectedDelay},
	}},
	// A client exceeds its quota. Requests that fail by injection are not charged.
	QuotaExceeded: {"QuotaExceeded", []rule{
		{causes: InjectedError},
	}},
}

// String returns the check's name: its invariant, and after a slash which part of it.
func (c Check) String() string { return definitions[c].name }

// TimeoutCheck returns the check of a request that gets no response.
func TimeoutCheck(mayWaitForPeer bool) Check {
	if mayWaitForPeer {
		return RequestTimeout
	}
	return LocalTimeout
}
