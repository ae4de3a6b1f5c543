package budget

import (
	"barnabas/core/record"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
)

// Harm is a set of things that a fault does to the cluster.
type Harm uint32

// The harms that disrupt the cluster, but destroy no data.
const (
	addsDisruption Harm = 1 << iota // a fault begins that puts no data at risk
	addsLoss                        // any other fault begins
	MayFence                        // a broker may become unresponsive or die, at a time that the budget does not control
	EndsProcess
	FillsDisk
	DuplicatesNode // a second process runs with the node's ID and a copy of its directory
	LeavesZombie   // the node's old process runs beside its replacement
	MixesReleases
	AddsVoter
	RemovesVoter
	StartsAlone      // the cluster begins as a single broker
	MovesReplicas    // a partition is reassigned
	Misconfigures    // a node runs in a wrong environment
	NeedsDirectories // it is harmless only while every directory is intact
	NeedsPeers       // it is harmless only while every partition has several replicas
	lastDisruption
)

// The harms that destroy data, or prepare for that.
const (
	DropsUnsynced    Harm = lastDisruption << iota // one machine loses what it has not synced
	DropsAllUnsynced                               // all machines do
	FailsSync                                      // a running process loses what it has not synced
	RisksSynced                                    // a disk will lose synced data
	RisksDisk                                      // a node is taken out of service, to destroy data once the cluster has moved on
	DestroysTail                                   // such a node loses the end of its journal, which the controller cannot detect
	DestroysDisk                                   // such a node gets an empty disk
	RewindsLogs                                    // an ISR member returns without its latest records, while the others restart too
	RewindsVotes                                   // it also forgets metadata and votes
	DamagesDirectory                               // a file on which all logs depend is damaged
	DamagesBatches                                 // a range of one log is damaged
	RisksCommitted                                 // a replica is made to fall behind, for an unclean election
	DropsCommitted                                 // that election is requested
)

// ChangesVoters is any change of the voter set.
const ChangesVoters = AddsVoter | RemovesVoter

// TakesDirectory is every harm that may destroy a part of a data directory, or change which
// directories the cluster relies on. DropsUnsynced is missing because it usually destroys nothing.
const TakesDirectory = DuplicatesNode | ChangesVoters | DropsAllUnsynced | RisksSynced | RisksDisk |
	RewindsLogs | DamagesDirectory | DamagesBatches | RisksCommitted

// Effect is what one step of a fault does, and where.
type Effect struct {
	Harm   Harm
	Broker *view.Broker // nil if the harm concerns no single broker

	// Together has the other brokers that lose power at the same instant, for DropsUnsynced.
	Together []int32
	// MetadataEnd is the end of the node's metadata log, for DestroysTail and DestroysDisk.
	MetadataEnd record.Offset
	// FollowsBlackout means that the other replicas have lost records since the node was taken out.
	FollowsBlackout bool
	// MayBeInSync lets DestroysDisk hit a broker that is not fenced yet.
	MayBeInSync bool
	// Damage is the range of DamagesBatches.
	Damage *Damage
	// Partition is the subject of DropsCommitted and MovesReplicas, and Replicas the new assignment.
	Partition ledger.Partition
	Replicas  []int32
}

func (e Effect) has(harm Harm) bool { return e.Harm&harm != 0 }
