package swarm

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/env"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// drawCompaction has the one broker compact so slowly that it is nearly always at it, and crash again and again. Records that delete a key go
// soon.
func (s *swarm) drawCompaction() {
	if !s.profile.compacts {
		return
	}
	d := &drawer{random: s.random, stream: rng.StreamCompaction}
	for _, setting := range []plan.Setting{
		{Name: "durability", Value: "fsync"},
		{Name: "log.cleaner.backoff.ms", Value: "50"},
		{Name: "log.cleaner.min.cleanable.ratio", Value: "0"},
		{Name: "log.cleaner.io.max.bytes.per.second", Value: strconv.Itoa(20_000 << d.below(4))},
		{Name: "log.cleaner.delete.retention.ms", Value: strconv.Itoa([]int{0, 100, 1000}[d.below(3)])},
		{Name: "producer.id.expiration.ms", Value: "86400000"},
	} {
		s.Set(setting.Name, setting.Value)
	}
	s.hurryCompaction()
	every := d.between(250*time.Millisecond, 2*time.Second)
	for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
		s.add(plan.Fault{At: at, Kind: []plan.Kind{plan.Crash, plan.Power}[d.below(2)], Broker: 1, Down: d.upTo(every / 2)})
	}
	s.number()
}

// hurryCompaction has compaction not wait where its table of keys is small: it needs many passes there.
func (s *swarm) hurryCompaction() {
	if slices.ContainsFunc(s.Limits, func(l plan.Limit) bool { return l.Name == env.LimitKeyTable.String() }) {
		s.Set("log.cleaner.io.max.bytes.per.second", "20000000")
	}
}
