package metadata

import (
	"strconv"
	"strings"

	"barnabas/core/assert"
	"barnabas/core/protocol"
)

// Records returns the records that rebuild this image from an empty one, in Kafka's order. They
// preserve every field, so a snapshot is equivalent to the log. Requires: no metadata transaction
// is open.
func (i *Image) Records() (records []protocol.Record) {
	assert.That(i.openTxn == nil, "a snapshot must not be taken inside a metadata transaction")
	add := func(version int16, m protocol.Message) {
		records = append(records, protocol.Record{Message: m, Version: version})
	}
	if level, ok := i.Features.Get(FeatureMetadata); ok { // Kafka reads it first
		add(0, &protocol.FeatureLevelRecord{Name: FeatureMetadata, FeatureLevel: level})
	}
	for name, level := range i.Features.All {
		if name != FeatureMetadata {
			add(0, &protocol.FeatureLevelRecord{Name: name, FeatureLevel: level})
		}
	}
	for _, b := range i.Brokers.All {
		add(b.record())
	}
	for _, m := range i.Auxiliary.Controllers.All {
		add(0, m)
	}
	for _, t := range i.Topics.All {
		add(0, &protocol.TopicRecord{Name: t.Name, TopicId: t.ID})
		for _, p := range t.Partitions.All {
			add(p.record())
		}
	}
	for resource, c := range i.Configs.All {
		kind, name := resource.parts()
		for key, value := range c.Values.All {
			add(0, &protocol.ConfigRecord{ResourceType: kind, ResourceName: name, Name: key, Value: protocol.String(value)})
		}
	}
	if i.NextProducerID != 0 {
		add(0, &protocol.ProducerIdsRecord{BrokerId: -1, BrokerEpoch: -1, NextProducerId: i.NextProducerID})
	}
	i.Auxiliary.records(add)
	return records
}

// parts is the inverse of ResourceOf.
func (r Resource) parts() (kind int8, name string) {
	number, name, _ := strings.Cut(string(r), ":")
	n, err := strconv.ParseInt(number, 10, 8)
	assert.That(err == nil, "a resource must start with its type")
	return int8(n), name
}

// record returns the broker's current registration, in the lowest record version that can represent
// it, because an old metadata.version does not allow later ones.
func (b *Broker) record() (version int16, m *protocol.RegisterBrokerRecord) {
	switch {
	case b.Cordoned != nil:
		version = 4
	case len(b.LogDirs) > 0:
		version = 3
	case b.Migrating:
		version = 2
	case b.Stopping:
		version = 1
	}
	return version, &protocol.RegisterBrokerRecord{
		BrokerId: b.ID, IsMigratingZkBroker: b.Migrating, IncarnationId: b.Incarnation, BrokerEpoch: b.Epoch, EndPoints: b.EndPoints,
		Features: b.Features, Rack: b.Rack, Fenced: b.Fenced, InControlledShutdown: b.Stopping, LogDirs: b.LogDirs,
		CordonedLogDirs: b.Cordoned,
	}
}

// record returns the partition's current state, in the lowest record version that can represent it.
func (p *Partition) record() (version int16, m *protocol.PartitionRecord) {
	m = &protocol.PartitionRecord{
		PartitionId: p.ID, TopicId: p.TopicID, Replicas: p.Replicas, Isr: p.ISR, RemovingReplicas: p.Removing, AddingReplicas: p.Adding,
		Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch, Directories: p.Directories,
	}
	if p.Recovering {
		m.LeaderRecoveryState = 1
	}
	if len(p.Directories) > 0 {
		version = 1
	}
	if len(p.ELR) > 0 {
		version, m.EligibleLeaderReplicas = 2, p.ELR
	}
	if len(p.LastKnownELR) > 0 {
		version, m.LastKnownElr = 2, p.LastKnownELR
	}
	return version, m
}

func (k *Auxiliary) records(add func(int16, protocol.Message)) {
	for _, m := range k.Quotas.All {
		add(0, m)
	}
	for _, m := range k.ACLs.All {
		add(0, m)
	}
	for _, m := range k.Credentials.All {
		add(0, m)
	}
	for _, m := range k.Tokens.All {
		add(0, m)
	}
	if k.Migration != nil {
		add(0, k.Migration)
	}
}

// Copy returns an independent copy of the image.
func (i *Image) Copy() *Image {
	open := i.openTxn
	i.openTxn = nil
	c := &Image{}
	for _, r := range i.Records() {
		err := c.Apply(r, i.End)
		assert.That(err == nil, "the records of an image must be consistent")
	}
	if i.openTxn = open; open != nil {
		c.openTxn = &transaction{records: append([]pendingRecord(nil), open.records...)}
	}
	c.End, c.changed, c.brokersChanged = i.End, nil, false
	return c
}
