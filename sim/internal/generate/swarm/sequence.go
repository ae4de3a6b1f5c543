package swarm

import (
	"time"

	"barnabas/core/env"
)

// sequence yields successive random values from one stream. Each value uses the next key.
type sequence struct {
	random env.Random
	stream env.Stream
	key    uint64
}

// sequence returns the sequence that starts at the beginning of a stream.
func (g *generator) sequence(stream env.Stream) *sequence { return g.sequenceAt(stream, 0) }

// sequenceAt returns the sequence that starts after a key. Sequences of one stream are independent
// if their keys are far apart.
func (g *generator) sequenceAt(stream env.Stream, key uint64) *sequence {
	return &sequence{random: g.randomOf(stream), stream: stream, key: key}
}

func (s *sequence) below(n uint64) uint64 {
	s.key++
	return s.random.Below(n, s.stream, s.key)
}

func (s *sequence) oneIn(n uint64) bool { return s.below(n) == 0 }

// between returns a random duration from lo to hi, roughly uniform on a logarithmic scale.
func (s *sequence) between(lo, hi time.Duration) time.Duration {
	steps := uint64(0)
	for x := lo; x < hi; x *= 2 {
		steps++
	}
	base := lo << s.below(steps+1)
	return min(hi, base+time.Duration(s.below(uint64(base)))).Truncate(time.Microsecond)
}

// upTo returns a uniformly random duration below the bound.
func (s *sequence) upTo(bound time.Duration) time.Duration {
	return time.Duration(s.below(uint64(bound))).Truncate(time.Microsecond)
}

// pick returns one of the values at random.
func pick[T any](s *sequence, values ...T) T { return values[s.below(uint64(len(values)))] }
