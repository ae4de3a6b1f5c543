package sim

import (
	"slices"

	"barnabas/core/env"
	"barnabas/sim/plan"
)

const streamWriteBack = env.StreamSimulator + 542

// drawWriteBack makes most runs under durability=replicated resemble a real broker with large
// batches: appends go to the segment files first, and recovery rewrites them in several pieces.
// Chosen independently, the two configs and the knob would meet in one seed of about a hundred.
func (s *swarm) drawWriteBack() {
	d := &drawer{random: s.random, stream: streamWriteBack}
	if s.profile.fast || s.profile.reference || s.Value("durability") != "replicated" || d.oneIn(3) {
		return
	}
	s.Set("large.append.bytes", "1")
	name := env.LimitFillBytes.String()
	if !slices.ContainsFunc(s.Limits, func(l plan.Limit) bool { return l.Name == name }) {
		s.Limits = append(s.Limits, plan.Limit{Name: name, Value: env.LimitFillBytes.Least() << d.below(3)})
	}
}
