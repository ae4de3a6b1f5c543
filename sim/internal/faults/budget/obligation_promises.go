package budget

import (
	"maps"
	"slices"

	"barnabas/core/record"
	"barnabas/sim/internal/checks/view"
)

// directory has the promises of one data directory, which outlive its processes.
type directory struct {
	promised map[view.LogKey]record.Offset // the durable end of each log
	// logNumbers identifies the logs of promised. A partition that is reassigned away and back has
	// a new log.
	logNumbers map[view.LogKey]uint64
	// reassigned has the logs that were no longer assigned to the broker when it last left this
	// directory.
	reassigned map[view.LogKey]bool
}

func (m *Obligations) directoryOf(b *view.Broker) *directory {
	d := m.mounted[b]
	if d == nil {
		d = &directory{promised: make(map[view.LogKey]record.Offset), logNumbers: make(map[view.LogKey]uint64)}
		m.mounted[b] = d
	}
	return d
}

// OpenLog must be called when a process has created or recovered a log. A new log has no promise.
func (m *Obligations) OpenLog(b *view.Broker, key view.LogKey, number uint64) {
	d := m.directoryOf(b)
	if before, known := d.logNumbers[key]; known && before != number {
		d.promised[key] = 0
	}
	d.logNumbers[key] = number
	delete(d.reassigned, key)
}

// Promised returns the offset up to which the broker's directory must keep the log.
func (m *Obligations) Promised(b *view.Broker, key view.LogKey) record.Offset {
	return m.directoryOf(b).promised[key]
}

// Promise raises Promised to the offset.
func (m *Obligations) Promise(b *view.Broker, key view.LogKey, end record.Offset) {
	d := m.directoryOf(b)
	d.promised[key] = max(d.promised[key], end)
}

// Retract lowers Promised to the offset.
func (m *Obligations) Retract(b *view.Broker, key view.LogKey, end record.Offset) {
	d := m.directoryOf(b)
	d.promised[key] = min(d.promised[key], end)
}

// Truncate records a follower's truncation. An ISR member may drop only uncommitted records.
func (m *Obligations) Truncate(b *view.Broker, key view.LogKey, end record.Offset) {
	m.Retract(b, key, end)
	m.dropUncommittedDamage(b, key, end)
	if m.IsInSync(b.ID, key) {
		m.Promise(b, key, m.Committed(key))
	}
}

// Recover records the end up to which a process has recovered a log, and returns the end that it had
// to recover. The broker may have left every ISR before it restarted, which ends LostAckedData.
func (m *Obligations) Recover(b *view.Broker, key view.LogKey, end record.Offset) (required record.Offset) {
	if b.LostAckedData || key == view.MetadataKey && b.LostSyncedData {
		m.Retract(b, key, end)
	}
	m.dropUncommittedDamage(b, key, end)
	return m.Promised(b, key)
}

// RequiredLogs returns the promises of the logs that must exist in the broker's directory. A replica
// that is out of sync may have been reassigned. So may one that is in sync only through the broker's
// other directory.
func (m *Obligations) RequiredLogs(b *view.Broker) map[view.LogKey]record.Offset {
	d, required := m.directoryOf(b), make(map[view.LogKey]record.Offset)
	for key, end := range d.promised {
		isNeeded := key == view.MetadataKey || m.IsInSync(b.ID, key) && !d.reassigned[key]
		if isNeeded && end > 0 && !b.LostAckedData {
			required[key] = end
		}
	}
	return required
}

// DurableEnd returns the durable end of a log on the broker, or its last known value if no process
// has the log.
func (m *Obligations) DurableEnd(b *view.Broker, key view.LogKey) record.Offset {
	if log := b.Log(key); log != nil {
		return log.DurableEnd()
	}
	return m.Promised(b, key)
}

// ReleasePromises discards the directory's promises when the cluster no longer relies on them,
// except for those of the kept logs.
func (m *Obligations) ReleasePromises(b *view.Broker, kept ...view.LogKey) {
	d := m.directoryOf(b)
	m.ReleaseSetAside(b)
	maps.DeleteFunc(d.promised, func(key view.LogKey, _ record.Offset) bool { return !slices.Contains(kept, key) })
	if !b.Alive() { // a running process keeps its logs, and their durable ends are observed again
		clear(d.logNumbers)
	}
}

// SwapDirectories must be called before a broker that is not running changes to its other directory,
// which is empty unless Broker.Unmounted is set. Each directory keeps its promises.
func (m *Obligations) SwapDirectories(b *view.Broker) {
	b.LostDirectory, b.LostMetadataEnd = b.DirectoryID, m.DurableEnd(b, view.MetadataKey)
	d := m.directoryOf(b)
	d.reassigned = make(map[view.LogKey]bool)
	for key := range d.promised {
		d.reassigned[key] = m.IsCluster() && m.Partition(key) != nil && !slices.Contains(m.Partition(key).Replicas, b.ID)
	}
	if b.Unmounted == nil {
		delete(m.unmounted, b)
	}
	m.mounted[b], m.unmounted[b] = m.unmounted[b], d
}
