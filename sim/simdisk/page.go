package simdisk

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	"barnabas/core/env"
)

// blockData is the full contents of one block.
type blockData [env.BlockBytes]byte

var zeros blockData

// page stores one block without its trailing zeros, which are common in journal blocks. A page is
// immutable once it is part of a file. A nil page is all zeros.
type page struct {
	bytes  []byte
	sum    uint32 // checksum of the whole block; set when the page is shared
	shared bool   // may belong to several machines, so it is never recycled
}

// copyTo fills to with the block's contents, starting at offset from.
func (p *page) copyTo(to []byte, from int) {
	n := 0
	if p != nil && from < len(p.bytes) {
		n = copy(to, p.bytes[from:])
	}
	clear(to[n:])
}

// data returns the block's full contents.
func (p *page) data() (b blockData) {
	p.copyTo(b[:], 0)
	return b
}

// equal reports whether the page has the given contents, which must be a whole block.
func (p *page) equal(to []byte) bool {
	if p == nil {
		return bytes.Equal(to, zeros[:])
	}
	n := len(p.bytes)
	return bytes.Equal(to[:n], p.bytes) && bytes.Equal(to[n:], zeros[n:])
}

// checksum hashes the block with a CRC, which is fast because the CPU computes it in hardware.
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

// share marks the page as shared, so that machines on different goroutines can use it.
func (p *page) share() *page {
	if p != nil && !p.shared {
		p.sum, p.shared = p.checksum(), true
	}
	return p
}

// pageSizeClasses are the allocation sizes of pages. Each has its own free list.
var pageSizeClasses = [...]int{128, 512, 1024, 2048, env.BlockBytes}

// pageSizeClass returns the index of the smallest class that fits size.
func pageSizeClass(size int) int {
	at := 0
	for pageSizeClasses[at] < size {
		at++
	}
	return at
}

// newPage returns a page with the given contents, padded with zeros, or nil if they are all zero.
func (m *Machine) newPage(from []byte) *page {
	if from = trimZeros(from); len(from) == 0 {
		return nil
	}
	return m.allocPage(from)
}

// allocPage returns a page with the given contents, padded with zeros. Unlike newPage, it never
// returns nil.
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

// freePage recycles a page that no file refers to.
func (m *Machine) freePage(p *page) {
	if p != nil && !p.shared {
		at := pageSizeClass(cap(p.bytes))
		m.freePages[at] = append(m.freePages[at], p)
	}
}

// trimZeros returns p without its trailing zeros.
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

// truncatePage returns a page like p but zeroed from the given offset on. It takes ownership of p.
func (m *Machine) truncatePage(p *page, from int) *page {
	if p == nil || len(p.bytes) <= from {
		return p
	}
	c := m.allocPage(p.bytes[:from])
	m.freePage(p)
	return c
}

// blockSlot is one block of a file: the live page that reads see, and the other states that a crash
// may leave.
type blockSlot struct {
	live  *page
	dirty *dirtyBlock // nil if live is durable
}

// durable returns the block's durable page.
func (s *blockSlot) durable() *page {
	if s.dirty != nil {
		return s.dirty.durable
	}
	return s.live
}

// dirtyBlock holds the unsynced versions of a block. The last one is live.
type dirtyBlock struct {
	durable         *page
	versions        []blockVersion
	fakeSyncedClock uint64 // clock of the newest version that a fake sync reported as durable, or 0
}

// blockVersion is a state that a block has had since the last sync.
type blockVersion struct {
	page        *page
	clock       uint64
	seq         uint64
	withResize  bool // written together with a size change; Ordered keeps both if it keeps the size
	truncation  bool // produced by a truncation rather than a write
	markedClean bool // a failed sync marked it clean, so later syncs skip it
}

// maxBlockVersions limits the unsynced versions of a block. Beyond it, intermediate versions are
// dropped.
const maxBlockVersions = 4

// putVersion makes v the live version of a block.
func (m *Machine) putVersion(f *inode, at int, v blockVersion) {
	f.ensureSlots(at + 1)
	s := &f.slots[at]
	if s.dirty == nil {
		s.dirty = &dirtyBlock{durable: s.live}
		f.dirtyBlocks = append(f.dirtyBlocks, at)
	} else if n := len(s.dirty.versions); n >= maxBlockVersions && m.mayDropVersion(f, s.dirty.versions[n-2].clock, s.dirty.versions[n-1].clock) {
		m.freePage(s.dirty.versions[n-2].page)
		s.dirty.dropVersions(n-2, n-1)
	}
	s.dirty.versions = append(s.dirty.versions, v)
	s.live = v.page
}

// dropVersions removes the versions in [from, to).
func (d *dirtyBlock) dropVersions(from, to int) {
	d.versions = append(d.versions[:from], d.versions[to:]...)
}

// putDurable makes p the live and durable page of a block, discarding all other versions.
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

// syncBlock makes the newest version as of submitClock durable. It reports whether unsynced
// versions remain.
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
