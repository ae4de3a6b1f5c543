package core

import (
	"slices"

	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// A directory that is a copy may be a backup. Only the rest of the cluster can show that it is merely
// moved, so it counts as a copy until the active controller has admitted it (rules S64, R13).

// copyFeature marks the registration of a broker whose directory is a copy.
const copyFeature = "directory.copied"

// copiedController is the state of an active controller whose own directory is a copy.
type copiedController struct {
	activeSince  record.Offset // the end of the metadata log when it became active
	isMoved      bool          // an original broker has shown that the metadata is current
	isRecovering bool          // the records of a new history await their commit
}

func (b *Broker) copyFeatures() []protocol.BrokerRegistrationFeature {
	if !b.directory.IsCopy() {
		return nil
	}
	return []protocol.BrokerRegistrationFeature{{Name: copyFeature}}
}

// holdStoreIfCopy runs when this node becomes the active controller. The hold precedes every
// registration in the log, so no broker tiers without it, even one that cannot tell that it is a copy.
func (b *Broker) holdStoreIfCopy() {
	b.copied = copiedController{activeSince: b.image.End}
	if mutant.On(mutant.CopyUsesStore) {
		return
	}
	if b.directory.IsCopy() && b.image.LastWriter() != "" {
		b.quorum.Append(metadata.StoreHoldRecords(), func(error) {})
	}
}

// admitDirectory precedes a registration, and begins a new history for whatever may have returned to
// an earlier state. The whole cluster has if this controller's directory and the broker's are copies.
//
// The decision waits for a broker, because one with newer metadata exits instead of registering (rule
// S29). recover-quorum must then still find this node's log to be the older one.
func (b *Broker) admitDirectory(m *protocol.BrokerRegistrationRequest) {
	image, now := b.controller.Image(), b.env.Clock.Wall()
	old := image.Brokers.At(m.BrokerId)
	isCopy := slices.ContainsFunc(m.Features, func(f protocol.BrokerRegistrationFeature) bool { return f.Name == copyFeature })
	if old == nil || old.Incarnation == m.IncarnationId || b.copied.isRecovering {
		return
	}
	if mutant.On(mutant.CopyContinuesHistory) {
		return
	}
	if mutant.On(mutant.CopyUsesStore) {
		return
	}
	isSameRun := m.PreviousBrokerEpoch == old.Epoch
	switch {
	case isCopy && b.directory.IsCopy() && !b.copied.isMoved:
		b.beginHistoryOfCopy()
	case isCopy && !(isSameRun && m.Shutdown == metadata.ShutdownClean):
		b.appendRecords(b.controller.SkipRestoredEpochs(m.BrokerId, now), func(error) {})
	case !isCopy && isSameRun:
		b.adoptMovedController()
	}
}

// beginHistoryOfCopy leaves the directory a copy until the records are committed, so that a restart
// repeats them.
func (b *Broker) beginHistoryOfCopy() {
	event.BrokerCopyRecovered.Logf(b.env.Log, "%s is a copy, and may be a backup, so the cluster begins a new history: "+
		"retention and compaction wait for barnabas cluster confirm-recovery", b.options.Dir)
	b.copied.isRecovering = true
	b.appendRecords(b.controller.Image().AppendHistory(int64(b.env.Clock.Wall())), func(err error) {
		b.copied.isRecovering = false
		if err == nil {
			b.directory.AdoptLocation()
		}
	})
}

// noteHeartbeat runs for each accepted heartbeat. A broker that has kept running shows that this
// controller continues the cluster's history.
func (b *Broker) noteHeartbeat(brokerEpoch int64) {
	if record.Offset(brokerEpoch) < b.copied.activeSince {
		b.adoptMovedController()
	}
}

// adoptMovedController leaves a broker's directory a copy until its own registration, because its
// partitions may still be older than the metadata.
func (b *Broker) adoptMovedController() {
	b.copied.isMoved = true
	if !b.options.Settings.IsBroker() {
		b.directory.AdoptLocation()
	}
}
