package api

import (
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
)

// metadataCache holds the partitions of the topics that were described since the metadata image last
// changed. Responses share them, and never modify them.
type metadataCache struct {
	imageEnd   record.Offset
	partitions map[*metadata.Topic][]protocol.MetadataResponsePartition
}

// describeTopic returns the topic's metadata as seen from the listener.
func (h *Handlers) describeTopic(image *metadata.Image, near listenerView, t *metadata.Topic) protocol.MetadataResponseTopic {
	row := protocol.NewMetadataResponseTopic()
	row.Name, row.TopicId, row.IsInternal = protocol.String(t.Name), t.ID, protocol.IsInternal(t.Name)
	if len(near.unreachable) > 0 || h.options.Faults != nil { // a fault may modify the response
		row.Partitions = near.describePartitions(image, t)
		return row
	}
	c := &h.metadataCache
	isStale := c.imageEnd != image.End
	if mutant.On(mutant.MetadataCacheStale) {
		isStale = c.imageEnd < image.TopicsEnd
	}
	if isStale || c.partitions == nil {
		*c = metadataCache{image.End, make(map[*metadata.Topic][]protocol.MetadataResponsePartition)}
	}
	if c.partitions[t] == nil {
		c.partitions[t] = near.describePartitions(image, t)
	} else {
		h.env.Probe.Hit(simhook.ProbeMetadataCached)
	}
	row.Partitions = c.partitions[t]
	return row
}
