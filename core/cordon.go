package core

import (
	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// cordonedLogDirs returns the CordonedLogDirs of a heartbeat. They reflect only the static config,
// because the controller has the dynamic one.
func (b *Broker) cordonedLogDirs() []protocol.UUID {
	if len(b.options.Settings.List(config.CordonedLogDirs)) == 0 {
		return nil
	}
	return []protocol.UUID{b.directory.Identity.Directory}
}

// warnCordonIgnored logs if the metadata cannot record the static config.
func (b *Broker) warnCordonIgnored() {
	if b.cordonedLogDirs() != nil && b.image.Features.At(metadata.FeatureMetadata) < metadata.MetadataVersionCordon {
		event.ProcessConfigWarning.Logf(b.env.Log, "warning: %s", config.CordonedLogDirs+
			" has no effect as a static config below metadata.version 30: set it with barnabas config alter")
	}
}
