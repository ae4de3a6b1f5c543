package core

import (
	"time"

	"barnabas/core/config"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/storage"
	"barnabas/core/tier"
)

// setTieredConfig translates a topic's tiered storage configs for its logs.
func setTieredConfig(c *storage.LogConfig, topic string, t config.TopicSettings) {
	const sameAsTotal = -2
	c.Tiered = t.IsTiered() && !c.Compact && !protocol.IsInternal(topic)
	c.TieringSuspended = t.IsTiered() && c.Compact
	c.CopyDisabled, c.DeleteOnDisable = t.Bool("remote.log.copy.disable"), t.Bool("remote.log.delete.on.disable")
	c.LocalRetentionAge, c.LocalRetentionBytes = c.RetentionAge, c.RetentionBytes
	if t.Milliseconds("local.retention.ms") != sameAsTotal {
		c.LocalRetentionAge = t.Duration("local.retention.ms")
	}
	if n := t.Long("local.retention.bytes"); n != sameAsTotal {
		c.LocalRetentionBytes = n
	}
}

func (b *Broker) tierOptions() tier.Options {
	s := b.options.Settings
	o := tier.Options{
		Self: b.self, ClusterID: b.directory.Identity.ClusterID, Image: b.Image,
		Interval: s.Duration("remote.log.manager.task.interval.ms"), DeleteDelay: s.Duration("remote.log.delete.delay.ms"),
		Incarnation: func() protocol.UUID { return b.incarnation },
		Heartbeat: func(isRecorded func() bool, done func()) {
			b.heartbeatNow.Raise()
			b.whenImage(isRecorded, done)
		},
		CopyRate:           func() int64 { return b.config.Long("remote.log.manager.copy.max.bytes.per.second") },
		FetchRate:          func() int64 { return b.config.Long("remote.log.manager.fetch.max.bytes.per.second") },
		ProducerExpiration: func() time.Duration { return b.config.Duration("producer.id.expiration.ms") },
	}
	if mutant.On(mutant.DeleteDelayIgnored) {
		o.DeleteDelay = 0
	}
	return o
}
