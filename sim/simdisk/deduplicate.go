package simdisk

import "bytes"

// Deduplicate makes the machines share the memory of durable blocks with equal contents, such as
// those of a log that all of them replicate, and empties their free lists. It has no effect on the
// behavior of any disk.
func Deduplicate(machines ...*Machine) {
	byChecksum := make(map[uint32]*page)
	for _, m := range machines {
		clear(m.freePages[:])
		m.freeOps, m.freeBuffers = nil, nil
		for _, d := range m.disks {
			d.buffers.dropFree()
		}
		m.forEachInode(func(f *inode) {
			for i := range f.slots {
				s := &f.slots[i]
				if s.live == nil || s.dirty != nil {
					continue
				}
				sum := s.live.checksum()
				if first := byChecksum[sum]; first == nil {
					byChecksum[sum] = s.live
				} else if first != s.live && bytes.Equal(first.bytes, s.live.bytes) {
					s.live = first.share()
				}
			}
		})
	}
}
