package disk

import (
	"maps"
	"slices"
	"sync"

	"barnabas/core/task"
)

// fileSystems holds a descriptor on each file system that SyncAll covers: that of a locked
// directory, and any other on which a file is opened afterward, because a partition directory may
// be a symbolic link or a mount point. The kernel reports the writes that were lost since a
// descriptor was opened, so each is kept from before the first write.
type fileSystems struct {
	mutex       sync.Mutex
	descriptors map[uint64]int // by device
	failure     error          // the first failed sync of any kind
}

// SyncAll makes every completed change below the locked directories durable.
func (d *Disk) SyncAll() *task.Pending[task.Done] {
	o := d.newRequest("sync", (*request).syncAll)
	o.path = "the file system"
	return o.start(&d.syncs)
}

func (o *request) syncAll() error {
	if o.disk.noSync {
		return nil
	}
	s := &o.disk.fileSystems
	s.mutex.Lock()
	descriptors := slices.Collect(maps.Values(s.descriptors))
	s.mutex.Unlock()
	for _, descriptor := range descriptors {
		if err := syncFileSystem(descriptor); err != nil {
			return syncError{err}
		}
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.failure
}

// addLocked adds the file system of a lock file.
func (s *fileSystems) addLocked(descriptor int) error {
	status, err := fstat(descriptor)
	if err != nil {
		return err
	}
	s.mutex.Lock()
	if s.descriptors == nil {
		s.descriptors = make(map[uint64]int)
	}
	s.mutex.Unlock()
	return s.addOpened(status.device, descriptor)
}

// addOpened adds the file system of an open file, unless no directory is locked yet.
func (s *fileSystems) addOpened(device uint64, descriptor int) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if _, ok := s.descriptors[device]; ok || s.descriptors == nil {
		return nil
	}
	duplicate, err := dup(descriptor)
	if err == nil {
		s.descriptors[device] = duplicate
	}
	return err
}

// fail records a failed sync.
func (s *fileSystems) fail(err error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.failure == nil {
		s.failure = err
	}
}

func (s *fileSystems) close() {
	for _, descriptor := range s.descriptors {
		closeDescriptor(descriptor)
	}
	s.descriptors = nil
}
