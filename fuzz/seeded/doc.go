// Package seeded fixes rapid's seed, so that property tests are repeatable. Tests import it for
// this side effect. `just properties` uses new seeds, and so finds cases that the fixed seed does
// not.
package seeded

import (
	"flag"

	_ "pgregory.net/rapid" // defines the flag
)

var _ = flag.Set("rapid.seed", "1")
