package simdisk

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	"barnabas/core/env"
)

// blockData is all bytes of one block of a file.
type blockData [env.BlockBytes]byte

var zeros blockData

// page is the bytes of one block, without the zeros at its end, of which most blocks of a journal have many. It does not
// change once it is in a file. A nil page is all zeros.
type page struct {
	bytes  []byte
	sum    uint32 // of the whole block, once it is shared
	shared bool   // several machines have it: nobody recycles it
}

// copyTo fills p with the block's bytes from an offset on.
func (p *page) copyTo(to []byte, from int) {
	n := 0
	if p != nil && from < len(p.bytes) {
		n = copy(to, p.bytes[from:])
	}
	clear(to[n:])
}

// data returns the block's bytes.
func (p *page) data() (b blockData) {
	p.copyTo(b[:], 0)
	return b
}

// equal says whether the block has these bytes. Requires: p is a whole block.
func (p *page) equal(to []byte) bool {
	if p == nil {
		return bytes.Equal(to, zeros[:])
	}
	n := len(p.bytes)
	return bytes.Equal(to[:n], p.bytes) && bytes.Equal(to[n:], zeros[n:])
}

// checksum uses the checksum because the machine computes it itself, at many bytes a cycle.
func (p *page) checksum() uint32 {
	switch {
	case p == nil:
		return 0
	case p.shared:
		return p.sum
	}
	return crc32.Update(crc32.Checksum(p.bytes, castagnoli), castagnoli, zeros[len(p.bytes):])
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// share makes the page fit to be in several machines, which may be used by different threads from then on.
func (p *page) share() *page {
	if p != nil && !p.shared {
		p.sum, p.shared = p.checksum(), true
	}
	return p
}

// pageSizeClasses are the sizes of the memory of pages; free ones are kept apart by them.
var pageSizeClasses = [...]int{128, 512, 1024, 2048, env.BlockBytes}

// pageSizeClass returns the number of the smallest size that is enough.
func pageSizeClass(size int) int {
	at := 0
	for pageSizeClasses[at] < size {
		at++
	}
	return at
}

// newPage returns a page with these bytes, padded with zeros; nil when all are zero.
func (m *Machine) newPage(from []byte) *page {
	if from = trimZeros(from); len(from) == 0 {
		return nil
	}
	return m.allocPage(from)
}

// allocPage is newPage that returns a page also for zeros.
func (m *Machine) allocPage(from []byte) *page {
	from = trimZeros(from)
	at := pageSizeClass(len(from))
	free := m.freePages[at]
	last := len(free) - 1
	if last < 0 {
		p := &page{bytes: make([]byte, len(from), pageSizeClasses[at])}
		copy(p.bytes, from)
		return p
	}
	p := free[last]
	m.freePages[at] = free[:last]
	p.bytes = append(p.bytes[:0], from...)
	return p
}

// freePage recycles a page that no file has any more.
func (m *Machine) freePage(p *page) {
	if p != nil && !p.shared {
		at := pageSizeClass(cap(p.bytes))
		m.freePages[at] = append(m.freePages[at], p)
	}
}

// trimZeros returns p up to its last byte that is not zero.
func trimZeros(p []byte) []byte {
	for len(p) >= sectorBytes && bytes.Equal(p[len(p)-sectorBytes:], zeros[:sectorBytes]) {
		p = p[:len(p)-sectorBytes]
	}
	for len(p) >= 8 && binary.LittleEndian.Uint64(p[len(p)-8:]) == 0 {
		p = p[:len(p)-8]
	}
	for len(p) > 0 && p[len(p)-1] == 0 {
		p = p[:len(p)-1]
	}
	return p
}

// truncatePage returns the page with zeros from an offset on. It gives p up.
func (m *Machine) truncatePage(p *page, from int) *page {
	if p == nil || len(p.bytes) <= from {
		return p
	}
	c := m.allocPage(p.bytes[:from])
	m.freePage(p)
	return c
}

// blockSlot is one block of a file: what reads see, and what else a crash may leave.
type blockSlot struct {
	live  *page
	dirty *dirtyBlock // nil when live is stable
}

// durable returns the block's state that survives for sure.
func (s *blockSlot) durable() *page {
	if s.dirty != nil {
		return s.dirty.durable
	}
	return s.live
}

// dirtyBlock is a block with unsynced versions, of which the last is live.
type dirtyBlock struct {
	durable         *page
	versions        []blockVersion
	fakeSyncedClock uint64 // clock of the newest version of which a sync said wrongly that it is durable; 0: none
}

// blockVersion is one state of a block since the last sync.
type blockVersion struct {
	page        *page
	clock       uint64
	seq         uint64
	withResize  bool // it came with a change of the length: Ordered keeps or loses both
	truncation  bool // truncation, not data
	markedClean bool // a failed sync marked it clean: no sync writes it any more
}

// maxBlockVersions bounds a block's history; a block rewritten more often forgets the states in the middle.
const maxBlockVersions = 4

// putVersion makes p the live version of the file's block.
func (m *Machine) putVersion(f *inode, at int, v blockVersion) {
	f.ensureSlots(at + 1)
	s := &f.slots[at]
	if s.dirty == nil {
		s.dirty = &dirtyBlock{durable: s.live}
		f.dirtyBlocks = append(f.dirtyBlocks, at)
	} else if n := len(s.dirty.versions); n >= maxBlockVersions && !m.exhaustive {
		m.freePage(s.dirty.versions[n-2].page)
		s.dirty.dropVersions(n-2, n-1)
	}
	s.dirty.versions = append(s.dirty.versions, v)
	s.live = v.page
}

// dropVersions drops versions from the history.
func (d *dirtyBlock) dropVersions(from, to int) {
	d.versions = append(d.versions[:from], d.versions[to:]...)
}

// putDurable makes p the only version of the file's block.
func (m *Machine) putDurable(f *inode, at int, p *page) {
	f.ensureSlots(at + 1)
	s := &f.slots[at]
	if s.dirty == nil {
		m.freePage(s.live)
	} else {
		m.freePage(s.dirty.durable)
		for _, v := range s.dirty.versions {
			m.freePage(v.page)
		}
		s.dirty = nil
	}
	s.live = p
	f.clearCorruption(at)
}

// syncBlock makes the newest version as of mark stable and says whether unsynced ones are left.
func (m *Machine) syncBlock(f *inode, block int, submitClock uint64) bool {
	s := &f.slots[block]
	if s.dirty == nil {
		return false
	}
	at := len(s.dirty.versions) - 1
	for at >= 0 && s.dirty.versions[at].clock > submitClock {
		at--
	}
	if at < 0 || s.dirty.versions[at].markedClean {
		return true
	}
	m.freePage(s.dirty.durable)
	for _, v := range s.dirty.versions[:at] {
		m.freePage(v.page)
	}
	s.dirty.durable = s.dirty.versions[at].page
	if s.dirty.fakeSyncedClock <= s.dirty.versions[at].clock {
		s.dirty.fakeSyncedClock = 0
	}
	s.dirty.dropVersions(0, at+1)
	f.clearCorruption(block)
	if len(s.dirty.versions) > 0 {
		return true
	}
	s.dirty = nil
	return false
}
