package metadata

import "fmt"

// Feature is a versioned, cluster-wide capability (KIP-584). Its level is stored in the metadata,
// and an operator raises it once all nodes support it. Until then the release that created the
// cluster can still serve it.
type Feature struct {
	Name               string
	Min, Max           int16 // the supported levels; 0 means disabled
	MinMetadataVersion int16 // the metadata.version that its highest level requires
}

// The feature names.
const (
	FeatureMetadata = "metadata.version"
	FeatureKRaft    = "kraft.version" // this feature's level is stored in control records of the metadata log
	FeatureGroup    = "group.version"
	// From level 2 on, every transaction bumps the producer epoch, and brokers add partitions to
	// transactions implicitly (KIP-890).
	FeatureTransaction = "transaction.version"
	FeatureELR         = "eligible.leader.replicas.version"
	FeatureShare       = "share.version"   // share groups (KIP-932); level 2 adds dead-letter topics (KIP-1191)
	FeatureStreams     = "streams.version" // streams groups (KIP-1071)
)

// Features returns the supported features, sorted by name. Their levels are those of Kafka 4.4.
func Features() []Feature {
	return []Feature{
		{Name: FeatureELR, Max: 1, MinMetadataVersion: 23},
		{Name: FeatureGroup, Max: 1},
		{Name: FeatureKRaft, Max: 1}, // the highest level that core/quorum supports
		{Name: FeatureMetadata, Min: 7, Max: 33},
		{Name: FeatureShare, Max: 2},
		{Name: FeatureStreams, Max: 1},
		{Name: FeatureTransaction, Max: 2},
	}
}

// FindFeature returns the supported feature with this name.
func FindFeature(name string) (Feature, bool) {
	for _, f := range Features() {
		if f.Name == name {
			return f, true
		}
	}
	return Feature{}, false
}

// CheckFeatureLevel returns an error if this release cannot serve a cluster with the feature at
// this level. Level 0 means that the feature is disabled.
func CheckFeatureLevel(name string, level int16) error {
	switch f, isKnown := FindFeature(name); {
	case level == 0:
	case !isKnown:
		return fmt.Errorf("the cluster has the feature %q at level %d, which this release does not know", name, level)
	case level < f.Min || level > f.Max:
		return fmt.Errorf("the cluster's %s is %d, but this release supports levels %d to %d", name, level, f.Min, f.Max)
	}
	return nil
}

// ChangesRecords reports whether a metadata.version introduces records that the previous one cannot
// read.
func ChangesRecords(version int16) bool {
	switch version {
	case 7, 8, 11, 13, 14, 15, 17, 23, 30, 32, 33:
		return true
	}
	return false
}

// HasConsumerProtocol reports whether the consumer protocol (KIP-848) is enabled. It is enabled in
// clusters whose metadata lacks the feature, as it always has been, until an operator sets
// group.version to 0.
func (i *Image) HasConsumerProtocol() bool {
	level, named := i.Features.Get(FeatureGroup)
	return !named || level > 0
}

// HasShareGroups reports whether share groups are enabled.
func (i *Image) HasShareGroups() bool { return i.Features.At(FeatureShare) > 0 }

// HasDeadLetterTopics reports whether share groups may name their dead-letter topics.
func (i *Image) HasDeadLetterTopics() bool { return i.Features.At(FeatureShare) > 1 }

// HasStreamsGroups reports whether streams groups are enabled.
func (i *Image) HasStreamsGroups() bool { return i.Features.At(FeatureStreams) > 0 }
