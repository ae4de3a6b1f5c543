package nemesis

import (
	"slices"

	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/kernel"
)

// RareProbe is the value of Header.When for a fault that waits for any coverage probe or log event that
// has been rare in this run. Those mark the steps of procedures, such as a repair or a snapshot
// transfer, so a new procedure is interrupted without being listed anywhere.
const RareProbe = "rare-probe"

const (
	// maxRareSteps is in how many steps of all brokers a rare probe may have been hit.
	maxRareSteps = 8
	// Each fault accepts one in this many probes. Otherwise the first step of a procedure would attract
	// all faults.
	rareProbeOneIn = 3
)

// countProbes must be called at the end of each of the broker's steps.
func (n *Nemesis) countProbes(b *machine.Broker) {
	if n.probeSteps == nil {
		return
	}
	reached := n.states[b].reached
	for i, name := range reached {
		if slices.Index(reached, name) == i {
			n.probeSteps[name]++
		}
	}
}

// rareProbeFor returns a rare probe of the broker's current step that the fault accepts, or "".
func (n *Nemesis) rareProbeFor(h *Header, b *machine.Broker) string {
	for _, name := range n.states[b].reached {
		isRare := n.probeSteps[name] < maxRareSteps
		if isRare && n.Kernel.Random.OneIn(rareProbeOneIn, rng.StreamFaultDetails, h.ID, kernel.HashBytes([]byte(name))) {
			return name
		}
	}
	return ""
}
