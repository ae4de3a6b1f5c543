package swarm

import (
	"time"

	"barnabas/core/env"
)

// drawer draws by name-less keys in one stream after another; each call has its own key.
type drawer struct {
	random env.Random
	stream env.Stream
	key    uint64
}

func (d *drawer) below(n uint64) uint64 {
	d.key++
	return d.random.Below(n, d.stream, d.key)
}

func (d *drawer) oneIn(n uint64) bool { return d.below(n) == 0 }

// between draws a duration, evenly on a logarithmic scale of factors of two.
func (d *drawer) between(least, most time.Duration) time.Duration {
	steps := uint64(0)
	for x := least; x < most; x *= 2 {
		steps++
	}
	base := least << d.below(steps+1)
	return min(most, base+time.Duration(d.below(uint64(base)))).Truncate(time.Microsecond)
}

// upTo draws a duration below the bound.
func (d *drawer) upTo(bound time.Duration) time.Duration {
	return time.Duration(d.below(uint64(bound))).Truncate(time.Microsecond)
}
