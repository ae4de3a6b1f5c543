package swarm

import (
	"slices"

	"barnabas/core/env"
	"barnabas/sim/internal/generate/rng"
)

// streamsPerRedrawn is the number of streams of which a redraw replaces one, on average.
const streamsPerRedrawn = 10

// randomOf returns the source of a stream's values: the last redraw that replaces the stream, or else
// the seed. Streams are independent, so any mix of sources gives a plan that a seed could have given,
// and the checkers' assumptions hold for it.
func (g *generator) randomOf(stream env.Stream) env.Random {
	for _, redraw := range slices.Backward(g.redraws) {
		if random := rng.ForSeed(redraw); random.OneIn(streamsPerRedrawn, rng.StreamRedraws, uint64(stream)) {
			return random
		}
	}
	return g.random
}
