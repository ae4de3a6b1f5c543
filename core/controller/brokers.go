package controller

import (
	"math"
	"slices"

	"barnabas/core/assert"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Registration describes a broker incarnation that asks to register.
type Registration struct {
	ID          int32
	Incarnation protocol.UUID
	EndPoints   []protocol.BrokerEndpoint
	LogDirs     []protocol.UUID
	Rack        protocol.NullString
	Features    []protocol.BrokerFeature // the features that it supports; empty if it does not report them
	// NoKnownLoss is set if the broker knows of no data loss since its previous incarnation
	// registered (rule S10).
	NoKnownLoss bool
	// Unverified is set if no clean shutdown confirms NoKnownLoss, and the broker can report its
	// logs.
	Unverified bool
}

// Register registers a broker's new incarnation as fenced, and ends the previous one's leaderships.
// A broker with a sign of data loss leaves each ISR and ELR (see withdrawReplica). Any other stays,
// even while it is fenced, until a live leader removes it: otherwise partitions would wait for the
// last broker to return after a power loss. Replicas that stay are unverified unless the shutdown
// was clean. end is the offset of the first record; the offset of the registration record is the
// broker epoch.
func (c *Controller) Register(r Registration, end record.Offset) (records []protocol.Record, epoch int64) {
	records = c.retireBroker(r.ID, func(t *partitionChange) {
		newDisk := c.hasNewDirectory(&r, t.current)
		mayHaveLostData := newDisk || !r.NoKnownLoss
		if mutant.On(mutant.NewDiskInSync) {
			mayHaveLostData = false
		}
		if mayHaveLostData {
			t.withdrawReplica(r.ID, newDisk)
		}
		if r.Unverified {
			t.markUnverified(r.ID)
		}
		switch {
		case !t.isInISROrELR(r.ID):
		case newDisk:
			assert.Failf("%s: broker %d must not stay electable with a new disk", partitionName(t.current), r.ID)
		case r.Unverified && len(t.replicas) > 1 && !t.isUnverified(r.ID):
			assert.Failf("%s: broker %d must be unverified after a crash", partitionName(t.current), r.ID)
		}
	})
	if mutant.On(mutant.EpochNotRaised) {
		records = nil
	}
	epoch = int64(end) + int64(len(records))
	register := &protocol.RegisterBrokerRecord{}
	register.Default()
	register.BrokerId, register.IncarnationId, register.BrokerEpoch = r.ID, r.Incarnation, epoch
	register.Rack = r.Rack // null if there is none, because clients treat an empty string as a rack
	register.EndPoints, register.LogDirs, register.Fenced = r.EndPoints, r.LogDirs, true
	if register.Features = r.Features; len(r.Features) == 0 {
		const level = 30 // of the first release, which reports no features
		register.Features = []protocol.BrokerFeature{{
			Name: metadata.FeatureMetadata, MinSupportedVersion: level, MaxSupportedVersion: level,
		}}
	}
	records = append(records, c.registrationRecord(register))
	if c.options.Config != nil && c.options.Config.HasTieredStorage() {
		records = append(records, c.image.RegistrationRecords(r.Incarnation, record.Offset(epoch))...)
	}
	return records, epoch
}

// BrokerRegistration handles a broker's registration request. isAlive reports whether the
// registered incarnation has sent a heartbeat recently. If it has and its log directory differs,
// two brokers have the same ID. If the directory is the same, the request may come from an earlier
// process of the broker.
func (c *Controller) BrokerRegistration(
	m *protocol.BrokerRegistrationRequest, end record.Offset, isAlive bool,
) (records []protocol.Record, response *protocol.BrokerRegistrationResponse) {
	response = protocol.NewBrokerRegistrationResponse()
	old, known := c.image.Brokers.Get(m.BrokerId)
	if known && old.Incarnation == m.IncarnationId { // a retry after a lost response
		response.BrokerEpoch = old.Epoch
		return nil, response
	}
	if known && !old.Fenced && isAlive && !slices.Equal(old.LogDirs, m.LogDirs) {
		response.ErrorCode = protocol.ErrDuplicateBrokerRegistration
		return nil, response
	}
	if known && isAlive && slices.Equal(old.LogDirs, m.LogDirs) && isOlderIncarnation(m.IncarnationId, old.Incarnation) {
		response.ErrorCode = protocol.ErrDuplicateBrokerRegistration
		return nil, response
	}
	r := Registration{
		ID: m.BrokerId, Incarnation: m.IncarnationId, LogDirs: m.LogDirs, Rack: m.Rack,
		NoKnownLoss: known && m.PreviousBrokerEpoch == old.Epoch,
	}
	r.Unverified = m.Shutdown == metadata.ShutdownUnclean || m.Shutdown == metadata.ShutdownClean && !r.NoKnownLoss
	for _, f := range m.Features {
		r.Features = append(r.Features, protocol.BrokerFeature(f))
	}
	if c.checkRegisteredFeatures(r.Features) != nil {
		response.ErrorCode = protocol.ErrUnsupportedVersion
		return nil, response
	}
	for _, l := range m.Listeners {
		r.EndPoints = append(r.EndPoints, protocol.BrokerEndpoint(l))
	}
	records, response.BrokerEpoch = c.Register(r, end)
	return records, response
}

// BrokerHeartbeat handles a broker's heartbeat. A fenced broker is unfenced once it has replayed
// its own registration; before that, it would act on its predecessor's leaderships (rule S6).
//
// In a controlled shutdown the broker first gives up its leaderships, and keeps serving metadata so
// that clients find the new leaders. Once all other brokers have seen the change, which handedOver
// reports, it is fenced and may stop. It then stays fenced until it registers again, because a
// heartbeat from before the shutdown may still arrive.
func (c *Controller) BrokerHeartbeat(
	m *protocol.BrokerHeartbeatRequest, handedOver func() bool,
) (records []protocol.Record, response *protocol.BrokerHeartbeatResponse) {
	response = protocol.NewBrokerHeartbeatResponse()
	b, known := c.image.Brokers.Get(m.BrokerId)
	switch {
	case !known:
		response.ErrorCode = protocol.ErrBrokerIdNotRegistered
		return nil, response
	case b.Epoch != m.BrokerEpoch:
		response.ErrorCode = protocol.ErrStaleBrokerEpoch
		return nil, response
	}
	response.IsCaughtUp = m.CurrentMetadataOffset >= b.Epoch
	switch {
	case m.WantShutDown && !m.WantFence && !b.Fenced && !b.Stopping && c.LeaderCount(m.BrokerId) > 0:
		records, response.IsFenced = append(c.retireBroker(m.BrokerId, leaveISR(m.BrokerId)), controlledShutdownRecord(b)), false
	case m.WantShutDown && !m.WantFence && !b.Fenced && b.Stopping && !handedOver():
		response.IsFenced = false
	case m.WantShutDown:
		records, response.ShouldShutDown = c.Fence(m.BrokerId), true
	case m.WantFence && !b.Fenced:
		records = c.Fence(m.BrokerId)
	case !m.WantFence && b.Fenced && !b.Stopping && response.IsCaughtUp:
		records, response.IsFenced = c.Unfence(m.BrokerId), false
	default:
		response.IsFenced = b.Fenced
	}
	return append(c.cordonRecords(b, m.CordonedLogDirs), records...), response
}

// Fence fences a broker. It loses its leaderships and leaves every ISR, except where it is the last
// member.
func (c *Controller) Fence(id int32) []protocol.Record {
	b, ok := c.image.Brokers.Get(id)
	if !ok || b.Fenced {
		return nil
	}
	return append(c.retireBroker(id, leaveISR(id)), fenceChangeRecord(b, 1))
}

// FenceChunk is Fence in chunks: it returns the changes for at most limit partitions. The last
// chunk fences the broker and has all set.
//
// Each chunk continues where the previous one ended. Between chunks the broker can rejoin an ISR or
// get new replicas, so only a chunk that has visited all its partitions fences it.
func (c *Controller) FenceChunk(id int32, limit int) (records []protocol.Record, all bool) {
	rest := c.unretired[id]
	delete(c.unretired, id)
	b, ok := c.image.Brokers.Get(id)
	if !ok || b.Fenced {
		return nil, true
	}
	if records, rest = c.retireReplicas(id, rest, limit, leaveISR(id)); len(records) == 0 {
		if records, rest = c.retireReplicas(id, c.partitionsOf(id), limit, leaveISR(id)); len(records) < limit {
			return append(records, fenceChangeRecord(b, 1)), true
		}
	}
	c.unretired[id] = rest
	return records, false
}

// Unfence unfences a broker, and elects it for the leaderless partitions whose ISR it is in. This
// bumps their leader epochs, so a restarted broker never leads in an old epoch (rule S6).
func (c *Controller) Unfence(id int32) []protocol.Record {
	b, ok := c.image.Brokers.Get(id)
	if !ok || !b.Fenced {
		return nil
	}
	records := []protocol.Record{fenceChangeRecord(b, -1)}
	for _, p := range c.leaderlessPartitions() {
		t := c.newPartitionChange(p)
		t.isActive = func(other int32) bool { return other == id || c.isActive(other) }
		change, _ := t.build()
		records = append(records, change...)
	}
	return records
}

// LeaderCount returns the number of partitions that the broker leads.
func (c *Controller) LeaderCount(id int32) (led int) {
	for _, p := range c.partitionsOf(id) {
		if p.Leader == id {
			led++
		}
	}
	return led
}

func controlledShutdownRecord(b *metadata.Broker) protocol.Record {
	change := &protocol.BrokerRegistrationChangeRecord{}
	change.Default()
	change.BrokerId, change.BrokerEpoch, change.InControlledShutdown = b.ID, b.Epoch, 1
	return versioned(brokerChangeVersion, change)
}

func fenceChangeRecord(b *metadata.Broker, fenced int8) protocol.Record {
	change := &protocol.BrokerRegistrationChangeRecord{}
	change.Default()
	change.BrokerId, change.BrokerEpoch, change.Fenced = b.ID, b.Epoch, fenced
	return versioned(brokerChangeVersion, change)
}

// leaveISR returns an update that removes a replica from the ISR. The last member stays, unless it
// moves to the ELR instead.
func leaveISR(id int32) func(*partitionChange) {
	return func(t *partitionChange) {
		if isr := metadata.Except(t.isr, []int32{id}); len(isr) > 0 || t.controller.isELREnabled() {
			t.isr = isr
		}
	}
}

// retireBroker applies update to each partition of a departing broker, and returns the resulting
// records. Leadership moves to another active replica that has all committed records, if there is
// one.
func (c *Controller) retireBroker(id int32, update func(*partitionChange)) []protocol.Record {
	records, _ := c.retireReplicas(id, c.partitionsOf(id), math.MaxInt, update)
	return records
}

// retireReplicas is retireBroker for the given partitions, which may be outdated, until limit of
// them have changed. It also returns those that it has not reached.
func (c *Controller) retireReplicas(
	id int32, partitions []*metadata.Partition, limit int, update func(*partitionChange),
) (records []protocol.Record, rest []*metadata.Partition) {
	isActive := func(other int32) bool { return other != id && c.isActive(other) }
	for rest = partitions; len(rest) > 0 && len(records) < limit; rest = rest[1:] {
		p := c.image.Partition(rest[0].TopicID, rest[0].ID)
		if p == nil || !slices.Contains(p.Replicas, id) {
			continue
		}
		t := c.newPartitionChange(p)
		t.isActive = isActive
		if update(t); p.Leader != id && slices.Equal(t.isr, p.ISR) && slices.Equal(t.elr, p.ELR) && slices.Equal(t.directories, p.Directories) {
			continue
		}
		change, _ := t.build()
		records = append(records, change...)
	}
	return records, rest
}
