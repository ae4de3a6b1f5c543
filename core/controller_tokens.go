package core

import "barnabas/core/api"

// scheduleTokenExpiry periodically removes expired delegation tokens while this node is the active
// controller. Without a key it does nothing, so that tokens from Kafka are preserved.
func (b *Broker) scheduleTokenExpiry() {
	s := b.options.Settings
	if s.DelegationTokenKey() == "" {
		return
	}
	interval := min(s.Duration("delegation.token.expiry.check.interval.ms"), maxTokenPeriod)
	b.tokenExpiry.Stop() // of an earlier term
	b.env.Loop.Arm(&b.tokenExpiry, b.env.Loop.Now().Add(interval), func() {
		if !b.quorum.IsLeader() || b.isStopped() {
			return
		}
		records := b.controller.RemoveExpiredTokens(b.env.Clock.Wall())
		api.LogCredentialChanges(b.env.Log, records)
		b.appendRecords(records, func(error) {})
		b.scheduleTokenExpiry()
	})
}
