// This file replaces core/mutant/on.go through overlay.json, so that several mutants can be enabled.

package mutant

const Available = true

var (
	enabled, reached [1 << 16]bool
	anyEnabled       bool
)

func On(id ID) bool {
	reached[id] = true
	return enabled[id]
}

func AnyOn() bool { return anyEnabled }

// Reached reports whether the mutant's site has run since the last Switch.
func Reached(id ID) bool { return reached[id] }

func Switch(ids ...ID) {
	clear(enabled[:])
	clear(reached[:])
	anyEnabled = len(ids) > 0
	for _, id := range ids {
		enabled[id] = true
	}
}
