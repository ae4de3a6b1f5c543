// Package view is the true state of a simulated cluster, as checkers see it. Checkers never write
// it, and it gives no access to the kernel, the network, or the fault methods of disks and processes.
package view

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/plan"
)

// FirstClientKey is what a client's ID is added to for the key of its node.
const FirstClientKey = 1000

// FactsBroker is the ID whose dynamic configs record a recovery. No node has it.
const FactsBroker = "2147483647"

// PollInterval is how often a run samples the state that no event reports.
const PollInterval = 100 * time.Millisecond

// State is the state of one run.
type State struct {
	Plan        *plan.Plan
	Now         func() task.Instant
	Brokers     []*Broker // by ID, from 1
	Zombies     []*Broker // brokers that another machine has replaced
	Clients     []*client.Client
	FinalReader *client.Client // nil until the final read

	Image    *metadata.Image // the committed metadata; nil in a single-broker run
	VoterSet []raft.Voter    // the committed voters; with directory IDs from kraft.version=1

	LastVoterAt         map[int32]task.Instant // when a voter set with each node was last replaced
	VoterChangeDeadline task.Instant           // until when a requested voter change may still begin

	NetworkPartitions    int          // those in effect
	Clone                *Clone       // may be nil
	FirstProducerID      int64        // of the history that the latest recovery has begun, or 0
	IsOperating          bool         // the operator has not finished a mistake or a procedure
	UncleanElectionUntil task.Instant // until when the operator prepares an unclean election

	MixesReleases bool // the plan runs some nodes as an earlier release

	HasStore    bool                         // a broker has an object store
	StoredNames func(prefix string) []string // lists that store

	IsScenario             bool
	DeletesUntrackedTopics bool // a scenario or a phase has sent DeleteTopics

	Healed        bool
	HealedAt      task.Instant // when faults were last healed
	InOutage      bool         // one fault remains after healing, so voters must not change
	Rewound       *Rewound     // may be nil
	LastBlackout  task.Instant // when a blackout last may have lost records, or 0
	MaxClockShift int64        // the largest wall clock error so far, in milliseconds
}

// Clone describes the original of a process that runs on a copy of a broker's directory.
type Clone struct {
	ID    int32
	Epoch int64 // the broker epoch when the copy was taken
}

// Rewound is a broker whose directory has lost records, and that is not verified yet.
type Rewound struct {
	Broker *Broker
	Epoch  int64            // the broker epoch at the time of the fault
	Starts uint64           // Broker.Starts at that time
	Damage *DirectoryDamage // nil for a restore or a remount
}

// DirectoryDamage is damage that may affect any log of a rewound broker.
type DirectoryDamage struct {
	MetadataEnd record.Offset
	MayRefuse   bool   // the node cannot start without the file
	File        string // the path of the damaged file, if the fault chose one
	IsReplaced  bool   // the operator has given it an empty directory
}

// IsCluster reports whether the run has several brokers.
func (s *State) IsCluster() bool { return s.Image != nil }

// IsReplicated reports whether the plan has durability=replicated.
func (s *State) IsReplicated() bool { return s.Plan.Value("durability") == "replicated" }

// AnyBroker reports whether any of Brokers matches.
func (s *State) AnyBroker(matches func(*Broker) bool) bool {
	return slices.ContainsFunc(s.Brokers, matches)
}

// Config returns the config of the first broker, for the values that all brokers share.
func (s *State) Config() *config.Settings { return s.Brokers[0].Config }

// Broker returns the broker with the ID, or nil.
func (s *State) Broker(id int32) *Broker {
	if id < 1 || int(id) > len(s.Brokers) {
		return nil
	}
	return s.Brokers[id-1]
}

// BrokerIDs returns the IDs of all brokers.
func (s *State) BrokerIDs() (all []int32) {
	for _, b := range s.Brokers {
		all = append(all, b.ID)
	}
	return all
}

// DataBrokerIDs returns the IDs of the brokers that are not only controllers.
func (s *State) DataBrokerIDs() []int32 {
	return slices.DeleteFunc(s.BrokerIDs(), func(id int32) bool { return !s.Plan.IsBroker(int(id)) })
}

// BrokerAt returns the broker with the given client address.
func (s *State) BrokerAt(address string) *Broker {
	for _, b := range s.Brokers {
		if b.Address == address {
			return b
		}
	}
	panic("a client used an address that is not a broker's: " + address)
}

// ZombieOf returns a live zombie of the broker, or nil.
func (s *State) ZombieOf(id int32) *Broker {
	if i := slices.IndexFunc(s.Zombies, func(b *Broker) bool { return b.ID == id && b.Alive() }); i >= 0 {
		return s.Zombies[i]
	}
	return nil
}

// WasStoppingSince reports whether the broker at the address was shutting down at any time since
// the given one, or has a zombie.
func (s *State) WasStoppingSince(address string, since task.Instant) bool {
	return slices.ContainsFunc(s.Brokers, func(b *Broker) bool {
		return b.Address == address && (b.Stopping || b.StoppedAt > since || s.ZombieOf(b.ID) != nil)
	})
}

// FaultsEnded reports whether the plan's faults and the outage are over.
func (s *State) FaultsEnded() bool { return s.Healed && !s.InOutage }

// HasCorruption reports whether stored records may be permanently unreadable.
func (s *State) HasCorruption() bool { return len(s.Brokers) == 1 && s.Brokers[0].Corrupted }

// MayBeCorrupt reports whether HasCorruption may affect the partition.
func (s *State) MayBeCorrupt(p ledger.Partition) bool {
	return s.HasUnconfinedCorruption() || s.HasCorruption() && slices.Contains(s.Brokers[0].CorruptLogs, p.String())
}

// HasUnconfinedCorruption reports whether HasCorruption may affect more than the plan's shared topics.
func (s *State) HasUnconfinedCorruption() bool {
	return s.HasCorruption() && s.Brokers[0].CorruptLogs == nil
}

// IsRewound reports whether the broker is the rewound one.
func (s *State) IsRewound(b *Broker) bool { return s.Rewound != nil && s.Rewound.Broker == b }

// HasDamagedDirectory reports whether the node has not recovered from a DirectoryDamage yet.
func (s *State) HasDamagedDirectory(b *Broker) bool { return s.IsRewound(b) && s.Rewound.Damage != nil }

// DescribeReplicas describes the state of the replicas, for the detail of a violation. It omits the many
// empty ones of internal topics.
func (s *State) DescribeReplicas() string {
	return s.describe(func(log *storage.Log) bool {
		topic := log.Name[:max(strings.LastIndexByte(log.Name, '-'), 0)]
		return log.End() > 0 || !protocol.IsInternal(topic)
	})
}

// DescribePartition is DescribeReplicas for one partition.
func (s *State) DescribePartition(topic string, index int32) string {
	name := fmt.Sprintf("%s-%d", topic, index)
	return s.describe(func(log *storage.Log) bool { return log.Name == name })
}

func (s *State) describe(matches func(*storage.Log) bool) string {
	var text strings.Builder
	for _, b := range s.Brokers {
		if !b.HasReplicas() {
			continue
		}
		if q := b.Process.Quorum(); s.IsCluster() && q != nil {
			fmt.Fprintf(&text, "; broker %d: metadata end %d, quorum leader %d in epoch %d, %d voters", b.ID, b.Process.Image().End, q.Leader(), q.Epoch(), q.VoterCount())
		}
		for p := range b.Replicas {
			if !matches(p.Log) {
				continue
			}
			leader, epoch := p.Leader()
			fmt.Fprintf(&text, "; broker %d %s: leader %d in epoch %d, durable end %d, log end %d, high watermark %d, ISR end offsets",
				b.ID, p.Log.Name, leader, epoch, p.Log.DurableEnd(), p.Log.End(), p.HighWatermark())
			for _, id := range p.ISR() {
				_, end := p.FollowerOffsets(id)
				fmt.Fprintf(&text, " %d:%d", id, end)
			}
		}
	}
	return text.String()
}

// MembersOf returns the members of a consumer group.
func (s *State) MembersOf(group string) (all []*client.Member) {
	for _, c := range s.Clients {
		all = append(all, c.Members...)
	}
	return slices.DeleteFunc(all, func(m *client.Member) bool { return m.Group() != group })
}
