package simdisk

import "slices"

// Held is what the processes of a machine have taken from its disk, and not given back.
type Held struct {
	Memory  int      // bytes from Buffer
	Files   int      // that are open
	Removed []string // the paths by which those were opened that have no name any more
}

// Held returns that.
func (m *Machine) Held() (h Held) {
	for _, d := range m.disks {
		for _, u := range d.buffers.all {
			if u.used {
				h.Memory += len(u.memory)
			}
		}
		h.Files += len(d.open)
		for _, f := range d.open {
			if f.inode.links == 0 {
				h.Removed = append(h.Removed, f.path)
			}
		}
	}
	return h
}

// forget notes that a file is not open any more.
func (d *Disk) forget(f *File) {
	d.open = slices.DeleteFunc(d.open, func(other *File) bool { return other == f })
}
