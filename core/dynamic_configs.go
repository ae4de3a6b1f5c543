package core

import (
	"strconv"

	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/core/metadata"
)

// warnIgnoredRestrictions logs the dynamic configs of this node that restrict access in Kafka and
// are not applied here. They do not prevent the start, because only a running cluster can delete
// them.
func (b *Broker) warnIgnoredRestrictions() {
	for _, broker := range []string{strconv.Itoa(int(b.self)), ""} {
		stored, ok := b.image.Configs.Get(metadata.ResourceOf(metadata.ResourceBroker, broker))
		if !ok {
			continue
		}
		for name, value := range stored.Values.All {
			if config.IsIgnoredRestriction(name, value) {
				event.BrokerRestrictionIgnored.Logf(b.env.Log,
					"the dynamic config %q is not enforced: move it to the static configs, "+
						"and remove it with barnabas config alter --unset", name)
			}
		}
	}
}
