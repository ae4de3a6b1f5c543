package controller

import (
	"slices"
	"strconv"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// While fewer than min.insync.replicas are in sync, nothing is committed. So a replica that leaves them then still has everything that is
// committed, and may lead when nobody is in sync. The metadata list such replicas as eligible (KIP-966). For that, controller and leaders
// have to mean the same min.insync.replicas: it stands in the metadata, and when it changes the lists are cleared with the same batch.

const minISRConfig = "min.insync.replicas"

// isELREnabled says whether the cluster lists eligible replicas.
func (c *Controller) isELREnabled() bool { return c.image.Features.At(metadata.FeatureELR) > 0 }

// populateELR adds those that are not in sync any more to the eligible replicas. They stay there while too few are in sync to commit
// anything.
func (t *partitionChange) populateELR() {
	if !t.controller.isELREnabled() {
		return
	}
	var elr []int32
	for _, id := range t.replicas {
		if (t.current.IsInISR(id) || slices.Contains(t.elr, id)) && !slices.Contains(t.isr, id) && !slices.Contains(t.withdrawn, id) {
			elr = append(elr, id)
		}
	}
	t.elr = elr
}

// pruneELR takes out of the lists who is not eligible any more, under the leader that was elected.
func (t *partitionChange) pruneELR(leader int32) {
	t.elr = metadata.Except(t.elr, append(metadata.Except(t.elr, t.replicas), t.isr...))
	settled := len(metadata.Except(t.replicas, t.adding)) // leaders count so, too: those that a move adds count from its end on
	commits := len(t.isr) >= min(t.controller.guaranteedMinISR(t.current.Topic), settled)
	if mutant.On(mutant.EligibleForEver) {
		commits = false
	}
	commits = commits && (leader != metadata.NoLeader || !slices.ContainsFunc(t.isr, t.isUnverified))
	if len(t.isr) > 0 && (!t.controller.isELREnabled() || commits) {
		t.elr = nil // what these commit may be missing there
	}
	switch {
	case leader != metadata.NoLeader || len(t.isr) > 0 && !t.controller.isELREnabled():
		t.lastKnownELR = nil
	case len(t.isr) == 0 && t.current.Leader != metadata.NoLeader && len(t.lastKnownELR) == 0:
		t.lastKnownELR = []int32{t.current.Leader}
	}
}

// minISR returns a topic's min.insync.replicas. It looks at this one setting alone: thousands of partitions may change at once.
func (c *Controller) minISR(topic string) int {
	if n := c.dynamicMinISR(topic); n > 0 {
		return n
	}
	return c.options.Config.Int(minISRConfig)
}

// guaranteedMinISR returns the min.insync.replicas that no leader goes below: what the metadata say. Leaders may have been started with any
// other, so without a word there it is 1.
func (c *Controller) guaranteedMinISR(topic string) int { return max(c.dynamicMinISR(topic), 1) }

// dynamicMinISR returns what the metadata say, or 0.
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

// clusterMinISRRecords returns the records that give all brokers the same min.insync.replicas, from the metadata, if it is more than 1. Without them
// each broker would follow the settings that it was started with.
func (c *Controller) clusterMinISRRecords() (records []protocol.Record) {
	set := func(broker string, value protocol.NullString) {
		records = append(records, versioned(0, &protocol.ConfigRecord{
			ResourceType: metadata.ResourceBroker, ResourceName: broker, Name: minISRConfig, Value: value,
		}))
	}
	if _, given := c.image.BrokerSetting("", minISRConfig); !given && c.options.Config.Int(minISRConfig) > 1 {
		set("", protocol.String(strconv.Itoa(c.options.Config.Int(minISRConfig))))
	}
	for id := range c.image.Brokers.All {
		if _, given := c.image.BrokerSetting(strconv.Itoa(int(id)), minISRConfig); given {
			set(strconv.Itoa(int(id)), protocol.NullString{})
		}
	}
	return records
}

// clearELRRecords returns the records that go with a change of min.insync.replicas, of a topic or, with no name, of all brokers. Replicas that
// were eligible may lack what is committed from now on. Where nobody leads nothing is, and they stay.
func (c *Controller) clearELRRecords(topic string) []protocol.Record {
	if !c.isELREnabled() {
		return nil
	}
	records := []protocol.Record{versioned(0, &protocol.ClearElrRecord{TopicName: topic})}
	for name, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if (topic == "" || topic == name) && p.Leader == metadata.NoLeader && len(p.ISR) == 0 && len(p.ELR)+len(p.LastKnownELR) > 0 {
				change := protocol.NewPartitionChangeRecord()
				change.TopicId, change.PartitionId = p.TopicID, p.ID
				change.EligibleLeaderReplicas, change.LastKnownElr = nonNil(p.ELR), nonNil(p.LastKnownELR)
				records = append(records, versioned(partitionChangeELRVersion, change))
			}
		}
	}
	return records
}
