package budget

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/sim/internal/checks/view"
)

// Each method in this file records what a fault has destroyed, or ends such an exemption. The
// exemptions are fields of view.Broker and view.State, which only this package sets.

// LosePower records a power loss of the broker's machine.
func (m *Obligations) LosePower(b *view.Broker) {
	if b.SurvivesPowerLoss() {
		return
	}
	b.LostAckedData, b.LostSyncedData = true, b.LostSyncedData || b.HasFalseSyncs()
	if m.IsCluster() {
		b.LostAckedDataInEpoch = m.RegisteredEpoch(b.ID)
	}
}

// SharePowerLoss records that the broker's power loss was part of a blackout. LoseUnsynced has
// lowered the obligations of all brokers, so this one is exempt from none.
func (m *Obligations) SharePowerLoss(b *view.Broker) {
	b.LostAckedData, b.LostAckedDataInEpoch = false, 0
}

// LoseRecords records that the directory of a broker on which no other relies may lack any records.
func (m *Obligations) LoseRecords(b *view.Broker) {
	b.LostAckedData = true
	m.ReleasePromises(b)
}

// RollBack is LoseRecords for a disk that has returned to a snapshot, which may itself have lacked
// synced data.
func (m *Obligations) RollBack(b *view.Broker, lacksSyncedData bool) {
	m.LoseRecords(b)
	b.LostSyncedData = lacksSyncedData
}

// Rewind records that a broker may have lost records without leaving any ISR. Its exemption lasts
// until the cluster has verified its replicas (rule S10).
func (m *Obligations) Rewind(b *view.Broker) {
	m.Rewound, b.LostAckedData = &view.Rewound{Broker: b, Epoch: m.RegisteredEpoch(b.ID), Starts: b.Starts}, true
}

// DamageDirectory records damage to a file on which all logs of the node depend. file may be "".
func (m *Obligations) DamageDirectory(b *view.Broker, file string, mayRefuse bool) {
	m.Rewind(b)
	m.Rewound.Damage = &view.DirectoryDamage{MetadataEnd: m.Image.End, MayRefuse: mayRefuse, File: file}
	m.Corrupt(b)
	m.ReleasePromises(b)
}

// Corrupt records corruption that may affect any log of the broker.
func (m *Obligations) Corrupt(b *view.Broker) { b.Corrupted, b.CorruptLogs = true, nil }

// CorruptLog records corruption of one log of a broker that has no other kind of corruption.
func (m *Obligations) CorruptLog(b *view.Broker, name string) {
	b.Corrupted, b.CorruptLogs = true, append(b.CorruptLogs, name)
}

// EndCorruption records that the broker's disk was repaired or replaced.
func (m *Obligations) EndCorruption(b *view.Broker) {
	b.WasCorrupted, b.Corrupted, b.LostSyncedData = b.MayHaveLostBytes(), false, false
}

// LoseDisk records that a broker that is not running has an empty disk.
func (m *Obligations) LoseDisk(b *view.Broker) {
	b.LostDirectory, b.LostMetadataEnd = b.DirectoryID, m.DurableEnd(b, view.MetadataKey)
	b.Formatted, b.HasNewDisk = false, true
	for _, d := range m.Damages {
		d.IsOnLostDisk = d.IsOnLostDisk || d.Broker == b
	}
	m.EndCorruption(b)
	m.ReleasePromises(b)
}

// LoseRegisteredDisk records the broker epoch in which a broker loses its disk. Until it registers
// again, an ISR may name its old process. That holds even if it is fenced now, because a delayed
// heartbeat and a delayed fetch can still bring that process back.
func (m *Obligations) LoseRegisteredDisk(b *view.Broker) { b.DiskLostInEpoch = m.RegisteredEpoch(b.ID) }

// HasOnlyLostMembers reports whether all ISR and ELR members of the partition have lost their disks.
func (m *Obligations) HasOnlyLostMembers(p *metadata.Partition) bool {
	return !slices.ContainsFunc(slices.Concat(p.ISR, p.ELR), func(id int32) bool { return !m.HasUndetectedDiskLoss(m.Broker(id)) })
}

// EndLosses ends the exemption of each broker that has lost records and has since left every ISR and
// ELR. It reports whether there was one.
func (m *Obligations) EndLosses() (hasEnded bool) {
	for _, b := range m.Brokers {
		isMember := func(p *metadata.Partition) bool { return p.IsInISROrELR(b.ID) }
		if b.LostAckedData && !m.IsRewound(b) && !m.AnyPartition(isMember) {
			b.LostAckedData, hasEnded = false, true
			m.ReleasePromises(b, view.MetadataKey) // the metadata log is always synced
		}
	}
	return hasEnded
}

// EndRewind ends the exemption of the rewound broker if it has registered again, has no unverified
// replica, and has recovered from any damage. It returns what has ended, or nil.
func (m *Obligations) EndRewind() *view.Rewound {
	r := m.Rewound
	if r == nil {
		return nil
	}
	b := r.Broker
	if registered, ok := m.Image.Brokers.Get(b.ID); ok && registered.Epoch == r.Epoch {
		return nil
	}
	if m.AnyPartition(func(p *metadata.Partition) bool { return p.IsUnverified(b.ID) }) {
		return nil
	}
	if d := r.Damage; d != nil {
		hasMetadata := m.DurableEnd(b, view.MetadataKey) >= d.MetadataEnd && (!m.IsVoter(b.ID) || m.IsCurrentVoter(b))
		if b.Starts == r.Starts || !b.IsRepaired() || !hasMetadata {
			return nil
		}
		m.EndCorruption(b)
	}
	b.LostAckedData, m.Rewound = false, nil
	return r
}
