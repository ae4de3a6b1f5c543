package env

import "barnabas/core/task"

// View is a part of a file in memory. It stays what it is until Release, also when the file is written to or shortened, or loses its
// name.
type View interface {
	// Bytes are for calls of the system alone, such as those that send them: a program that reads them itself may be stopped by a
	// device that can't give them once more. What is to be known of them, inspect has found.
	Bytes() []byte
	// Found is what inspect returned.
	Found() any
	// Release gives the memory up. It is called once, on the loop.
	Release()
}

// ViewInspector is what a View's bytes are inspected with.
type ViewInspector func(p []byte) (found any, err error)

// CopyView is View for a disk that has nothing better than to read into memory of its own.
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

// copiedView is a View in memory from Buffer.
type copiedView struct {
	disk      Disk
	memory    []byte
	bytes     []byte
	inspected any
}

func (v *copiedView) Bytes() []byte { return v.bytes }

func (v *copiedView) Found() any { return v.inspected }

func (v *copiedView) Release() { v.disk.FreeBuffer(v.memory) }
