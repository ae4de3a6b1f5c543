package metadata

// Feature is something that all nodes of a cluster do or none does (KIP-584). Its level stands in the metadata, and an operator raises it
// when all nodes know it. Until then a cluster can be served by the version that made it.
type Feature struct {
	Name               string
	Min, Max           int16 // the levels that are known here; 0: the cluster does without
	MinMetadataVersion int16 // the metadata.version without which its highest level is refused
}

// The features.
const (
	FeatureMetadata = "metadata.version"
	FeatureKRaft    = "kraft.version" // its level stands in control records of the metadata log
	FeatureGroup    = "group.version"
	// From 2 on each end of a transaction gives its producer a new epoch, and brokers put partitions into transactions (KIP-890).
	FeatureTransaction = "transaction.version"
	FeatureELR         = "eligible.leader.replicas.version"
	FeatureShare       = "share.version"   // share groups (KIP-932)
	FeatureStreams     = "streams.version" // groups of Kafka Streams' own protocol (KIP-1071)
)

// MetadataVersionMax is the newest metadata.version whose records are known here: that of Kafka 4.3.
const MetadataVersionMax = 30

// Features returns those that are known here, by name.
func Features() []Feature {
	return []Feature{
		{Name: FeatureELR, Max: 1, MinMetadataVersion: 23},
		{Name: FeatureGroup, Max: 1},
		{Name: FeatureKRaft, Max: 1}, // as far as core/quorum can raise it
		{Name: FeatureMetadata, Min: 7, Max: MetadataVersionMax},
		{Name: FeatureShare, Max: 1},
		{Name: FeatureStreams, Max: 1},
		{Name: FeatureTransaction, Max: 2},
	}
}

// FindFeature returns the feature of that name, if it is known here.
func FindFeature(name string) (Feature, bool) {
	for _, f := range Features() {
		if f.Name == name {
			return f, true
		}
	}
	return Feature{}, false
}

// ChangesRecords says whether records are written in a metadata.version that the one before does not know.
func ChangesRecords(version int16) bool {
	switch version {
	case 7, 8, 11, 13, 14, 15, 17, 23, 30:
		return true
	}
	return false
}

// HasConsumerProtocol says whether the cluster serves the consumer protocol of KIP-848. Clusters whose metadata don't name the feature have
// always done so; it ends when an operator takes group.version back to 0.
func (i *Image) HasConsumerProtocol() bool {
	level, named := i.Features.Get(FeatureGroup)
	return !named || level > 0
}

// HasShareGroups says whether the cluster serves share groups.
func (i *Image) HasShareGroups() bool { return i.Features.At(FeatureShare) > 0 }

// HasStreamsGroups says whether the cluster serves groups of Kafka Streams' own protocol.
func (i *Image) HasStreamsGroups() bool { return i.Features.At(FeatureStreams) > 0 }
