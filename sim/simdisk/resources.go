package simdisk

import "slices"

// Resources is what the processes of a machine have taken from its disk, and not given back.
type Resources struct {
	Memory  int      // bytes from Buffer
	Files   int      // that are open
	Removed []string // the paths by which those were opened that have no name any more
}

// HeldResources returns that.
func (m *Machine) HeldResources() (h Resources) {
	for _, d := range m.disks {
		for _, u := range d.buffers.all {
			if u.inUse {
				h.Memory += len(u.memory)
			}
		}
		h.Files += len(d.openFiles)
		for _, f := range d.openFiles {
			if f.inode.links == 0 {
				h.Removed = append(h.Removed, f.path)
			}
		}
	}
	return h
}

// removeOpenFile notes that a file is not open any more.
func (d *Disk) removeOpenFile(f *File) {
	d.openFiles = slices.DeleteFunc(d.openFiles, func(other *File) bool { return other == f })
}
