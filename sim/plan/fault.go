package plan

import (
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/sim/simdisk"
)

// Fault is one injected fault. Its kind determines which fields are used. The others are zero.
// The simulator decodes it to a type of package internal/faults/nemesis.
type Fault struct {
	ID     uint64 // keys its random choices
	At     time.Duration
	Kind   Kind
	Broker int32         // the affected broker
	Down   time.Duration // time until the broker restarts
	// For is the duration of the fault, with these exceptions:
	//   - Clock: the clock error.
	//   - Disconnect: the delay between the requests and the disconnect.
	//   - CrashTopic, CrashWithin: the delay between the trigger and the crash.
	//   - Zombie: the delay until the zombie wakes, once its replacement is up.
	//   - Restore, Remount: how much later than the others the broker starts.
	//   - Unclean: how long the others continue without the replica.
	//   - Procedure: how long the operator waits for each step.
	For time.Duration
	// Number is a parameter that depends on the kind:
	//   - SlowDisk, EarlyTimeouts: the factor.
	//   - CallSites: one in this many sites is affected.
	//   - Stretch: how many calls its site may have had.
	//   - DiskErrors, FalseSyncs, Store, PeerErrors: one in this many operations is affected.
	//   - Full: the free bytes that remain.
	//   - Rollback, Restore: the snapshot, counted from the newest.
	//   - CrashAtOperation: the operation and the point within it; see Instant.
	//   - Depose: the delay of a crash in microseconds, or 0 for none. If it is even, the new
	//     leader crashes after its election. If it is odd, the old leader crashes after it
	//     truncates.
	//   - CorruptCommit: the commit, counted from the newest.
	//   - NetworkPartition: the blocked directions.
	//   - FailLoad: the number of operations that fail.
	//   - Disconnect: the number of requests.
	//   - Rack: the number of nodes.
	//   - Procedure: the number of steps after which the operator abandons it. With fewer than
	//     MaxProcedureSteps, it interrupts recover-quorum once.
	Number uint64
	Files  string // a pattern of the affected files
	// Subkind is the variant of the kind: the peers of a NetworkPartition, the corruption of a Damage
	// or a CorruptCommit, the CrashTarget of a CrashAtOperation, or the release of a Downgrade.
	Subkind string
	// Flag is an option that depends on the kind:
	//   - Power: other brokers lose power at the same time.
	//   - Damage: the process is also killed.
	//   - DamageReplica: the process is killed first. Otherwise it stops cleanly, unless Down is 0.
	//   - FailLoad: opens fail instead of reads.
	//   - Replace: the machine may be replaced while the broker is in sync.
	//   - Mistake: the operator kills processes instead of stopping them.
	//   - Procedure: the operator repeats each step.
	//   - Readdress: the process shuts down cleanly.
	//   - ThrottleDisk: the only limit is a latency, which only synced writes and syncs have.
	//   - Unclean: the replica that falls behind is the leader, which is isolated first.
	//   - Restore, Remount: dedicated controllers are killed too.
	//   - Other kinds that end a process: the machine also loses power.
	Flag bool
	// Rule is the rule of a RequestFault, in the syntax of package fault.
	Rule string
	// When is one of States, a coverage probe of core, the name of a log event, or "". If it is set, the
	// fault waits from At, for up to ten seconds, until its broker is in that state, hits that probe or
	// logs that event. A Broker of 0 then means the first broker that does. The value "rare-probe"
	// stands for a random part of the probes and events that have been rare in the run.
	When string
	// Topic is the topic of a Tier.
	Topic string
	// Delay is the simstore.Rule.Delay of a Store, or how long CallSites disrupts a broker at most.
	Delay time.Duration
	// Limits are those of a ThrottleDisk.
	Limits simdisk.Limits
}

// Kind is the type of a fault.
type Kind uint8

// The kinds of fault. Codes such as P1 are the IDs under which a run counts its faults;
// sim.FaultKinds describes them.
const (
	Crash            Kind = iota // the process is killed during disk I/O (P1)
	Power                        // the machine loses power during disk I/O (P2)
	Pause                        // the process is paused (P3)
	SlowDisk                     // the disk is slow (D1)
	LeaderTransfer               // leadership moves without a failure
	Stop                         // the process shuts down cleanly (P5)
	Clock                        // the wall clock jumps (T1)
	FailSync                     // the next sync fails (D5)
	DiskErrors                   // some disk operations fail (D6)
	Full                         // the disk is full (D7)
	ReadOnly                     // the disk is read-only (D7)
	NoDescriptors                // no file can be opened (D7)
	Damage                       // a stored block is corrupted (D8, D9, D10)
	FalseSyncs                   // syncs report success without syncing (D4)
	Rollback                     // the disk reverts to an earlier snapshot (D13)
	CrashAtOperation             // a crash at a specific kind of disk operation (P1, P2)
	Depose                       // a leader is partitioned from its followers and replaced
	CorruptCommit                // a recent commit is corrupted while idle, and the process is killed (D9)
	CrashTopic                   // a crash soon after the next topic is created (P1, P2)
	NetworkPartition             // a network partition (N5, N6)
	RollingRestart               // a rolling restart (P5)
	Replace                      // the machine is replaced by one with an empty disk (D13)
	FailLoad                     // loading state from disk fails at first (D6)
	CrashWithin                  // a crash after the next hit of a coverage probe (P1, P2)
	Grow                         // broker 1 starts standalone, and the others join it
	Zombie                       // the process is paused and replaced, and wakes as a zombie (P3)
	ChangeVoter                  // the broker is added to or removed from the voters
	RequestFault                 // faults are injected into requests
	Restore                      // all brokers are killed, and this one returns with an older copy of its directory (D13)
	Remount                      // all brokers are killed, and this one loses its page cache without a reboot (D2)
	Clone                        // a copy of the broker's directory starts beside it
	Blackout                     // all machines lose power at once, and restart within Down (P2)
	Readdress                    // the broker restarts with another inter-broker address
	Disconnect                   // a client sends fetches, stops reading the responses, and disconnects
	Store                        // requests to the object store fail; a Broker of 0 means all
	Tier                         // a client changes a topic's tiered storage configs
	DamageReplica                // any file of a node in a cluster is corrupted, truncated or removed (D9, FileRemoved)
	Unclean                      // a replica falls behind, the ISR is killed, and an unclean election follows (P1)
	Downgrade                    // the broker restarts without the inter-broker fields that an earlier release lacks (P5)
	Mistake                      // an operator restarts the broker, or without one all nodes, in a wrong environment
	Procedure                    // an operator runs a documented procedure on the broker
	Rack                         // the broker and the next nodes lose power at once, and restart within Down (P2)
	HeldRequests                 // clients hold back requests that change state, and send them at When or after For
	StaleName                    // the broker is killed, and its name leads the other nodes to another one for a while
	HungDisk                     // the disk completes no operation for a while
	CallSites                    // disk operations from some places in the code fail, are slow, or precede a crash
	PeerErrors                   // the broker's requests to other nodes fail with retriable errors
	ThrottleDisk                 // the disk, or without a broker every disk, has a queue with limits; a For of 0 never ends (D1)
	EarlyTimeouts                // the monotonic clock of the process runs fast, so its timeouts expire early
	Stretch                      // a wait at a rarely reached call site is held, and its state changes meanwhile
	numKinds
)

// kindSyntax describes how a fault kind is written: its name and its fields.
type kindSyntax struct {
	name                                        string
	hasBroker, hasDown, hasFor, hasFiles        bool
	variants                                    []string // the valid values of Subkind, or nil
	hasShift                                    bool     // For is a signed offset
	hasRule, hasTopic, hasDelay                 bool
	hasRelease                                  bool // Subkind is a release, and optional
	hasLimits                                   bool // followed by an optional For
	mayOmitBroker                               bool
	numberName, flagName                        string // keywords of Number and Flag; "" if unused
	minNumber, maxNumber                        uint64
	mayFailDirectory, losesData, corruptsAtRest bool
}

func kindSyntaxes() [numKinds]kindSyntax {
	return [numKinds]kindSyntax{
		Crash:            {name: "crash", hasBroker: true, hasDown: true},
		Power:            {name: "power", hasBroker: true, hasDown: true, flagName: "together"},
		Pause:            {name: "pause", hasBroker: true, hasFor: true},
		SlowDisk:         {name: "limp", hasBroker: true, hasFor: true, numberName: "factor", minNumber: 1, maxNumber: 1 << 20},
		LeaderTransfer:   {name: "lead"},
		Stop:             {name: "stop", hasBroker: true, hasDown: true, flagName: "cut"},
		Clock:            {name: "clock", hasBroker: true, hasShift: true},
		FailSync:         {name: "fail-sync", hasBroker: true, hasFiles: true, mayFailDirectory: true},
		DiskErrors:       {name: "fail", hasBroker: true, hasFor: true, numberName: "one-in", minNumber: 1, maxNumber: 1 << 20, mayFailDirectory: true},
		Full:             {name: "full", hasBroker: true, hasFor: true, numberName: "free", maxNumber: 1 << 40},
		ReadOnly:         {name: "read-only", hasBroker: true, hasFor: true, mayFailDirectory: true},
		NoDescriptors:    {name: "no-descriptors", hasBroker: true, hasFor: true, mayFailDirectory: true},
		Damage:           {name: "damage", hasBroker: true, hasDown: true, hasFiles: true, variants: corruptionVariants(), flagName: "kill", mayFailDirectory: true, corruptsAtRest: true},
		FalseSyncs:       {name: "lie", hasBroker: true, hasFor: true, numberName: "one-in", minNumber: 1, maxNumber: 1 << 20, mayFailDirectory: true, losesData: true},
		Rollback:         {name: "rollback", hasBroker: true, hasDown: true, numberName: "back", minNumber: 1, maxNumber: 1 << 20, mayFailDirectory: true, losesData: true},
		CrashAtOperation: {name: "aim", hasBroker: true, hasDown: true, hasFor: true, variants: sightNames(), numberName: "instant", minNumber: 1, maxNumber: 2 * numCrashInstants, flagName: "cut"},
		Depose:           {name: "depose", hasDown: true, hasFor: true, numberName: "crash-us", maxNumber: 1 << 30, flagName: "cut"},
		CorruptCommit:    {name: "rot-last", hasBroker: true, hasDown: true, variants: rotNames(), numberName: "back", minNumber: 1, maxNumber: 4, flagName: "cut", mayFailDirectory: true, corruptsAtRest: true},
		CrashTopic:       {name: "crash-topic", hasBroker: true, hasDown: true, hasFor: true, flagName: "cut"},
		NetworkPartition: {name: "split", hasBroker: true, hasFor: true, variants: splitVariants(), numberName: "ways", maxNumber: OnlyIn},
		RollingRestart:   {name: "roll", hasDown: true, flagName: "cut"},
		Replace:          {name: "replace", hasBroker: true, hasDown: true, flagName: "in-sync", losesData: true},
		FailLoad:         {name: "fail-load", hasBroker: true, hasFor: true, variants: Loads(), numberName: "times", minNumber: 1, maxNumber: 1 << 20, flagName: "open", mayFailDirectory: true},
		CrashWithin:      {name: "crash-within", hasDown: true, hasFor: true, variants: slices.Concat(TransactionCrashPoints(), ShareCrashPoints(), TierCrashPoints()), flagName: "cut"},
		Grow:             {name: "grow", hasDown: true, flagName: "cut"},
		Zombie:           {name: "succeed", hasBroker: true, hasDown: true, hasFor: true},
		ChangeVoter:      {name: "voter", hasBroker: true, variants: []string{AddVoter, RemoveVoter}},
		RequestFault:     {name: "command", hasBroker: true, hasRule: true},
		Restore:          {name: "restore", hasBroker: true, hasDown: true, hasFor: true, numberName: "back", minNumber: 1, maxNumber: 1 << 20, flagName: "controllers", losesData: true},
		Remount:          {name: "remount", hasBroker: true, hasDown: true, hasFor: true, flagName: "controllers", losesData: true},
		Clone:            {name: "clone", hasBroker: true, hasFor: true},
		Blackout:         {name: "blackout", hasDown: true},
		Readdress:        {name: "readdress", hasBroker: true, hasDown: true, flagName: "clean"},
		Disconnect:       {name: "disconnect", hasBroker: true, hasFor: true, numberName: "requests", minNumber: 1, maxNumber: 100},
		Store:            {name: "store", hasBroker: true, mayOmitBroker: true, variants: StoreFaults(), hasFor: true, numberName: "one-in", minNumber: 1, maxNumber: 1 << 20, hasDelay: true},
		Tier:             {name: "tier", variants: TierChanges(), hasTopic: true},
		DamageReplica:    {name: "damage-replica", hasBroker: true, hasDown: true, hasFiles: true, variants: ReplicaDamages(), flagName: "kill", corruptsAtRest: true},
		Unclean:          {name: "unclean", hasDown: true, hasFor: true, flagName: "deposed", losesData: true},
		Downgrade:        {name: "downgrade", hasBroker: true, hasRelease: true, hasDown: true, hasFor: true},
		Mistake:          {name: "mistake", hasBroker: true, mayOmitBroker: true, variants: Mistakes(), hasFor: true, hasDown: true, flagName: "kill"},
		Procedure:        {name: "procedure", hasBroker: true, variants: Procedures(), hasFor: true, numberName: "steps", minNumber: 1, maxNumber: MaxProcedureSteps, hasDown: true, flagName: "twice"},
		Rack:             {name: "rack", hasBroker: true, hasDown: true, numberName: "nodes", minNumber: 2, maxNumber: maxBrokers},
		HeldRequests:     {name: "release", hasBroker: true, hasFor: true},
		StaleName:        {name: "stale-name", hasBroker: true, hasDown: true, hasFor: true},
		HungDisk:         {name: "hung-disk", hasBroker: true, hasFor: true},
		CallSites:        {name: "call-sites", variants: []string{"error", "shortage", "delay", "crash", "any-error"}, hasFor: true, numberName: "one-in", minNumber: 1, maxNumber: 1 << 20, hasDelay: true},
		Stretch:          {name: "stretch", hasBroker: true, mayOmitBroker: true, variants: StretchChanges(), hasFiles: true, hasFor: true, numberName: "calls", minNumber: 1, maxNumber: 1 << 20},
		ThrottleDisk:     {name: "throttle-disk", hasBroker: true, mayOmitBroker: true, hasLimits: true, flagName: "writes-only"},
		EarlyTimeouts:    {name: "early-timeouts", hasBroker: true, hasFor: true, numberName: "factor", minNumber: 2, maxNumber: 1 << 16},
		PeerErrors:       {name: "peer-errors", hasBroker: true, hasFor: true, numberName: "one-in", minNumber: 1, maxNumber: 1 << 20},
	}
}

// String returns the kind's keyword in a plan.
func (k Kind) String() string { return kindSyntaxes()[k].name }

// Kinds returns all kinds.
func Kinds() (all []Kind) {
	for k := range numKinds {
		all = append(all, k)
	}
	return all
}

// The kinds of corruption other than BitRotKinds.
const (
	Unreadable       = "unreadable"
	MisdirectedWrite = "astray" // writes and reads are misdirected to other blocks
	BothCopies       = "twice"  // redundant journal data is corrupted, regardless of Files
)

// BitRotKinds returns the kinds of bit rot, in the order of package simdisk.
func BitRotKinds() [4]string { return [...]string{"bit", "sector", "block", "noise"} }

func rotNames() []string {
	rots := BitRotKinds()
	return rots[:]
}

func corruptionVariants() []string {
	return append([]string{Unreadable, MisdirectedWrite, BothCopies}, rotNames()...)
}

// The variants of DamageReplica, besides Unreadable and MisdirectedWrite.
const (
	FlipBit         = "bit"
	TruncateFile    = "truncate"
	RemoveFile      = "remove"
	RemoveDirectory = "remove-directory"
)

// ReplicaDamages returns all variants of DamageReplica.
func ReplicaDamages() []string {
	return []string{FlipBit, TruncateFile, RemoveFile, RemoveDirectory, Unreadable, MisdirectedWrite}
}

// The variants of ChangeVoter.
const (
	AddVoter    = "add"
	RemoveVoter = "remove"
)

// The peers from which a NetworkPartition isolates a broker.
const (
	FromAll        = "all"
	FromBrokers    = "brokers"
	FromOne        = "one" // one other broker
	FromController = "controller"
	FromClients    = "clients"
)

func splitVariants() []string {
	return []string{FromAll, FromBrokers, FromOne, FromController, FromClients}
}

// The directions that NetworkPartition blocks.
const (
	BothWays uint64 = iota
	OnlyOut         // messages from the broker
	OnlyIn          // messages to the broker
)

// The variants of FailLoad: state that a running broker loads from disk.
const (
	LoadGroups    = "groups"    // loaded by a new coordinator
	LoadIndexes   = "indexes"   // indexes of partition logs
	LoadSnapshots = "snapshots" // metadata snapshots
)

// Loads returns all variants of FailLoad.
func Loads() []string { return []string{LoadGroups, LoadIndexes, LoadSnapshots} }

// TransactionCrashPoints returns the names of the transaction coverage probes at which CrashWithin
// can fire.
func TransactionCrashPoints() []string {
	return probeNames(simhook.ProbeTransactionEnding, simhook.ProbeMarkersSent, simhook.ProbeMarkersPartlyWritten, simhook.ProbeMarkersWritten, simhook.ProbeMarkerAppended, simhook.ProbeTransactionVerified,
		simhook.ProbeOffsetsStaged)
}

// ShareCrashPoints returns the names of the share group coverage probes at which CrashWithin can fire.
func ShareCrashPoints() []string {
	return probeNames(simhook.ProbeShareAcquired, simhook.ProbeShareStateWriting, simhook.ProbeShareStateWritten, simhook.ProbeShareStateInitialized)
}

func probeNames(probes ...simhook.Probe) []string {
	names := make([]string, len(probes))
	for i, m := range probes {
		names[i] = m.String()
	}
	return names
}

// CrashTarget selects the disk operations that a targeted crash waits for, by file pattern and kind.
type CrashTarget struct {
	Name  string
	Files string
	Kinds simdisk.Kinds
	// Large is the minimum size of a matching operation in bytes. Longer is added to the duration
	// of the operation that is hit.
	Large  int
	Longer time.Duration
}

// CrashTargets returns the kinds of operations whose interruption recovery must handle.
func CrashTargets() []CrashTarget {
	return []CrashTarget{
		{Name: "checkpoint-write", Files: "journal-*.checkpoint", Kinds: simdisk.Of(simdisk.OpWriteAt)},
		{Name: "checkpoint-sync", Files: "journal-*.checkpoint", Kinds: simdisk.Of(simdisk.OpSync)},
		{Name: "segment-name", Files: "journal-*.segment", Kinds: simdisk.Of(simdisk.OpRename, simdisk.OpSyncDir)},
		{Name: "commit", Files: "journal-*.segment", Kinds: simdisk.Of(simdisk.OpWriteAt, simdisk.OpWriteSync, simdisk.OpSync)},
		{Name: "log-write", Files: "*.log", Kinds: simdisk.Of(simdisk.OpWriteAt, simdisk.OpSync, simdisk.OpTruncate)},
		{Name: "log-name", Files: "*.log*", Kinds: simdisk.Of(simdisk.OpRename, simdisk.OpRemove, simdisk.OpOpen)},
		{Name: "index-write", Files: "*index", Kinds: simdisk.Of(simdisk.OpWriteAt, simdisk.OpSync)},
		{Name: "folder-sync", Files: "", Kinds: simdisk.Of(simdisk.OpSyncDir)},
		// A torn commit can have an intact header and table, but not the payload between them.
		{Name: "large-commit", Files: "journal-*.segment", Kinds: simdisk.Of(simdisk.OpWriteSync), Large: 3 * env.BlockBytes},
		// The journal advances meanwhile, and must not yet reuse what the checkpoint will free.
		{Name: "slow-checkpoint", Files: "journal-*.checkpoint", Kinds: simdisk.Of(simdisk.OpWriteAt, simdisk.OpSync), Longer: 2 * time.Second},
	}
}

func sightNames() (names []string) {
	for _, s := range CrashTargets() {
		names = append(names, s.Name)
	}
	return names
}

// numCrashInstants is the number of points at which a targeted crash can fire: before, during or
// after each of the next three matching operations.
const numCrashInstants = 9

// Instant decodes Number for a targeted crash. It returns which matching operation is hit, counting
// from 1, and the effect on it. If twice is set, a power loss follows at the same point of the next
// process, because what the first process wrote may be only in the page cache.
func (f *Fault) Instant() (nth uint64, effect simdisk.Effect, twice bool) {
	n := f.Number - 1
	return 1 + n%numCrashInstants/3, simdisk.CrashBefore + simdisk.Effect(n%3), n >= numCrashInstants
}

// Second returns the power loss that follows a targeted crash; see Instant.
func (f *Fault) Second() *Fault {
	again := *f
	again.Number, again.Flag = 1+(f.Number-1)%numCrashInstants, true
	return &again
}

// MayFailDirectory reports whether any fault may take a log directory offline. A full disk does not.
// CallSites is not counted, because every workload must tolerate it.
func (p *Plan) MayFailDirectory() bool {
	all := kindSyntaxes()
	for _, f := range p.Faults {
		if all[f.Kind].mayFailDirectory {
			return true
		}
	}
	return false
}

// Has reports whether the plan has a fault of the kind for the broker, or for any broker if that is 0.
func (p *Plan) Has(kind Kind, broker int32) bool {
	for _, f := range p.Faults {
		if f.Kind == kind && (broker == 0 || f.Broker == broker || f.Broker == 0 && f.When != "") {
			return true
		}
	}
	return false
}
