package core

import (
	"barnabas/core/metadata"
	"barnabas/core/mutant"
)

// holdStoreIfCopy runs when this node becomes the active controller. If its directory is a copy that
// has not followed another controller, the whole cluster may be a copy. The original may only be
// stopped, so the cluster must not change their object store (rule R13).
//
// The hold precedes every registration in the log, so no broker tiers without it. The directory
// counts as a copy until the hold is committed.
func (b *Broker) holdStoreIfCopy() {
	if mutant.On(mutant.CopyUsesStore) {
		return
	}
	if !b.directory.IsCopy() || b.image.LastWriter() == "" {
		b.directory.AdoptLocation()
		return
	}
	b.quorum.Append(metadata.StoreHoldRecords(), func(err error) {
		if err == nil {
			b.directory.AdoptLocation()
		}
	})
}
