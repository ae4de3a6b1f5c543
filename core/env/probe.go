package env

import "barnabas/core/simhook"

// Probe is core's instrumentation for the simulator: buggify points and coverage probes.
type Probe interface {
	// Chance reports whether to take the rare path at a buggify point.
	Chance(point simhook.BuggifyPoint) bool
	// Hit records that a coverage probe was hit. A campaign lists the probes that it never hit.
	Hit(probe simhook.Probe)
}

// NoProbe is the Probe used in production.
type NoProbe struct{}

// Chance always returns false.
func (NoProbe) Chance(simhook.BuggifyPoint) bool { return false }

// Hit does nothing.
func (NoProbe) Hit(simhook.Probe) {}
