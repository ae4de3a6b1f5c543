package budget

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
)

// This file is the model of what each data directory must hold, by topic ID, offset and
// leader epoch. The checkers of replicas and disks enforce it, and the fault budget asks it which
// copies remain.
//
// A directory gets obligations in two ways:
//   - It must keep each log up to the durable end that its broker has reached (promises.go).
//   - While its replica is in the ISR or the ELR, it must hold the committed history (commits.go).
//
// Only a fault releases it from them, and only from what the fault destroys: the end of its logs or
// the whole disk (losses.go), or a range of batches (damage.go).
//
// The model reads the brokers' offsets and the committed metadata, but asks no broker for a decision.

// Obligations has the obligations of one run.
type Obligations struct {
	*view.State
	histories          map[view.LogKey]*history
	mounted, unmounted map[*view.Broker]*directory

	// Damages are the damaged ranges that are not repaired yet.
	Damages []*Damage
	// SetAside has the records that replicas must keep although an unclean election has lost them.
	SetAside []*SetAside
}

// SetAside is the records of one replica that an unclean election has lost. The replica must still
// have a copy of them when it rejoins the ISR (rule S26).
type SetAside struct {
	Broker    *view.Broker
	Key       view.LogKey
	ElectedAt task.Instant
	Runs      []ledger.Run // nil once a fault may have destroyed them
}

// NewObligations returns a model without obligations.
func NewObligations(s *view.State) *Obligations {
	return &Obligations{
		State: s, histories: make(map[view.LogKey]*history),
		mounted: make(map[*view.Broker]*directory), unmounted: make(map[*view.Broker]*directory),
	}
}

// MustHoldCommitted reports whether the directory that the broker uses must hold the partition's
// committed history. That is so for each member of the ISR and the ELR, unless a fault has taken its
// records and the controller cannot know that yet.
func (m *Obligations) MustHoldCommitted(b *view.Broker, p *metadata.Partition) bool {
	switch {
	case b.LostAckedData, m.HasUnreportedPowerLoss(b), m.HasUndetectedDiskLoss(b), m.IsRegisteredUnmounted(b):
		return false
	case b.HasNewDisk: // it leaves the ELR when it registers
		return p.IsInISR(b.ID)
	}
	return p.IsInISROrELR(b.ID)
}

// HasSetAside reports whether the replica has not rejoined the ISR since an unclean election.
func (m *Obligations) HasSetAside(b *view.Broker, key view.LogKey) bool {
	return slices.ContainsFunc(m.SetAside, func(s *SetAside) bool { return s.Broker == b && s.Key == key })
}

// ReleaseSetAside must be called when a fault may destroy any of the broker's files.
func (m *Obligations) ReleaseSetAside(b *view.Broker) {
	for _, s := range m.SetAside {
		if s.Broker == b {
			s.Runs = nil
		}
	}
}
