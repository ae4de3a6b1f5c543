package controller

import (
	"slices"
	"strconv"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// While the ISR is smaller than min.insync.replicas, nothing is committed. A replica that leaves
// the ISR in that state therefore still has every committed record, and may lead if the ISR becomes
// empty. The metadata lists such replicas as eligible leader replicas, the ELR (KIP-966). This
// requires the controller and the leaders to agree on min.insync.replicas, so its value is stored
// in the metadata, and the batch that changes it also clears the ELRs.

// isELREnabled reports whether the cluster tracks eligible leader replicas.
func (c *Controller) isELREnabled() bool { return c.image.Features.At(metadata.FeatureELR) > 0 }

// populateELR adds the replicas that leave the ISR to the ELR. They stay there while the ISR is too
// small to commit anything.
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

// pruneELR removes the replicas that are no longer eligible, given the elected leader.
func (t *partitionChange) pruneELR(leader int32) {
	t.elr = metadata.Except(t.elr, append(metadata.Except(t.elr, t.replicas), t.isr...))
	// as on the leader, adding replicas count only once the reassignment completes
	settled := len(metadata.Except(t.replicas, t.adding))
	commits := len(t.isr) >= min(t.controller.guaranteedMinISR(t.current.Topic, settled, leader), settled)
	if mutant.On(mutant.EligibleForEver) {
		commits = false
	}
	commits = commits && (leader != metadata.NoLeader || !slices.ContainsFunc(t.isr, t.isUnverified))
	if len(t.isr) > 0 && (!t.controller.isELREnabled() || commits) {
		t.elr = nil // the ELR may lack what this ISR commits
	}
	switch {
	case leader != metadata.NoLeader || len(t.isr) > 0 && !t.controller.isELREnabled():
		t.lastKnownELR = nil
	case len(t.isr) == 0 && t.current.Leader != metadata.NoLeader && len(t.lastKnownELR) == 0:
		t.lastKnownELR = []int32{t.current.Leader}
	}
}

// clusterMinISRRecords returns the records that make min.insync.replicas a cluster-wide dynamic
// config, if it is above 1. Without them each broker would use its static config.
func (c *Controller) clusterMinISRRecords() (records []protocol.Record) {
	set := func(broker string, value protocol.NullString) {
		records = append(records, versioned(0, &protocol.ConfigRecord{
			ResourceType: metadata.ResourceBroker, ResourceName: broker, Name: minISRConfig, Value: value,
		}))
	}
	_, isDynamic := c.image.BrokerSetting("", minISRConfig)
	if !isDynamic && c.options.Config.IsExplicit(minISRConfig) && c.options.Config.Int(minISRConfig) > 1 {
		set("", protocol.String(strconv.Itoa(c.options.Config.Int(minISRConfig))))
	}
	for id := range c.image.Brokers.All {
		if _, given := c.image.BrokerSetting(strconv.Itoa(int(id)), minISRConfig); given {
			set(strconv.Itoa(int(id)), protocol.NullString{})
		}
	}
	return records
}

// clearELRRecords returns the records that must accompany a change of min.insync.replicas for a
// topic, or for the cluster if topic is empty. Replicas in the ELR may lack what is committed from
// now on. A leaderless partition commits nothing, so it keeps its ELR.
func (c *Controller) clearELRRecords(topic string) []protocol.Record {
	if !c.isELREnabled() {
		return nil
	}
	records := []protocol.Record{versioned(0, &protocol.ClearElrRecord{TopicName: topic})}
	for _, p := range c.leaderlessPartitions() {
		if (topic == "" || topic == p.Topic) && len(p.ISR) == 0 && len(p.ELR)+len(p.LastKnownELR) > 0 {
			change := protocol.NewPartitionChangeRecord()
			change.TopicId, change.PartitionId = p.TopicID, p.ID
			change.EligibleLeaderReplicas, change.LastKnownElr = nonNil(p.ELR), nonNil(p.LastKnownELR)
			records = append(records, versioned(partitionChangeELRVersion, change))
		}
	}
	return records
}
