package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// maxWriterNameBytes is above the size of any writer object's name.
const maxWriterNameBytes = 64

// ReportTiering returns the records for the tiered storage fields of an accepted heartbeat.
func (c *Controller) ReportTiering(m *protocol.BrokerHeartbeatRequest) (records []protocol.Record) {
	if b := c.image.Brokers.At(m.BrokerId); b != nil && m.StoreClaim > 0 {
		records = c.image.ClaimRecords(b.Incarnation, record.Offset(m.StoreClaim))
	}
	// Of the brokers that begin to use different stores, only the first succeeds (rule R10).
	if m.StoredWriter != "" && len(m.StoredWriter) <= maxWriterNameBytes && m.ReplacedWriter == c.image.LastWriter() {
		records = append(records, metadata.LastWriterRecord(m.StoredWriter))
	}
	releases := metadata.DecodeTopicReleases(m.ReleasedTopics)
	reported := make(map[metadata.TopicRelease]bool)
	c.releases[m.BrokerId] = reported
	for _, r := range releases {
		isNew := !reported[r]
		if reported[r] = true; isNew && c.isReleased(r) {
			records = append(records, c.image.GenerationRecords(r.Topic)...)
		}
	}
	return records
}

// isReleased reports whether tiering is off, and all brokers with a replica of the topic have sent
// its current release (rule R11).
func (c *Controller) isReleased(r metadata.TopicRelease) bool {
	t := c.image.Topic(r.Topic)
	if t == nil || c.isTiered(t.Name) {
		return false
	}
	if current, ok := c.image.ReleaseOf(t); !ok || current != r {
		return false
	}
	for _, p := range t.Partitions.All {
		if slices.ContainsFunc(p.Replicas, func(id int32) bool { return !c.releases[id][r] }) {
			return false
		}
	}
	return true
}

func (c *Controller) isTiered(topic string) bool {
	return c.brokerConfig("").OfTopic(func(name string) (string, bool) { return c.image.Setting(topic, name) }).IsTiered()
}

// disablingRecords returns the record of a config change that turns a topic's tiering off, if any.
func (c *Controller) disablingRecords(topic string, newValues map[string]protocol.NullString) []protocol.Record {
	value, changes := newValues["remote.storage.enable"]
	after := func(string) (string, bool) { return value.Value, value.Valid }
	if !changes || !c.isTiered(topic) || c.brokerConfig("").OfTopic(after).IsTiered() {
		return nil
	}
	return []protocol.Record{c.image.DisablingRecord(c.image.Topics.At(topic).ID)}
}
