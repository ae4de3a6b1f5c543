package core

import (
	"math"

	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/simhook"
)

// This file connects a node to the rules by which replication follows the brokers (S40 and S41).

// replicationConfigs returns the static configs that a broker adds to its registration, because a
// dedicated controller may lack them. See metadata.Broker.StaticConfig.
func (b *Broker) replicationConfigs() (configs []protocol.BrokerRegistrationFeature) {
	settings := b.options.Settings
	add := func(name string, value int) {
		configs = append(configs, protocol.BrokerRegistrationFeature{Name: name, MaxSupportedVersion: int16(min(value, math.MaxInt16))})
	}
	minISR := metadata.SafeMinISR
	if settings.IsExplicit(minISRConfig) {
		minISR = settings.Int(minISRConfig)
	}
	add(minISRConfig, minISR)
	for _, topic := range metadata.InternalTopics() {
		add(topic.Factor, settings.Int(topic.Factor))
		if topic.MinISR != "" {
			add(topic.MinISR, settings.Int(topic.MinISR))
		}
	}
	return configs
}

// updateReplicationDefaults keeps the broker's defaults in step with its image.
func (b *Broker) updateReplicationDefaults() {
	if b.controller == nil { // the quorum is still opening, and joinCluster applies the first values
		return
	}
	factor, minISR := b.image.CapReplicas(metadata.DefaultReplicas), b.image.DefaultMinISR(metadata.DefaultReplicas)
	if settings := b.options.Settings.WithReplicationDefaults(factor, minISR); settings != b.options.Settings {
		b.options.Settings, b.config = settings, b.config.WithReplicationDefaults(factor, minISR)
	}
}

// minISROf returns a topic's min.insync.replicas for a partition with that many replicas.
func (b *Broker) minISROf(topic string, replicas int) int {
	return b.topicConfig(topic).WithDefaultMinISR(b.image.DefaultMinISR(replicas)).Int(minISRConfig)
}

// enableSafeMinISR raises the default of min.insync.replicas, if the cluster is ready for that.
func (s *brokerSessions) enableSafeMinISR() {
	b := s.broker
	records := b.controller.EnableSafeMinISR()
	if len(records) == 0 {
		return
	}
	b.appendRecords(records, func(err error) {
		if err == nil {
			event.ControllerSafeMinISR.Logf(b.env.Log, "an unset min.insync.replicas now means 2 for partitions with three or more replicas")
		}
	})
}

// checkReplication runs on the active controller: soon after a broker is unfenced, while topics are
// growing, and at each partition check.
func (s *brokerSessions) checkReplication() {
	if !s.isReplicationCheckDue {
		return
	}
	b := s.broker
	s.enableSafeMinISR()
	log := event.NewBatch(b.env.Log)
	records, isPending := b.controller.GrowTopics(log, b.env.Knobs.Of(simhook.KnobLeaderChanges))
	log.End()
	s.isReplicationCheckDue = isPending
	if len(records) > 0 {
		b.appendRecords(records, func(error) {})
	}
}
