package coverage

import "barnabas/core/internal/catalog"

// BuggifyPoint is a place where the simulator can force a rare but legal path.
type BuggifyPoint string

func point(name BuggifyPoint) BuggifyPoint { return catalog.Add(name) }

// The named buggify points. A new one goes last, because seeds choose points by their position.
var (
	PatchEarly = point("patch-early") // write the batches of a repair before enough have been fetched
	SlowLoad   = point("slow-load")   // a coordinator waits before it replays its log, as after a failed read
)

// Chance reports whether to take the rare path, if the env.Probe has a method for that.
func Chance(of any, name BuggifyPoint) bool {
	p, ok := of.(interface{ ChanceNamed(string) bool })
	return ok && p.ChanceNamed(string(name))
}
