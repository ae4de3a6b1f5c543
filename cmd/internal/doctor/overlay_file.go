package doctor

import (
	"errors"
	"io"
	"os"

	"barnabas/core/env"
	"barnabas/core/task"
)

// overlayInode is the content of a file in the overlay: a prefix of the real file, and the blocks
// written over it.
type overlayInode struct {
	path     string // the real file; "" if there is none
	size     int64
	realSize int64            // length of the real file's visible prefix
	blocks   map[int64][]byte // by block number; immutable once stored
}

// zeroBlock is shared by all zero blocks, because a new journal segment is filled with them.
var zeroBlock = make([]byte, env.BlockBytes)

// overlayFile is an open handle to an overlayInode.
type overlayFile struct {
	disk *overlayDisk
	*overlayInode
	real *os.File // nil if the file exists only in memory
}

// Size returns the size in the overlay.
func (f *overlayFile) Size() *task.Pending[int64] { return complete(f.disk, f.size, nil) }

// Modified returns the real file's modification time, or 0.
func (f *overlayFile) Modified() *task.Pending[env.Timestamp] {
	if f.real == nil {
		return complete(f.disk, env.Timestamp(0), nil)
	}
	status, err := f.real.Stat()
	if err != nil {
		return complete(f.disk, env.Timestamp(0), err)
	}
	return complete(f.disk, env.Timestamp(status.ModTime().UnixMilli()), nil)
}

// ReadAt reads the written blocks, and the real file elsewhere.
func (f *overlayFile) ReadAt(p []byte, offset int64) *task.Pending[int] {
	n, err := f.read(p, offset)
	return complete(f.disk, n, err)
}

// ReadCached is ReadAt.
func (f *overlayFile) ReadCached(p []byte, offset int64) *task.Pending[int] {
	return f.ReadAt(p, offset)
}

func (f *overlayFile) read(p []byte, offset int64) (int, error) {
	if offset >= f.size {
		return 0, nil
	}
	p = p[:min(int64(len(p)), f.size-offset)]
	clear(p)
	if f.real != nil && offset < f.realSize {
		_, err := f.real.ReadAt(p[:min(int64(len(p)), f.realSize-offset)], offset)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, errors.Join(env.ErrIO, err)
		}
	}
	if len(f.blocks) == 0 {
		return len(p), nil
	}
	for number := offset / env.BlockBytes; number*env.BlockBytes < offset+int64(len(p)); number++ {
		if block := f.blocks[number]; block != nil {
			from := number*env.BlockBytes - offset
			copy(p[max(from, 0):], block[max(-from, 0):])
		}
	}
	return len(p), nil
}

// View returns a copy of the range.
func (f *overlayFile) View(offset int64, size int, inspect env.ViewInspector) *task.Pending[env.View] {
	return env.CopyView(f.disk.loop, f.disk, f, offset, size, inspect)
}

// WriteAt keeps p in memory.
func (f *overlayFile) WriteAt(p []byte, offset int64) *task.Pending[task.Done] {
	return f.disk.done(f.write(p, offset))
}

// WriteParts keeps the parts in memory.
func (f *overlayFile) WriteParts(parts [][]byte, offset int64) *task.Pending[task.Done] {
	var err error
	for _, p := range parts {
		err = errors.Join(err, f.write(p, offset))
		offset += int64(len(p))
	}
	return f.disk.done(err)
}

// WriteCached keeps p in memory.
func (f *overlayFile) WriteCached(p []byte, offset int64) *task.Pending[task.Done] {
	return f.disk.done(f.write(p, offset))
}

// WriteSync keeps p in memory.
func (f *overlayFile) WriteSync(p []byte, offset int64) *task.Pending[task.Done] {
	return f.disk.done(f.write(p, offset))
}

func (f *overlayFile) write(p []byte, offset int64) error {
	if f.blocks == nil {
		f.blocks = make(map[int64][]byte)
	}
	for len(p) > 0 {
		number, within := offset/env.BlockBytes, int(offset%env.BlockBytes)
		n := min(len(p), env.BlockBytes-within)
		block := zeroBlock
		if n < env.BlockBytes || !isZeros(p[:n]) {
			block = make([]byte, env.BlockBytes)
			if _, err := f.read(block, number*env.BlockBytes); err != nil {
				return err
			}
			copy(block[within:], p[:n])
		}
		f.blocks[number] = block
		p, offset = p[n:], offset+int64(n)
		f.size = max(f.size, offset)
	}
	return nil
}

func isZeros(p []byte) bool {
	for _, b := range p {
		if b != 0 {
			return false
		}
	}
	return true
}

// Truncate sets the length in memory.
func (f *overlayFile) Truncate(size int64) *task.Pending[task.Done] {
	f.realSize = min(f.realSize, size)
	for number, block := range f.blocks {
		switch keep := size - number*env.BlockBytes; {
		case keep <= 0:
			delete(f.blocks, number)
		case keep < env.BlockBytes:
			f.blocks[number] = append(append([]byte(nil), block[:keep]...), zeroBlock[keep:]...)
		}
	}
	f.size = size
	return f.disk.done(nil)
}

// Sync is a no-op.
func (f *overlayFile) Sync() *task.Pending[task.Done] { return f.disk.done(nil) }

// Close closes the real file.
func (f *overlayFile) Close() {
	if f.real != nil {
		_ = f.real.Close()
	}
}

func (*overlayFile) InPageCache(int64, int) bool { return false }

func (*overlayFile) TakeDeviceReads() (bytes int64, isKnown bool) { return 0, false }
