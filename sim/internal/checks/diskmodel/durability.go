package diskmodel

import "barnabas/sim/internal/checks/diskformat"

// checkDurabilityEntry checks that a process journals its durability before its first append (rule J17).
// The next process concludes from the entry whether a crash may have lost acknowledged records.
func (m *Monitor) checkDurabilityEntry(c *commit) {
	for i := 0; i < len(c.entries) && !m.journal.hasDurability; i++ {
		switch e := &c.entries[i]; e.Kind {
		case diskformat.Durability:
			m.journal.hasDurability = true
			if isReplicated := e.Base != 0; isReplicated != m.IsReplicated {
				m.reportf(Inconsistent, "journal commit %d has another durability than the process (rule J17)", c.Sequence)
			}
		case diskformat.Append, diskformat.Filed, diskformat.Written:
			m.journal.hasDurability = true
			m.reportf(Inconsistent, "journal commit %d appends before the process has journaled its durability (rule J17)", c.Sequence)
		}
	}
}
