package core

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// supportedFeatures returns the feature ranges that this broker registers with.
func supportedFeatures() (all []protocol.BrokerRegistrationFeature) {
	for _, f := range metadata.Features() {
		all = append(all, protocol.BrokerRegistrationFeature{Name: f.Name, MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
	}
	return all
}

// kraftVersion returns the level of kraft.version, or 0 before the quorum is open.
func (b *Broker) kraftVersion() int16 {
	if b.quorum == nil {
		return 0
	}
	return b.quorum.KRaftVersion()
}
