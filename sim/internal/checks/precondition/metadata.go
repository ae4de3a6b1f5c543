package precondition

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/sim/internal/checks/view"
)

// This file follows the active controller's decisions, and checks those about brokers (rules S6, S10,
// S18 and S20). Each batch is checked when it is appended, whether or not it commits.

// controllerState is what a process has received as the active controller of one quorum epoch.
type controllerState struct {
	epoch         int32
	decisions     []*decision            // in progress; a response may start another
	heartbeats    map[int32]uint64       // each broker's last accepted one
	minISRs       map[int32]int          // the default that each broker has reported with that heartbeat
	reports       map[int32]*logReports  // by broker
	reassignments map[view.LogKey]uint64 // the last request that changed each partition's assignment
}

// decision is the handling of one request.
type decision struct {
	request protocol.Message
	end     record.Offset // of the batch that its response must wait for, or 0
}

// activeController returns the state for the current quorum epoch.
func (p *Process) activeController() *controllerState {
	c := &p.controller
	if epoch := p.broker.Quorum().Epoch(); c.epoch != epoch || c.heartbeats == nil {
		c.epoch, c.heartbeats, c.reports = epoch, map[int32]uint64{}, map[int32]*logReports{}
		c.minISRs, c.reassignments = map[int32]int{}, map[view.LogKey]uint64{}
	}
	return c
}

// decidingOn returns the request that the controller is handling if it has type M, or nil.
func decidingOn[M protocol.Message](c *controllerState) (m M) {
	if len(c.decisions) > 0 {
		m, _ = c.decisions[len(c.decisions)-1].request.(M)
	}
	return m
}

// OnDecision implements the observer of package core.
func (p *Process) OnDecision(image *metadata.Image, m protocol.Message) (returned, responded func()) {
	c, d := p.activeController(), &decision{request: m}
	p.checkPredatedDecision(m)
	if heartbeat, ok := m.(*protocol.BrokerHeartbeatRequest); ok {
		if b := image.Brokers.At(heartbeat.BrokerId); b != nil && b.Epoch == heartbeat.BrokerEpoch {
			c.heartbeats[b.ID], c.minISRs[b.ID] = p.run.next(), int(heartbeat.MinIsr)
			c.recordReports(image, heartbeat)
		}
	}
	c.decisions = append(c.decisions, d)
	epoch, key := c.epoch, m.APIKey()
	return func() { c.decisions = c.decisions[:len(c.decisions)-1] }, func() { p.checkDecisionCommitted(d, key, epoch) }
}

// checkDecisionCommitted checks that a response follows the commit of its records. A controller that
// has resigned, failed or begun to stop responds with an error instead.
func (p *Process) checkDecisionCommitted(d *decision, key int16, epoch int32) {
	q := p.broker.Quorum()
	isActive := q.Epoch() == epoch && q.Leader() == p.broker.ID && !p.broker.Stopping &&
		p.broker.Process.Directory().Failure() == nil && q.Failure() == nil
	if committed, _ := q.Committed(); isActive && d.end > 0 && !p.require(unjustifiedResponse, committed >= d.end) {
		api, _ := protocol.APIByKey(key)
		p.reportf(unjustifiedResponse,
			"responds to %s, whose records end at metadata offset %d, but has committed only up to %d",
			api.Name, d.end, committed)
	}
}

// OnMetadataAppend implements the observer of package core. The image replaces a partition or a broker
// when it changes, so the earlier values stay valid.
func (p *Process) OnMetadataAppend(image *metadata.Image, batch []byte) (applied func()) {
	h, err := record.ParseHeader(batch)
	if err != nil {
		return func() {}
	}
	if h.Attributes.IsControl() {
		p.checkControlBatch(batch, &h)
		return func() {}
	}
	c := p.activeController()
	var partitions []*metadata.Partition
	var brokers []func()
	// A heartbeat's response waits only for the changes of its broker.
	mustWait := decidingOn[*protocol.BrokerHeartbeatRequest](c) == nil
	_ = record.Walk(slices.Clone(batch[record.HeaderBytes:h.Length]), h.Count, func(r *record.Record) error {
		decoded, _ := protocol.DecodeRecord(r.Value)
		switch m := decoded.Message.(type) {
		case *protocol.PartitionChangeRecord:
			if before := image.Partition(m.TopicId, m.PartitionId); before != nil {
				partitions = append(partitions, before)
			}
		case *protocol.RegisterBrokerRecord:
			before, offset := image.Brokers.At(m.BrokerId), int64(h.BaseOffset)+int64(r.OffsetDelta)
			brokers = append(brokers, func() { p.checkRegistration(image, before, m, offset) })
		case *protocol.BrokerRegistrationChangeRecord:
			before := image.Brokers.At(m.BrokerId)
			brokers, mustWait = append(brokers, func() { p.checkBrokerChange(image, before, m) }), true
		case *protocol.UnregisterBrokerRecord:
			brokers = append(brokers, func() { p.checkRetired(image, m.BrokerId, "unregisters") })
		case *protocol.ProducerIdsRecord:
			if !p.require(unjustifiedMetadataChange, m.NextProducerId > image.NextProducerID) {
				p.reportf(unjustifiedMetadataChange,
					"allocates producer IDs up to %d, after %d", m.NextProducerId, image.NextProducerID)
			}
		}
		return nil
	})
	if n := len(c.decisions); n > 0 && c.decisions[n-1].end == 0 && mustWait {
		c.decisions[n-1].end = h.EndOffset()
	}
	return func() {
		for _, before := range partitions {
			if after := image.Partition(before.TopicID, before.ID); after != nil {
				p.checkPartitionChange(image, before, after)
			}
		}
		for _, check := range brokers {
			check()
		}
	}
}

// checkPartitionsOf reports the first partition of a broker for which fault returns a description.
func (p *Process) checkPartitionsOf(image *metadata.Image, id int32, change string, fault func(*metadata.Partition) string) {
	for _, t := range image.Topics.All {
		for _, partition := range t.Partitions.All {
			if !slices.Contains(partition.Replicas, id) {
				continue
			}
			if text := fault(partition); !p.require(unjustifiedMetadataChange, text == "") {
				p.reportf(unjustifiedMetadataChange, "%s broker %d, but %s: %s", change, id, text, p.describe(partition))
				return
			}
		}
	}
}

// checkRetired checks that a broker that is no longer active has left its leaderships and ISRs.
func (p *Process) checkRetired(image *metadata.Image, id int32, change string) {
	p.checkPartitionsOf(image, id, change, func(partition *metadata.Partition) string {
		switch {
		case partition.Leader == id:
			return "it still leads"
		case partition.IsInISR(id) && len(partition.ISR) > 1:
			return "it stays in an ISR that has other members"
		}
		return ""
	})
}

// checkDispensable checks that every partition of a running broker can commit after it was fenced for
// being impaired.
func (p *Process) checkDispensable(image *metadata.Image, id int32) {
	const name = "min.insync.replicas"
	p.checkPartitionsOf(image, id, "fences impaired", func(partition *metadata.Partition) string {
		least := view.MinISR(image, p.broker.RunningConfig, partition.Topic, len(partition.Before()))
		if _, hasOwn := image.Setting(partition.Topic, name); !hasOwn {
			least = max(least, p.controller.minISRs[partition.Leader])
		}
		if len(metadata.Except(partition.ISR, []int32{id})) < min(least, len(partition.Before())) {
			return "a partition cannot commit without it (rule S20)"
		}
		return ""
	})
}

// checkRegistration checks that the controller trusts a new process only as far as its request allows.
// before may be nil.
func (p *Process) checkRegistration(
	image *metadata.Image, before *metadata.Broker, m *protocol.RegisterBrokerRecord, offset int64,
) {
	id, request := m.BrokerId, decidingOn[*protocol.BrokerRegistrationRequest](&p.controller)
	if !p.require(unjustifiedMetadataChange, request != nil && m.Fenced && m.BrokerEpoch == offset) {
		p.reportf(unjustifiedMetadataChange, "registers broker %d at offset %d with epoch %d and fenced=%t (rule S18)",
			id, offset, m.BrokerEpoch, m.Fenced)
		return
	}
	isKnownDisk := func(directory protocol.UUID) bool { return slices.Contains(m.LogDirs, directory) }
	hasNewDisk := before != nil && len(before.LogDirs) > 0 && !slices.ContainsFunc(before.LogDirs, isKnownDisk)
	mayHaveLost := before == nil || request.PreviousBrokerEpoch != before.Epoch
	isProvenComplete := request.Shutdown == metadata.ShutdownUnreported || request.Shutdown == metadata.ShutdownClean && !mayHaveLost
	p.checkPartitionsOf(image, id, "registers", func(partition *metadata.Partition) string {
		switch {
		case partition.Leader == id:
			return "it still leads (rule S6)"
		case !partition.IsInISROrELR(id):
		case hasNewDisk:
			return "it stays electable with a new disk (rule S10)"
		case mayHaveLost && len(partition.ISR)+len(partition.ELR) > 1:
			return "it may have lost records, and stays electable beside other members (rule S10)"
		case !isProvenComplete && len(partition.Replicas) > 1 && !partition.IsUnverified(id):
			return "it stays verified without a clean shutdown (rule S10)"
		}
		return ""
	})
}

func (p *Process) checkBrokerChange(
	image *metadata.Image, before *metadata.Broker, m *protocol.BrokerRegistrationChangeRecord,
) {
	switch {
	case before == nil:
	case m.Fenced > 0:
		p.checkRetired(image, m.BrokerId, "fences")
		if h := decidingOn[*protocol.BrokerHeartbeatRequest](&p.controller); h != nil && !h.WantFence && !h.WantShutDown {
			p.checkDispensable(image, m.BrokerId)
		}
	case m.InControlledShutdown > 0:
		p.checkRetired(image, m.BrokerId, "shuts down")
	case m.Fenced < 0:
		h := decidingOn[*protocol.BrokerHeartbeatRequest](&p.controller)
		isCurrent := h != nil && h.BrokerId == before.ID && h.BrokerEpoch == before.Epoch
		isReady := isCurrent && h.CurrentMetadataOffset >= before.Epoch && !h.WantFence && !h.WantShutDown
		if !p.require(unjustifiedMetadataChange, isReady) {
			p.reportf(unjustifiedMetadataChange,
				"unfences broker %d without a heartbeat that asks for that and has applied its registration (rule S6)",
				before.ID)
		}
	}
}
