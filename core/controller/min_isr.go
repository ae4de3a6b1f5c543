package controller

import (
	"strconv"

	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// This file resolves min.insync.replicas for the controller (rule S41). It resolves only that
// config, because thousands of partitions may change at once.

const minISRConfig = metadata.MinISRConfig

// minISR returns min.insync.replicas for a partition of the topic that has that many replicas.
func (c *Controller) minISR(topic string, replicas int) int {
	if n := c.dynamicMinISR(topic); n > 0 {
		return min(n, replicas)
	}
	if c.options.Config.IsExplicit(minISRConfig) {
		return min(c.options.Config.Int(minISRConfig), replicas)
	}
	return c.image.DefaultMinISR(replicas)
}

// guaranteedMinISR returns a lower bound on the min.insync.replicas that the leader uses. Without a
// dynamic config, that depends on the leader's static config and on its release. Without a leader
// nothing is committed, and the next election asks again.
func (c *Controller) guaranteedMinISR(topic string, replicas int, leader int32) int {
	if n := c.dynamicMinISR(topic); n > 0 {
		return n
	}
	var static int
	if b := c.image.Brokers.At(leader); b != nil {
		static = b.StaticConfig(minISRConfig)
	} else {
		static = c.image.LowestStaticConfig(minISRConfig)
	}
	if mutant.On(mutant.LeaderStaticMinISRIgnored) {
		static = metadata.SafeMinISR
	}
	return max(min(static, c.image.DefaultMinISR(replicas)), 1)
}

// dynamicMinISR returns the value in the metadata, or 0.
func (c *Controller) dynamicMinISR(topic string) int {
	text, given := c.image.Setting(topic, minISRConfig)
	if !given {
		text, given = c.image.BrokerSetting("", minISRConfig)
	}
	if n, err := strconv.Atoi(text); given && err == nil {
		return n
	}
	return 0
}

// EnableSafeMinISR returns the record from which on an unset min.insync.replicas means 2 for three
// replicas, or none. In a new cluster that is the case with the third registration. An upgraded one
// waits until all brokers know the record, and until each partition that it concerns could lose a
// replica and still accept writes.
func (c *Controller) EnableSafeMinISR() []protocol.Record {
	if mutant.On(mutant.DefaultMinISROne) {
		return nil
	}
	if history.SafeMinISR.IsSet(&c.image) || c.image.Brokers.Len() < metadata.DefaultReplicas {
		return nil
	}
	for _, b := range c.image.Brokers.All {
		if b.StaticConfig(minISRConfig) == 0 {
			return nil
		}
	}
	lacksReserve := func(p *metadata.Partition) bool {
		return len(p.Before()) >= metadata.DefaultReplicas && len(p.ISR) <= metadata.SafeMinISR
	}
	for _, t := range c.image.Topics.All {
		if anyPartition(t, lacksReserve) {
			return nil
		}
	}
	return []protocol.Record{metadata.SafeMinISRRecord()}
}
