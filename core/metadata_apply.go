package core

import (
	"fmt"
	"slices"
	"strconv"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
)

// metadataListener is the quorum's state machine. It passes appended batches to the controller, and
// committed ones to the image.
type metadataListener struct{ b *Broker }

func (m metadataListener) Restored(s quorum.Snapshot) error { return m.b.restoreSnapshot(s) }
func (m metadataListener) Appended(batch []byte) error      { return m.b.replayAppended(batch) }
func (m metadataListener) Resigned()                        { m.b.sessions.deactivate() }

func (m metadataListener) Committed(batch []byte) error {
	if onCommitted := m.b.options.OnCommitted; onCommitted != nil {
		onCommitted(batch)
	}
	return m.b.applyCommitted(batch)
}

// Records returns the image as records for a snapshot, or false during a metadata transaction.
func (m metadataListener) Records() ([]protocol.Record, bool) {
	if m.b.image.InTransaction() {
		return nil, false
	}
	return m.b.image.Records(), true
}

// BecameLeader activates the local controller, starting from the committed metadata.
func (m metadataListener) BecameLeader() {
	m.b.controller.ResetTo(&m.b.image)
	formatted := m.b.image.BootstrapRecords()
	if len(formatted) == 0 {
		formatted = m.b.bootstrapRecords
	}
	m.b.quorum.Append(m.b.controller.Bootstrap(formatted...), func(error) {})
	m.b.holdStoreIfCopy()
	m.b.sessions.activate()
	m.b.scheduleTokenExpiry()
}

// applyCommitted applies a committed batch of the metadata log to the image and, once this broker
// is registered, to its replicas.
func (b *Broker) applyCommitted(batch []byte) error {
	if err := b.image.ApplyBatch(batch); err != nil {
		return err
	}
	b.stopIfACLsAreUnenforced()
	b.updateClusterSize()
	b.closeRevokedConnections()
	b.applyConnectionQuotas()
	b.updateReplicationDefaults()
	b.sessions.probeBrokers()
	if b.isRegistered && !b.isReplaced() {
		b.applyImage()
		b.heartbeatOnPeerShutdown()
		b.heartbeatOnAccessChange()
	}
	for _, t := range b.image.RemovedTopics() {
		b.replicas.DeleteTopic(t)
	}
	b.applyControllerConfig()
	b.notifyImageWaiters()
	b.sessions.notifyWaiters()
	return nil
}

// restoreSnapshot replaces the image with a snapshot. A running broker can receive one after
// falling far behind.
func (b *Broker) restoreSnapshot(s quorum.Snapshot) error {
	if err := b.image.Restore(s.Batches, s.End); err != nil {
		return err
	}
	b.stopIfACLsAreUnenforced()
	b.updateClusterSize()
	b.closeRevokedConnections()
	b.applyConnectionQuotas()
	b.updateReplicationDefaults()
	b.sessions.probeBrokers()
	if b.isRegistered && !b.isReplaced() {
		b.replicas.DropStrays(&b.image)
		b.applyImage()
	}
	b.applyControllerConfig()
	b.notifyImageWaiters()
	return nil
}

// isReplaced reports whether this process's registration was removed or superseded, for example
// after a long stall, and if so fails the process. The image's assignments are then meant for the
// other process.
func (b *Broker) isReplaced() bool {
	me, ok := b.image.Brokers.Get(b.self)
	if ok && me.Incarnation == b.incarnation {
		return false
	}
	b.isRegistered = false
	if !ok {
		b.env.Fail(b.unregisteredError())
		return true
	}
	b.env.Fail(fmt.Errorf("another broker has registered with node.id=%d", b.self))
	return true
}

// applyImage updates the replicas to match the image. A change of broker configs affects all
// topics.
func (b *Broker) applyImage() {
	changes, isConfigChanged := b.image.TakeChanges(), b.image.TakeBrokersChanged()
	if isConfigChanged {
		b.applyDynamicConfig()
		b.directory.ConfigureCompaction(compactionOptions(b.config))
	}
	b.replicas.ApplyChanges(&b.image, changes)
	var configured []protocol.UUID // the topics whose effective config may have changed
	if isConfigChanged {
		for _, t := range b.image.Topics.All {
			configured = append(configured, t.ID)
		}
		b.replicas.Apply(&b.image, configured)
	}
	for _, c := range changes {
		if c.Partitions == nil && !isConfigChanged {
			configured = append(configured, c.Topic)
		}
	}
	for _, id := range configured {
		b.checkTopicConfigs(b.image.Topic(id))
	}
	if b.replicas.HasSummariesDue() {
		b.heartbeatNow.Raise()
	}
	isDeleted := func(c metadata.Change) bool { return b.image.Topic(c.Topic) == nil }
	if b.handlers != nil && slices.ContainsFunc(changes, isDeleted) {
		b.handlers.TopicsDeleted()
	}
}

// applyDynamicConfig recomputes the effective config from the dynamic configs in the image.
func (b *Broker) applyDynamicConfig() {
	b.config = b.effectiveSettings()
	if b.options.OnSettings != nil {
		b.options.OnSettings(b.config)
	}
}

// effectiveSettings returns the static configs with the dynamic ones of the image applied.
func (b *Broker) effectiveSettings() *config.Settings {
	self := strconv.Itoa(int(b.self))
	return b.options.Settings.With(
		func(name string) (string, bool) { return b.image.BrokerSetting(self, name) },
		func(name string) (string, bool) { return b.image.BrokerSetting("", name) },
	)
}

// updateClusterSize counts the topics and partitions if they have changed.
func (b *Broker) updateClusterSize() {
	if b.sizedAt == b.image.TopicsEnd {
		return
	}
	partitions := 0
	for _, t := range b.image.Topics.All {
		partitions += t.Partitions.Len()
	}
	b.clusterSize.Set(b.image.Topics.Len(), partitions)
	b.sizedAt = b.image.TopicsEnd
}

// applyConnectionQuotas passes changed IP quotas to the network.
func (b *Broker) applyConnectionQuotas() {
	rates, isChanged := b.image.Auxiliary.TakeConnectionQuotas()
	if isChanged && b.options.OnConnectionQuotas != nil {
		b.options.OnConnectionQuotas(rates)
	}
}

// applyControllerConfig applies dynamic configs on a dedicated controller, which never runs
// applyImage.
func (b *Broker) applyControllerConfig() {
	if b.options.Settings.IsBroker() {
		return
	}
	b.image.TakeChanges() // no replica needs them, and they would accumulate
	if b.image.TakeBrokersChanged() {
		b.applyDynamicConfig()
	}
}

// topicConfig returns the effective config of a topic.
func (b *Broker) topicConfig(topic string) config.TopicSettings {
	return b.config.OfTopic(func(name string) (string, bool) { return b.image.Setting(topic, name) })
}
