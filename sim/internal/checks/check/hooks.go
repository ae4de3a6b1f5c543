package check

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/clients/client"
)

// Hooks returns the hooks through which clients report violations, and ask whether a response is
// legitimate. The caller adds those that count, describe the plan or trigger faults.
func (c *Checkers) Hooks() client.Hooks {
	return client.Hooks{
		Ledger: c.Ledger, Witness: c.Witness, Violate: c.Report, Probe: c.Probe, CountCheck: c.Causes.Count,
		Corrupted: c.HasCorruption, Stopping: c.WasStoppingSince, FaultsEnded: c.FaultsEnded, HasObjectStore: c.HasStore,
		Excused: c.isExcusedAt, FaultInjected: c.InjectedErrorSince, RecordsDeleted: c.Recovery.checkRecordsDeleted,
		MetadataCurrentAt: c.Quorum.metadataCurrentAt, RequestTimedOut: c.Progress.checkRequestTimeout,
		AllFenced: c.Availability.wereAllFenced, UnderMinISR: c.Availability.wasUnderMinISR, Tiering: c.Tiering.stateAt,
		UnjustifiedErrors: c.Errors.unjustifiedErrors, UnjustifiedCoordinatorError: c.Errors.unjustifiedCoordinatorError,
		ShareUnavailableUntil: c.Errors.shareUnavailableUntil, ImageEnd: c.History.imageEndAt,
		TooFewBrokers: c.Availability.hadTooFewBrokers, CorruptSince: c.Availability.wasCorrupt, NeedsNoPeer: c.Availability.needsNoPeer,
		Subjects: c.Subjects,

		Incarnation:            func(address string) uint64 { return c.BrokerAt(address).Starts },
		ConsumerSessionTimeout: func() time.Duration { return c.Config().Duration("group.consumer.session.timeout.ms") },
		Examined: func(check excuse.Check, address string, since task.Instant) {
			c.examine(check, since, c.idsAt(address)...)
		},
		ExcusedAtGroupReplicas: func(check excuse.Check, group string, code protocol.Error, since task.Instant) bool {
			return c.IsCluster() &&
				c.IsExcused(check, code, since, view.CoordinatorPartition(c.Image, protocol.ConsumerOffsets, group).Replicas...)
		},
		IsLeader: func(p ledger.Partition, address string) bool {
			return !c.IsCluster() || c.IsLedAt(c.PartitionByName(p), address)
		},
		LeaderEpoch: func(p ledger.Partition, address string) (int32, bool) {
			// A single broker may not have created the partition yet.
			if !c.IsCluster() || !c.IsLedAt(c.PartitionByName(p), address) {
				return 0, false
			}
			return c.PartitionByName(p).LeaderEpoch, true
		},
		CoordinatorEpoch: func(group, address string) (int32, bool) {
			if !c.IsCluster() {
				return int32(c.Brokers[0].Starts), c.Brokers[0].Up
			}
			p := view.CoordinatorPartition(c.Image, protocol.ConsumerOffsets, group)
			if p == nil || c.LeaderReplica(p) == nil || c.ZombieOf(p.Leader) != nil {
				return 0, false
			}
			return p.LeaderEpoch, c.Broker(p.Leader).Address == address
		},
		CoordinatorSince: func(kind int8, key, address string, then task.Instant) bool {
			since, _, ok := c.Errors.coordinatorSince(c.BrokerAt(address), coordinatorTopic(kind), key)
			return ok && since <= then
		},
	}
}

// idsAt returns the ID of the broker at the address, or none if the address is "".
func (e *Env) idsAt(address string) []int32 {
	if address == "" {
		return nil
	}
	return []int32{e.BrokerAt(address).ID}
}

func (e *Env) isExcusedAt(check excuse.Check, address string, code protocol.Error, since task.Instant) bool {
	return e.IsExcused(check, code, since, e.idsAt(address)...)
}

// InjectedErrorSince reports whether the broker at the address has returned an injected error since
// the given time.
func (e *Env) InjectedErrorSince(address string, since task.Instant) bool {
	last := e.Causes.Until(excuse.InjectedError, e.BrokerAt(address).Place())
	return last > 0 && last >= since
}
