package core

import "fmt"

// followVoters keeps the default of default.replication.factor in step with the number of voters.
func (b *Broker) followVoters() {
	if b.controller == nil { // the quorum is still opening, and join applies the first value
		return
	}
	settings := b.options.Settings.AmongVoters(b.quorum.Voters())
	if settings == b.options.Settings {
		return
	}
	b.options.Settings, b.settings = settings, b.settings.AmongVoters(b.quorum.Voters())
	b.controller.SetReplicationFactor(int16(settings.Int("default.replication.factor")))
}

// unregisteredError is why a running broker stops after an UnregisterBroker request has named it.
func (b *Broker) unregisteredError() error {
	return fmt.Errorf("broker %d was unregistered from the cluster; it registers again if it is restarted", b.self)
}
