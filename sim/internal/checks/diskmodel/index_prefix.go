package diskmodel

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"barnabas/sim/internal/checks/diskformat"
)

const indexEntryBytes = 8

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checkIndexPrefix checks the last entry of the index prefix that a checkpoint saves for the active
// segment (rule J19). A restart would trust the entry, so it must name a batch that is synced, and
// committed so that a truncation keeps it.
func (m *Monitor) checkIndexPrefix(who string, l *diskformat.LogState) {
	if len(l.Segments) == 0 || !m.isIntact(l.Name) {
		return
	}
	s := &l.Segments[len(l.Segments)-1]
	size := int64(s.IndexEntries) * indexEntryBytes
	if size == 0 {
		return
	}
	index := m.read(m.open(fmt.Sprintf("%s/%020d.index", l.Name, s.Base), live), 0, size)
	if int64(len(index)) < size || ^crc32.Checksum(index, castagnoli) != s.IndexSum {
		return // the checksum is that of a complete index, or a restart would discard the prefix
	}
	last := index[size-indexEntryBytes:]
	offset, position := s.Base+int64(binary.BigEndian.Uint32(last)), int64(binary.BigEndian.Uint32(last[4:]))
	if offset >= l.SyncedEnd || position >= s.Size {
		m.reportf(NotDurable,
			"%s saves an index entry of %s for offset %d at position %d, but the synced end is %d and the size %d (rule J19)",
			who, l.Name, offset, position, l.SyncedEnd, s.Size)
		return
	}
	if offset >= max(l.Floor, l.LocalStart) {
		m.reportf(Inconsistent, "%s saves an index entry of %s for offset %d, but the high watermark is %d (rule J19)",
			who, l.Name, offset, l.Floor)
	}
}
