package core

import (
	"fmt"
	"slices"
	"strconv"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
)

// machine is the broker as the metadata log sees it: the controller learns what is appended, the image what is committed.
type machine struct{ b *Broker }

func (m machine) Restored(s quorum.Snapshot) error { return m.b.restore(s) }
func (m machine) Appended(batch []byte) error      { return m.b.controller.Replay(batch) }
func (m machine) Resigned()                        { m.b.sessions.end() }

func (m machine) Committed(batch []byte) error {
	if told := m.b.options.OnCommitted; told != nil {
		told(batch)
	}
	return m.b.learn(batch)
}

// Records returns the image as records.
func (m machine) Records() ([]protocol.Record, bool) {
	if m.b.image.InTransaction() {
		return nil, false
	}
	return m.b.image.Records(), true
}

// Leads has the controller here decide from now on, on what is committed.
func (m machine) Leads() {
	m.b.controller.ResetTo(&m.b.image)
	m.b.quorum.Append(m.b.controller.Bootstrap(m.b.given...), func(error) {})
	m.b.sessions.begin()
}

// learn applies a committed batch of the metadata log to the image and, once this broker is registered, to its replicas.
func (b *Broker) learn(batch []byte) error {
	if err := b.image.ApplyBatch(batch); err != nil {
		return err
	}
	b.usersChanged()
	b.followVoters()
	b.sessions.probeBrokers()
	if b.live && !b.isReplaced() {
		b.applyImage()
		b.hurry()
		b.hurryRules()
	}
	b.applyControllersSettings()
	b.tellExpected()
	b.sessions.tellKnown()
	return nil
}

// restore makes the image what a snapshot says. A broker that was away for long may get one while it runs.
func (b *Broker) restore(s quorum.Snapshot) error {
	if err := b.image.Restore(s.Batches, s.End); err != nil {
		return err
	}
	b.usersChanged()
	b.followVoters()
	b.sessions.probeBrokers()
	if b.live && !b.isReplaced() {
		b.applyImage()
	}
	b.applyControllersSettings()
	b.tellExpected()
	return nil
}

// isReplaced says whether another process is registered for this broker by now. What the image gives to the broker is for that one, and this
// process ends: it may have stood still for long.
func (b *Broker) isReplaced() bool {
	me, ok := b.image.Brokers.Get(b.self)
	if ok && me.Incarnation == b.incarnation {
		return false
	}
	b.live = false
	if !ok {
		b.env.Talk.Fail(b.unregisteredError())
		return true
	}
	b.env.Talk.Fail(fmt.Errorf("another broker has registered with node.id=%d", b.self))
	return true
}

// applyImage makes the replicas what the image says. What it says of brokers' settings is of consequence to all topics.
func (b *Broker) applyImage() {
	changed := b.image.TakeChanged()
	if b.image.TakeBrokersChanged() {
		b.applySettings()
		b.directory.ConfigureCompaction(compactionOptions(b.settings))
		for _, t := range b.image.Topics.All {
			if !slices.Contains(changed, t.ID) {
				changed = append(changed, t.ID)
			}
		}
	}
	for _, id := range changed {
		b.checkMessageBytes(b.image.Topic(id))
	}
	if b.replicas.Apply(&b.image, changed); b.replicas.HasSummariesDue() {
		b.beatSoon.Raise()
	}
	if b.handlers != nil && slices.ContainsFunc(changed, func(id protocol.UUID) bool { return b.image.Topic(id) == nil }) {
		b.handlers.TopicsDeleted()
	}
}

// applySettings puts what the metadata say of this node's settings in force.
func (b *Broker) applySettings() {
	self := strconv.Itoa(int(b.self))
	b.settings = b.options.Settings.With(
		func(name string) (string, bool) { return b.image.BrokerSetting(self, name) },
		func(name string) (string, bool) { return b.image.BrokerSetting("", name) },
	)
	if b.options.OnSettings != nil {
		b.options.OnSettings(b.settings)
	}
}

// applyControllersSettings does that for a node that is no broker, and so has no replicas to apply the image to.
func (b *Broker) applyControllersSettings() {
	if !b.options.Settings.IsBroker() && b.image.TakeBrokersChanged() {
		b.applySettings()
	}
}

// settingsOf returns the settings in force of a topic.
func (b *Broker) settingsOf(topic string) config.TopicSettings {
	return b.settings.OfTopic(func(name string) (string, bool) { return b.image.Setting(topic, name) })
}

// followVoters keeps the default of default.replication.factor in step with the number of voters.
func (b *Broker) followVoters() {
	if b.controller == nil { // the quorum is still opening, and join applies the first value
		return
	}
	settings := b.options.Settings.AmongVoters(b.quorum.Voters())
	if settings == b.options.Settings {
		return
	}
	b.options.Settings, b.settings = settings, b.settings.AmongVoters(b.quorum.Voters())
	b.controller.SetReplicationFactor(int16(settings.Int("default.replication.factor")))
}
