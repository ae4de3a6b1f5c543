package doctor

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/disk"
	"barnabas/net/host"
)

// overlayDisk is a copy-on-write env.Disk over the real file system: writes stay in memory and are
// visible to later reads. Operations run synchronously on the loop, but complete in a later step,
// as env.Disk requires.
type overlayDisk struct {
	loop        *task.Loop
	post        func(task.Input)
	files       map[string]*overlayInode // opened, created or renamed files; nil if removed
	createdDirs map[string]bool
}

func newOverlayDisk(h *host.Host) *overlayDisk {
	return &overlayDisk{
		loop: h.Loop(), post: func(in task.Input) { h.Post(in, true) }, files: make(map[string]*overlayInode), createdDirs: make(map[string]bool),
	}
}

// complete returns a Pending that completes with value and err in a later step.
func complete[T any](d *overlayDisk, value T, err error) *task.Pending[T] {
	p := task.NewPending[T](d.loop)
	d.post(host.Call(func() { p.Complete(value, err) }))
	return p
}

func (d *overlayDisk) done(err error) *task.Pending[task.Done] { return complete(d, task.Done{}, err) }

// toEnvError adds the env error that core tests for to an OS error.
func toEnvError(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return errors.Join(env.ErrNotExist, err)
	}
	return err
}

// find returns the file at path, or env.ErrNotExist or an OS error.
func (d *overlayDisk) find(path string) (*overlayInode, error) {
	path = filepath.Clean(path)
	if f, known := d.files[path]; known {
		if f == nil {
			return nil, env.ErrNotExist
		}
		return f, nil
	}
	info, err := os.Stat(disk.NativePath(path))
	if err != nil {
		return nil, toEnvError(err)
	}
	if info.IsDir() {
		return nil, &fs.PathError{Op: "open", Path: path, Err: errors.New("is a directory")}
	}
	f := &overlayInode{path: path, size: info.Size(), realSize: info.Size()}
	d.files[path] = f
	return f, nil
}

// Open opens the real file read-only in every mode. Writes go to memory.
func (d *overlayDisk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	f, err := d.find(path)
	switch {
	case err == nil && mode == env.OpenNew:
		return complete[env.File](d, nil, env.ErrExist)
	case errors.Is(err, env.ErrNotExist) && (mode == env.OpenCreate || mode == env.OpenNew):
		f = &overlayInode{}
		d.files[filepath.Clean(path)] = f
	case err != nil:
		return complete[env.File](d, nil, err)
	}
	handle := &overlayFile{disk: d, overlayInode: f}
	if f.path != "" {
		if handle.real, err = os.Open(disk.NativePath(f.path)); err != nil {
			return complete[env.File](d, nil, toEnvError(err))
		}
	}
	return complete[env.File](d, handle, nil)
}

// List lists the real directory with the overlay's changes applied.
func (d *overlayDisk) List(dir string) *task.Pending[[]string] {
	entries, err := os.ReadDir(disk.NativePath(dir))
	if err != nil && !d.createdDirs[filepath.Clean(dir)] {
		return complete[[]string](d, nil, toEnvError(err))
	}
	names := make(map[string]bool)
	for _, e := range entries {
		names[e.Name()] = true
	}
	for path, f := range d.files {
		if filepath.Dir(path) == filepath.Clean(dir) {
			names[filepath.Base(path)] = f != nil
		}
	}
	maps.DeleteFunc(names, func(_ string, existing bool) bool { return !existing })
	return complete(d, slices.Sorted(maps.Keys(names)), nil)
}

// MkdirAll records the directory in memory. Files can be created at any path regardless.
func (d *overlayDisk) MkdirAll(dir string) *task.Pending[task.Done] {
	d.createdDirs[filepath.Clean(dir)] = true
	return d.done(nil)
}

// Rename renames a file in memory. It rejects directories, which recovery never renames.
func (d *overlayDisk) Rename(from, to string) *task.Pending[task.Done] {
	f, err := d.find(from)
	if err == nil {
		d.files[filepath.Clean(from)], d.files[filepath.Clean(to)] = nil, f
	}
	return d.done(err)
}

// Link renames the file, like a file system without hard links.
func (d *overlayDisk) Link(from, to string) *task.Pending[task.Done] { return d.Rename(from, to) }

// Remove hides the file from the overlay.
func (d *overlayDisk) Remove(path string) *task.Pending[task.Done] {
	_, err := d.find(path)
	if err == nil {
		d.files[filepath.Clean(path)] = nil
	}
	return d.done(err)
}

// SyncDir is a no-op.
func (d *overlayDisk) SyncDir(string) *task.Pending[task.Done] { return d.done(nil) }

// SyncAll is a no-op.
func (d *overlayDisk) SyncAll() *task.Pending[task.Done] { return d.done(nil) }

// Lock is a no-op: the doctor has already checked that the directory is not locked.
func (d *overlayDisk) Lock(string) *task.Pending[task.Done] { return d.done(nil) }

// Buffer allocates whole blocks. They need no alignment, because nothing reaches a device.
func (d *overlayDisk) Buffer(size int) []byte {
	return make([]byte, (size+env.BlockBytes-1)/env.BlockBytes*env.BlockBytes)
}

// FreeBuffer leaves the memory to the garbage collector.
func (d *overlayDisk) FreeBuffer([]byte) {}

// Checksum implements env.Disk.
func (d *overlayDisk) Checksum(p []byte) uint32 { return record.Checksum(p) }

// Describe reports a disk that is not durable.
func (d *overlayDisk) Describe() env.DiskDescription {
	return env.DiskDescription{FileSystem: "memory", Backend: "overlay", Write: "memory"}
}
