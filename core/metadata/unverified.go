package metadata

import (
	"slices"

	"barnabas/core/protocol"
)

// A broker that did not shut down cleanly cannot prove that its replicas are complete, because a
// disk snapshot of a running broker looks exactly like a crash. Its replicas stay in the ISR or the
// ELR, so nothing is committed without them, but they are unverified and are not elected on trust
// (rule S10). The state is recorded as a reserved directory ID, which needs no new record type.

// UnverifiedDirectory returns the directory ID that marks a replica as unverified. Kafka reserves
// the first hundred IDs, and uses the first three.
func UnverifiedDirectory() protocol.UUID { return protocol.UUID{15: 99} }

// Unverified returns the members of the ISR and the ELR whose logs may lack committed records.
func (p *Partition) Unverified() (ids []int32) {
	for i, directory := range p.Directories {
		if directory == UnverifiedDirectory() && i < len(p.Replicas) && p.IsInISROrELR(p.Replicas[i]) {
			ids = append(ids, p.Replicas[i])
		}
	}
	return ids
}

// IsUnverified reports whether the broker's replica is unverified.
func (p *Partition) IsUnverified(broker int32) bool { return slices.Contains(p.Unverified(), broker) }

// IsInISROrELR reports whether the broker's replica received every committed record.
func (p *Partition) IsInISROrELR(broker int32) bool {
	return p.IsInISR(broker) || slices.Contains(p.ELR, broker)
}

// AwaitsLogComparison reports whether the partition has no leader, and could get one by comparing
// the logs of its replicas: a member of its ISR or ELR is unverified, or none is left.
func (p *Partition) AwaitsLogComparison() bool {
	return p.Leader == NoLeader && (len(p.Unverified()) > 0 || len(p.ISR)+len(p.ELR) == 0 && len(p.Replicas) > 1)
}

// HasOnlyReplicaDisk reports whether the partition has one replica, whose broker is registered with
// the directory that the metadata records for it. Electing that replica loses nothing.
func (i *Image) HasOnlyReplicaDisk(p *Partition) bool {
	if len(p.Replicas) != 1 || len(p.Directories) != 1 {
		return false
	}
	b := i.Brokers.At(p.Replicas[0])
	return b != nil && slices.Contains(b.LogDirs, p.Directories[0])
}

// The values of BrokerRegistrationRequest.Shutdown: how the broker's previous process ended.
const (
	ShutdownUnreported int8 = iota // the request has Kafka's form, in which only PreviousBrokerEpoch tells
	ShutdownClean
	ShutdownUnclean
)
