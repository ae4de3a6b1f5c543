package controller

import (
	"slices"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// A cordoned broker keeps its replicas and leaderships, but gets no new replicas (KIP-1066).

// The record versions that have cordoned log directories. They are written only for brokers that are
// or were cordoned.
const (
	cordonedRegistrationVersion = 4
	cordonedChangeVersion       = 3
)

// cordonRecords returns the record of a change in the static cordoned.log.dirs, which each heartbeat
// reports.
func (c *Controller) cordonRecords(b *metadata.Broker, dirs []protocol.UUID) []protocol.Record {
	if slices.Equal(b.Cordoned, dirs) || c.image.Features.At(metadata.FeatureMetadata) < metadata.MetadataVersionCordon {
		return nil
	}
	change := &protocol.BrokerRegistrationChangeRecord{}
	change.Default()
	change.BrokerId, change.BrokerEpoch = b.ID, b.Epoch
	change.CordonedLogDirs = append([]protocol.UUID{}, dirs...) // null would mean unchanged
	return []protocol.Record{versioned(cordonedChangeVersion, change)}
}

// registrationRecord keeps a restarted broker cordoned until its first heartbeat.
func (c *Controller) registrationRecord(m *protocol.RegisterBrokerRecord) protocol.Record {
	if old, ok := c.image.Brokers.Get(m.BrokerId); ok && len(old.Cordoned) > 0 {
		m.CordonedLogDirs = m.LogDirs
		return versioned(cordonedRegistrationVersion, m)
	}
	return versioned(registrationRecordVersion, m)
}

// checkNotCordoned rejects new replicas on cordoned brokers.
func (c *Controller) checkNotCordoned(partition int, added []int32) *apiError {
	if at := slices.IndexFunc(added, c.image.IsCordoned); at >= 0 {
		return apiErrorf(protocol.ErrInvalidReplicaAssignment, "partition %d: broker %d is cordoned (%s) and gets no new replicas",
			partition, added[at], config.CordonedLogDirs)
	}
	return nil
}

// checkPlacementConfig rejects a dynamic broker config that would not have its effect on placement.
func checkPlacementConfig(res configResource, name string) *apiError {
	if instead := config.UnsupportedPlacement(name); instead != "" {
		return apiErrorf(protocol.ErrInvalidRequest, "%s: %s is not supported: %s", res, name, instead)
	}
	if name == config.CordonedLogDirs && res.name == "" {
		return apiErrorf(protocol.ErrInvalidRequest, "%s: %s can be set only for a single broker", res, name)
	}
	return nil
}
