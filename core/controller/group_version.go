package controller

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// disableOmittedGroupVersion returns the record that sets group.version=0 if the bootstrap records
// omit the feature, as kafka-storage format does for level 0. Without the record the cluster would
// pass for one that an older release created, where the consumer protocol is enabled.
func disableOmittedGroupVersion(bootstrap []protocol.Record) []protocol.Record {
	for _, r := range bootstrap {
		if m, ok := r.Message.(*protocol.FeatureLevelRecord); ok && m.Name == metadata.FeatureGroup {
			return nil
		}
	}
	return []protocol.Record{versioned(0, &protocol.FeatureLevelRecord{Name: metadata.FeatureGroup})}
}
