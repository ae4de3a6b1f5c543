package swarm

import (
	"slices"

	"barnabas/core/env"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// drawWriteBack makes most runs under durability=replicated resemble a real broker with large
// batches: appends go to the segment files first, and recovery rewrites them in several pieces.
// Chosen independently, the two configs and the knob would meet in one seed of about a hundred.
func (s *swarm) drawWriteBack() {
	d := &drawer{random: s.random, stream: rng.StreamWriteBack}
	if s.profile.fast || s.profile.reference || s.Value("durability") != "replicated" || d.oneIn(3) {
		return
	}
	s.Set("large.append.bytes", "1")
	name := env.LimitFillBytes.String()
	if !slices.ContainsFunc(s.Limits, func(l plan.Limit) bool { return l.Name == name }) {
		s.Limits = append(s.Limits, plan.Limit{Name: name, Value: env.LimitFillBytes.Least() << d.below(3)})
	}
}

// drawChances turns half of the sites on.
func (s *swarm) drawChances() {
	for site := range env.Sites {
		if s.random.OneIn(2, rng.StreamBuggifyPoints, uint64(site)) {
			s.Chances = append(s.Chances, env.Site(site).String())
		}
	}
}

// drawLimits makes some constants of core, and the network's window, so small that a minute reaches them: in half of the worlds, and half of
// them there.
func (s *swarm) drawLimits() {
	d := &drawer{random: s.random, stream: rng.StreamLimits}
	if s.profile.fast || !d.oneIn(2) {
		return
	}
	for _, limit := range env.AllLimits() {
		d := &drawer{random: s.random, stream: rng.StreamLimits, key: uint64(limit+1) << 32}
		if !d.oneIn(2) {
			continue
		}
		value := 1 << d.below(4)
		if isOfBytes := limit.Usual() > 1000; isOfBytes && d.oneIn(2) {
			value = 64 << d.below(8)
		}
		s.Limits = append(s.Limits, plan.Limit{Name: limit.String(), Value: max(value, limit.Least())})
	}
	s.hurryCompaction()
	if d.oneIn(2) {
		s.Network.WindowBytes = 4096 << d.below(4)
	}
}
