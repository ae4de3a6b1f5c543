package plan

import (
	"time"

	"barnabas/core/env"
	"barnabas/sim/simdisk"
)

// Fault is one thing that goes wrong. Which of the fields mean something depends on its kind; the others are zero.
type Fault struct {
	ID     uint64 // of its draws
	At     time.Duration
	Kind   Kind
	Broker int32         // whom it meets
	Down   time.Duration // until the broker's next process starts
	For    time.Duration // how long it lasts; of clock, how far it goes wrong; of crash-topic, how long after the topic was made; of succeed, … the successor serves
	// For of restore and remount: how much later than the others the broker starts.
	// limp: how many times slower; fail, lie: one in so many; full: free bytes; rollback: which snapshot; aim: which instant of
	// which operation, see Instant; depose: how many microseconds after the old leader cut its tail it crashes, 0 is not at all;
	// rot-last: which commit from the end; split: which ways are closed; fail-load: how many operations fail
	Number uint64
	Files  string // the files it is aimed at
	How    string // of split: from whom; of damage and rot-last: what becomes of the block; of aim: at which operations
	// power: with others at once; damage: the process is killed; fail-load: files can't be opened, and else not be read; others that crash:
	// with the power; replace: while the broker is in sync; restore, remount: dedicated controllers are killed too
	Flag bool
	// Says is what is to fail, of command, in the words of package fault.
	Says string
}

// Kind says what goes wrong.
type Kind uint8

// The numKinds of fault. P1 and so on are the rows of the fault matrix.
const (
	Crash         Kind = iota // P1: the process is killed while its disk is at work
	Power                     // P2: the machine loses its power while its disk is at work
	Pause                     // P3: the process stands still
	Limp                      // D1: the disk is slow
	Lead                      // the controller moves a leader without need
	Stop                      // P5: the process is stopped as an operator does
	Clock                     // T1: the wall clock goes wrong, or right again
	FailSync                  // D5: the next sync fails
	Fail                      // D6: some operations of the disk fail
	Full                      // D7: the disk has no more room
	ReadOnly                  // D7: the disk refuses changes
	NoDescriptors             // D7: no file can be opened
	Damage                    // D8, D9, D10: a block at rest is not what was written
	Lie                       // D4: syncs succeed that were none
	Rollback                  // D13: the machine gets the disk of some time before
	Aim                       // P1, P2: a crash at an operation of a kind
	Depose                    // a leader loses its followers for a while, and then its leadership to one of them
	RotLast                   // D9: one of the last commits rots in a moment of quiet, and the process is killed
	CrashTopic                // P1, P2: a crash soon after the next topic is made
	Split                     // N5, N6: a broker and others do not reach each other
	Roll                      // P5: all brokers are stopped and started, one after the other
	Replace                   // D13: the machine is lost, and another one with an empty disk takes its place
	FailLoad                  // D6: state that a broker reads back can't be read at first
	CrashWithin               // P1, P2: whoever comes to some moment of a transaction next crashes soon after
	Grow                      // broker 1 was a cluster of its own, and takes the others in
	Succeed                   // P3: the process stands still, another machine takes its place, and then it wakes
	ChangeVoter               // an operator adds the broker to the voters, or removes it
	Command                   // requests fail in ways that somebody has asked for
	Restore                   // D13: all brokers are killed, and this one returns with an older copy of its directory
	Remount                   // D2: all brokers are killed, and this one loses its page cache without a reboot
	Clone                     // a copy of the broker's directory starts beside it
	numKinds
)

// kindSyntax is how a kind is written: its name, and the names of the fields that it has.
type kindSyntax struct {
	name                                        string
	hasBroker, hasDown, hasFor, hasFiles        bool
	variants                                    []string // the values of How; nil: it has none
	hasShift                                    bool     // For is a difference, with a sign
	hasRule                                     bool
	numberName, flagName                        string // their names in this kind, or none
	minNumber, maxNumber                        uint64 // of the number
	mayFailDirectory, losesData, corruptsAtRest bool
}

func kindSyntaxes() [numKinds]kindSyntax {
	return [numKinds]kindSyntax{
		Crash:         {name: "crash", hasBroker: true, hasDown: true},
		Power:         {name: "power", hasBroker: true, hasDown: true, flagName: "together"},
		Pause:         {name: "pause", hasBroker: true, hasFor: true},
		Limp:          {name: "limp", hasBroker: true, hasFor: true, numberName: "factor", minNumber: 1, maxNumber: 1 << 20},
		Lead:          {name: "lead"},
		Stop:          {name: "stop", hasBroker: true, hasDown: true, flagName: "cut"},
		Clock:         {name: "clock", hasBroker: true, hasShift: true},
		FailSync:      {name: "fail-sync", hasBroker: true, hasFiles: true, mayFailDirectory: true},
		Fail:          {name: "fail", hasBroker: true, hasFor: true, numberName: "one-in", minNumber: 1, maxNumber: 1 << 20, mayFailDirectory: true},
		Full:          {name: "full", hasBroker: true, hasFor: true, numberName: "free", maxNumber: 1 << 40},
		ReadOnly:      {name: "read-only", hasBroker: true, hasFor: true, mayFailDirectory: true},
		NoDescriptors: {name: "no-descriptors", hasBroker: true, hasFor: true, mayFailDirectory: true},
		Damage:        {name: "damage", hasBroker: true, hasDown: true, hasFiles: true, variants: corruptionVariants(), flagName: "kill", mayFailDirectory: true, corruptsAtRest: true},
		Lie:           {name: "lie", hasBroker: true, hasFor: true, numberName: "one-in", minNumber: 1, maxNumber: 1 << 20, mayFailDirectory: true, losesData: true},
		Rollback:      {name: "rollback", hasBroker: true, hasDown: true, numberName: "back", minNumber: 1, maxNumber: 1 << 20, mayFailDirectory: true, losesData: true},
		Aim:           {name: "aim", hasBroker: true, hasDown: true, hasFor: true, variants: sightNames(), numberName: "instant", minNumber: 1, maxNumber: 2 * numCrashInstants, flagName: "cut"},
		Depose:        {name: "depose", hasDown: true, hasFor: true, numberName: "crash-us", maxNumber: 1 << 30, flagName: "cut"},
		RotLast:       {name: "rot-last", hasBroker: true, hasDown: true, variants: rotNames(), numberName: "back", minNumber: 1, maxNumber: 4, flagName: "cut", mayFailDirectory: true, corruptsAtRest: true},
		CrashTopic:    {name: "crash-topic", hasBroker: true, hasDown: true, hasFor: true, flagName: "cut"},
		Split:         {name: "split", hasBroker: true, hasFor: true, variants: splitVariants(), numberName: "ways", maxNumber: OnlyIn},
		Roll:          {name: "roll", hasDown: true, flagName: "cut"},
		Replace:       {name: "replace", hasBroker: true, hasDown: true, flagName: "in-sync", losesData: true},
		FailLoad:      {name: "fail-load", hasBroker: true, hasFor: true, variants: Loads(), numberName: "times", minNumber: 1, maxNumber: 1 << 20, flagName: "open", mayFailDirectory: true},
		CrashWithin:   {name: "crash-within", hasDown: true, hasFor: true, variants: append(Moments(), QueueMoments()...), flagName: "cut"},
		Grow:          {name: "grow", hasDown: true, flagName: "cut"},
		Succeed:       {name: "succeed", hasBroker: true, hasDown: true, hasFor: true},
		ChangeVoter:   {name: "voter", hasBroker: true, variants: []string{AddVoter, RemoveVoter}},
		Command:       {name: "command", hasBroker: true, hasRule: true},
		Restore:       {name: "restore", hasBroker: true, hasDown: true, hasFor: true, numberName: "back", minNumber: 1, maxNumber: 1 << 20, flagName: "controllers", losesData: true},
		Remount:       {name: "remount", hasBroker: true, hasDown: true, hasFor: true, flagName: "controllers", losesData: true},
		Clone:         {name: "clone", hasBroker: true, hasFor: true},
	}
}

// String returns the kind's name as it stands in a plan.
func (k Kind) String() string { return kindSyntaxes()[k].name }

// Kinds returns all kinds.
func Kinds() (all []Kind) {
	for k := range numKinds {
		all = append(all, k)
	}
	return all
}

// The ways to damage a block at rest, other than rot.
const (
	Unreadable = "unreadable"
	Astray     = "astray" // the next write goes to another block
	Twice      = "twice"  // something is harmed that the journal has twice, whatever the files it is aimed at
)

// Rots returns the ways in which a block rots, in the order of package simdisk.
func Rots() [4]string { return [...]string{"bit", "sector", "block", "noise"} }

func rotNames() []string {
	rots := Rots()
	return rots[:]
}

func corruptionVariants() []string { return append([]string{Unreadable, Astray, Twice}, rotNames()...) }

// What an operator does about a voter.
const (
	AddVoter    = "add"
	RemoveVoter = "remove"
)

// From whom a broker is split off.
const (
	FromAll        = "all"
	FromBrokers    = "brokers"
	FromOne        = "one" // other broker
	FromController = "controller"
	FromClients    = "clients"
)

func splitVariants() []string {
	return []string{FromAll, FromBrokers, FromOne, FromController, FromClients}
}

// Which ways a split closes.
const (
	BothWays uint64 = iota
	OnlyOut         // what the broker sends does not arrive
	OnlyIn          // what it is sent does not
)

// What a broker that lives on reads back.
const (
	LoadGroups    = "groups"    // by a new coordinator
	LoadIndexes   = "indexes"   // of partition logs
	LoadSnapshots = "snapshots" // of the metadata
)

// Loads returns all of it.
func Loads() []string { return []string{LoadGroups, LoadIndexes, LoadSnapshots} }

// Moments returns those of transactions at which brokers may crash, by the names of their marks.
func Moments() []string {
	return probeNames(env.ProbeTransactionEnding, env.ProbeMarkersSent, env.ProbeMarkersPartlyWritten, env.ProbeMarkersWritten, env.ProbeMarkerAppended, env.ProbeTransactionVerified,
		env.ProbeOffsetsStaged)
}

// QueueMoments returns those of share groups.
func QueueMoments() []string {
	return probeNames(env.ProbeShareAcquired, env.ProbeShareStateWriting, env.ProbeShareStateWritten, env.ProbeShareStateInitialized)
}

func probeNames(probes ...env.CoverageProbe) []string {
	names := make([]string, len(probes))
	for i, m := range probes {
		names[i] = m.String()
	}
	return names
}

// Sight is a kind of operation that a crash is aimed at: on which files, and which.
type Sight struct {
	Name  string
	Files string
	Kinds simdisk.Kinds
	// Large: only those that move at least so many bytes. Longer: how much longer than others the one takes that is met.
	Large  int
	Longer time.Duration
}

// Sights returns the operations that recovery has to get right one by one.
func Sights() []Sight {
	return []Sight{
		{Name: "checkpoint-write", Files: "journal-*.checkpoint", Kinds: simdisk.Of(simdisk.OpWriteAt)},
		{Name: "checkpoint-sync", Files: "journal-*.checkpoint", Kinds: simdisk.Of(simdisk.OpSync)},
		{Name: "segment-name", Files: "journal-*.segment", Kinds: simdisk.Of(simdisk.OpRename, simdisk.OpSyncDir)},
		{Name: "commit", Files: "journal-*.segment", Kinds: simdisk.Of(simdisk.OpWriteAt, simdisk.OpWriteSync, simdisk.OpSync)},
		{Name: "log-write", Files: "*.log", Kinds: simdisk.Of(simdisk.OpWriteAt, simdisk.OpSync, simdisk.OpTruncate)},
		{Name: "log-name", Files: "*.log*", Kinds: simdisk.Of(simdisk.OpRename, simdisk.OpRemove, simdisk.OpOpen)},
		{Name: "index-write", Files: "*index", Kinds: simdisk.Of(simdisk.OpWriteAt, simdisk.OpSync)},
		{Name: "folder-sync", Files: "", Kinds: simdisk.Of(simdisk.OpSyncDir)},
		// What tears: header and table whole, and not what stands between them.
		{Name: "large-commit", Files: "journal-*.segment", Kinds: simdisk.Of(simdisk.OpWriteSync), Large: 3 * env.BlockBytes},
		// The journal goes on meanwhile, and must not yet use again what the checkpoint will free.
		{Name: "slow-checkpoint", Files: "journal-*.checkpoint", Kinds: simdisk.Of(simdisk.OpWriteAt, simdisk.OpSync), Longer: 2 * time.Second},
	}
}

func sightNames() (names []string) {
	for _, s := range Sights() {
		names = append(names, s.Name)
	}
	return names
}

// numCrashInstants is how many there are of an aimed crash.
const numCrashInstants = 9

// Instant says what an aimed crash does to which of the operations it is aimed at, the first being 1; and whether there is
// another one after it, of the power, when the next process does the same: what the first left may be in memory only.
func (f *Fault) Instant() (nth uint64, effect simdisk.Effect, twice bool) {
	n := f.Number - 1
	return 1 + n%numCrashInstants/3, simdisk.CrashBefore + simdisk.Effect(n%3), n >= numCrashInstants
}

// Second returns the crash that follows an aimed one.
func (f *Fault) Second() *Fault {
	again := *f
	again.Number, again.Flag = 1+(f.Number-1)%numCrashInstants, true
	return &again
}

// MayEndDirectory says whether some fault may make a broker give up its log directory. Want of room does not.
func (p *Plan) MayEndDirectory() bool {
	all := kindSyntaxes()
	for _, f := range p.Faults {
		if all[f.Kind].mayFailDirectory {
			return true
		}
	}
	return false
}

// Has says whether there is a fault of the kind, of a broker, or with 0 of any.
func (p *Plan) Has(kind Kind, broker int32) bool {
	for _, f := range p.Faults {
		if f.Kind == kind && (broker == 0 || f.Broker == broker) {
			return true
		}
	}
	return false
}
