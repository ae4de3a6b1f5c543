package env

import "barnabas/core/task"

// View is a range of a file in memory. It stays unchanged until Release, even if the file is
// written, truncated or removed.
type View interface {
	// Bytes must only be passed to system calls, such as a socket write. They may be memory-mapped,
	// so reading them directly can crash the process on a device error. Use Found
	// instead.
	Bytes() []byte
	// Found returns what the ViewInspector, which a disk worker ran on the bytes, returned.
	Found() any
	// Release frees the view. Call it once, on the loop.
	Release()
}

// ViewInspector examines the bytes of a View off the loop.
type ViewInspector func(p []byte) (found any, err error)

// CopyView implements File.View by reading into a buffer, for disks without memory mapping.
func CopyView(loop *task.Loop, disk Disk, file File, offset int64, size int, inspect ViewInspector) *task.Pending[View] {
	skip := int(offset % BlockBytes)
	memory := disk.Buffer(skip + size)
	viewed := task.NewPending[View](loop)
	file.ReadAt(memory, offset-int64(skip)).Then(func(n int, err error) {
		v := &copiedView{disk: disk, memory: memory}
		if err == nil {
			v.bytes = memory[min(skip, n):min(skip+size, n)]
			v.inspected, err = inspect(v.bytes)
		}
		if err != nil {
			v.Release()
			viewed.Complete(nil, err)
			return
		}
		viewed.Complete(v, nil)
	})
	return viewed
}

// copiedView is a View backed by Disk.Buffer.
type copiedView struct {
	disk      Disk
	memory    []byte
	bytes     []byte
	inspected any
}

func (v *copiedView) Bytes() []byte { return v.bytes }

func (v *copiedView) Found() any { return v.inspected }

func (v *copiedView) Release() { v.disk.FreeBuffer(v.memory) }
