package plan

import (
	"slices"

	"barnabas/core/simhook"
	"barnabas/sim/simstore"
)

// The variants of Tier.
const (
	TierEnable  = "enable"  // with the broker's defaults for local retention
	TierEvict   = "evict"   // likewise, but no uploaded segment is kept
	TierPause   = "pause"   // nothing is uploaded, and remote records stay readable
	TierDisable = "disable" // remote records are deleted
)

// TierChanges returns all variants of Tier.
func TierChanges() []string { return []string{TierEnable, TierEvict, TierPause, TierDisable} }

// TierCrashPoints returns the names of the tiered storage probes at which CrashWithin can fire.
func TierCrashPoints() []string {
	return probeNames(simhook.ProbeObjectUploaded, simhook.ProbeSegmentEvicted, simhook.ProbeRemoteRead, simhook.ProbeFollowerBootstrapped,
		simhook.ProbeStartMarkerWritten, simhook.ProbeObjectDeleted)
}

// storeFault is a variant of Store.
type storeFault struct {
	name   string
	effect simstore.Effect
}

var storeFaults = []storeFault{
	{"slow", simstore.Slow},
	{"down", simstore.Down},
	{"deny", simstore.Deny},
	{"fail-after", simstore.FailAfter},
	{"late", simstore.Late},
	{"short-read", simstore.ShortRead},
	{"flip-bit", simstore.FlipBit},
	{"wrong-range", simstore.WrongRange},
	{"wrong-object", simstore.WrongObject},
	{"stale", simstore.Stale},
	{"incomplete", simstore.Incomplete},
	{"short-page", simstore.ShortPage},
	{"deny-delete", simstore.DenyDelete},
	{"full", simstore.Full},
}

// StoreFaults returns all variants of Store. Package simstore describes their effects.
func StoreFaults() (names []string) {
	for _, f := range storeFaults {
		names = append(names, f.name)
	}
	return names
}

// StoreEffect returns the effect of a Store fault.
func (f *Fault) StoreEffect() simstore.Effect {
	return storeFaults[slices.Index(StoreFaults(), f.Subkind)].effect
}
