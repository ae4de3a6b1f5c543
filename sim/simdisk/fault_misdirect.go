package simdisk

import (
	"slices"

	"barnabas/core/env"
)

// misdirect makes an operation access the wrong block (fault D10). If no other block exists, the
// operation runs normally.
func (m *Machine) misdirect(o *operation) {
	switch o.kind {
	case OpReadAt:
		m.misdirectRead(o)
	case OpWriteSync:
		m.misdirectWrite(o)
	case OpSync:
		m.misdirectSync(o)
	}
}

// chooseOtherBlock chooses a random durable nonzero block outside the range [from, to) of the
// operation's file.
func (m *Machine) chooseOtherBlock(o *operation, from, to int) (f *inode, block int, ok bool) {
	pattern := o.fault.Onto
	var choice []Target
	m.walk(true, func(path string, f *inode) {
		if f.isDir || pattern == "" && f != o.file || !Match(pattern, path) {
			return
		}
		for block := range f.slots {
			own := f == o.file && block >= from && block < to
			if !own && f.slots[block].durable() != nil && int64(block)*env.BlockBytes < f.durableSize {
				choice = append(choice, Target{path, block})
			}
		}
	})
	if len(choice) == 0 {
		return nil, 0, false
	}
	t := choice[m.randomPart(uint64(len(choice)), o, 1)]
	return m.findDurable(t.Path), t.Block, true
}

func (m *Machine) misdirectRead(o *operation) {
	if m.perform(o); o.err != nil || o.result == 0 {
		return
	}
	first, last := int(o.offset/env.BlockBytes), int((o.offset+o.result-1)/env.BlockBytes)
	f, block, ok := m.chooseOtherBlock(o, first, last+1)
	if !ok {
		return
	}
	bad := int64(first) + int64(m.randomPart(uint64(last-first)+1, o, 2))
	from := max(bad*env.BlockBytes, o.offset)
	to := min((bad+1)*env.BlockBytes, o.offset+o.result)
	p := o.buf[from-o.offset : to-o.offset]
	before := slices.Clone(p)
	f.slots[block].durable().copyTo(p, int(from%env.BlockBytes))
	if !slices.Equal(before, p) {
		m.markFired(o.fault)
	}
}

// misdirectWrite applies a direct write, but sends one of its blocks to the wrong location.
func (m *Machine) misdirectWrite(o *operation) {
	first := int(o.offset / env.BlockBytes)
	f, block, ok := m.chooseOtherBlock(o, first, first+len(o.blocks))
	if !ok {
		m.perform(o)
		return
	}
	lost := int(m.randomPart(uint64(len(o.blocks)), o, 2))
	p := o.blocks[lost].share()
	o.file.ensureSlots(first + lost + 1)
	kept := o.file.slots[first+lost].durable().share()
	o.blocks[lost] = kept
	if m.perform(o); o.err != nil {
		return
	}
	m.recordCorruption(o.file, first+lost, blockCorruption{"D10", p, false})
	m.corruptBlock(f, block, p, "D10")
	m.markFired(o.fault)
	if o.fault.Witnessed {
		m.misdirectedWrites = append(m.misdirectedWrites, misdirectedWrite{o.file, first + lost, m.clock})
	}
}

// misdirectedWrite is a misdirected block of a direct write that no later write to the file has
// confirmed yet. See Rule.Witnessed.
type misdirectedWrite struct {
	file  *inode
	block int
	clock uint64
}

// confirmMisdirectedWrites is called for each successful direct write. It confirms the misdirected
// writes to the same file that had completed before o was submitted.
func (m *Machine) confirmMisdirectedWrites(o *operation) {
	m.misdirectedWrites = slices.DeleteFunc(m.misdirectedWrites, func(s misdirectedWrite) bool { return s.file == o.file && s.clock <= o.submitClock })
}

// undoUnconfirmedMisdirects writes unconfirmed misdirected blocks to their intended location.
func (m *Machine) undoUnconfirmedMisdirects() {
	for _, s := range m.misdirectedWrites {
		if h, ok := s.file.corruption.Get(s.block); ok && h.fault == "D10" && s.block < len(s.file.slots) && s.file.slots[s.block].dirty == nil {
			m.putDurable(s.file, s.block, h.original.share())
			s.file.clearCorruption(s.block)
		}
	}
	m.misdirectedWrites = nil
}

// misdirectSync syncs a file, but sends one block to the wrong location. Reads see the correct data
// until a power loss.
func (m *Machine) misdirectSync(o *operation) {
	f := o.file
	slices.Sort(f.dirtyBlocks)
	var choice []int
	for _, block := range slices.Compact(f.dirtyBlocks) {
		if d := f.slots[block].dirty; d != nil && d.versions[len(d.versions)-1].clock <= o.submitClock {
			choice = append(choice, block)
		}
	}
	if len(choice) == 0 {
		m.perform(o)
		return
	}
	lost := choice[m.randomPart(uint64(len(choice)), o, 2)]
	other, block, ok := m.chooseOtherBlock(o, lost, lost+1)
	if ok {
		d := f.slots[lost].dirty
		last := &d.versions[len(d.versions)-1]
		last.markedClean, d.fakeSyncedClock = true, last.clock
		m.corruptBlock(other, block, last.page.share(), "D10")
		m.markFired(o.fault)
	}
	m.perform(o)
}
