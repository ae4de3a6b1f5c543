package journal

import (
	"bytes"
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// checkpointFiles reads and writes the two checkpoint files.
type checkpointFiles struct {
	disk       env.Disk
	dir        string
	chunkBytes int      // simhook.KnobCheckpointChunk
	sizes      [2]int64 // file sizes, where known
	contents   [2]checkpointContents
	written    int64 // bytes
}

// checkpointContents describes what this process last wrote to a checkpoint file. It is zero if that
// is unknown.
type checkpointContents struct {
	header     []byte
	state      stateSum
	increments int
}

func newCheckpointFiles(e env.Env, dir string) checkpointFiles {
	return checkpointFiles{disk: e.Disk, dir: dir, chunkBytes: e.Knobs.Of(simhook.KnobCheckpointChunk)}
}

// read returns a checkpoint file's header and state, and whether the file holds only zeros. It also
// reads and discards the space after the state, because an unreadable block there would fail a
// later write.
func (s *checkpointFiles) read(t *task.Task, name string) (p []byte, blank bool, err error) {
	file, err := s.disk.Open(s.dir+"/"+name, env.OpenExisting).Wait(t)
	if err != nil {
		return nil, false, err
	}
	defer file.Close()
	size, err := file.Size().Wait(t)
	if err != nil {
		return nil, false, err
	}
	chunk := make([]byte, min(size, int64(s.chunkBytes)))
	blank = true
	for at := int64(0); at < size; at += int64(len(chunk)) {
		n, err := file.ReadAt(chunk, at).Wait(t)
		if err != nil {
			return nil, false, err
		}
		if at == 0 {
			p = make([]byte, 0, min(CheckpointLength(chunk[:n]), size))
		}
		p = append(p, chunk[:min(n, cap(p)-len(p))]...)
		blank = blank && isZero(chunk[:n])
	}
	if mutant.On(mutant.CheckpointTooLargeToRead) && len(p) > s.chunkBytes {
		return nil, false, fmt.Errorf("%s has %d bytes, too many for a checkpoint", name, size)
	}
	return p, blank, nil
}

// checkpointGrowthBytes is the unit in which checkpoint files grow.
const checkpointGrowthBytes = 64 << 10

// write writes the checkpoint to the older file and syncs it. Both files are first preallocated to
// twice its size, so that the next checkpoint fits on a full disk.
func (s *checkpointFiles) write(t *task.Task, c checkpoint) error {
	state := s.sumOf(t, &c)
	if err := s.preallocate(t, c.number+1, state.fileBytes()); err != nil {
		return err
	}
	if err := s.writeOne(t, &c, state); err != nil {
		return err
	}
	return SyncDir(t, s.disk, s.dir)
}

// sumOf returns the sum of the state that the checkpoint's file will have.
func (s *checkpointFiles) sumOf(t *task.Task, c *checkpoint) (sum stateSum) {
	if c.extends {
		sum = s.contents[c.number%2].state
	}
	return sum.add(t, c.state, s.chunkBytes)
}

// fileBytes returns the size of the state and its header.
func (s stateSum) fileBytes() int64 { return checkpointHeaderBytes + int64(s.bytes) }

// open opens the file for a checkpoint number and records its size.
func (s *checkpointFiles) open(t *task.Task, number uint64) (env.File, error) {
	file, err := s.disk.Open(s.dir+"/"+checkpointName(number), env.OpenCreate).Wait(t)
	if err != nil {
		return nil, err
	}
	size, err := file.Size().Wait(t)
	if err != nil {
		file.Close()
		return nil, err
	}
	s.sizes[number%2] = size
	return file, nil
}

// preallocate durably grows the file for a checkpoint number if it is shorter than length.
func (s *checkpointFiles) preallocate(t *task.Task, number uint64, length int64) error {
	if s.sizes[number%2] >= length {
		return nil
	}
	file, err := s.open(t, number)
	if err != nil {
		return err
	}
	defer file.Close()
	if s.sizes[number%2] >= length {
		return nil
	}
	if err := s.grow(t, file, number, length); err != nil {
		return err
	}
	_, err = file.Sync().Take(t)
	return err
}

// writeOne writes the checkpoint to its file and syncs it. state is the result of sumOf.
func (s *checkpointFiles) writeOne(t *task.Task, c *checkpoint, state stateSum) error {
	file, err := s.open(t, c.number)
	if err != nil {
		return err
	}
	defer file.Close()
	old, now := s.contents[c.number%2], checkpointContents{header: c.encodeHeader(state), state: state}
	s.contents[c.number%2] = checkpointContents{}
	if c.extends && (s.sizes[c.number%2] < old.state.fileBytes() || !startsWith(t, file, old.header)) {
		return ErrCannotExtend
	}
	if s.sizes[c.number%2] < state.fileBytes() {
		if err := s.grow(t, file, c.number, state.fileBytes()); err != nil && !errors.Is(err, env.ErrNoSpace) {
			return err
		}
	}
	pieces := [][]byte{now.header}
	if c.extends {
		// The increment is synced first, so that a crash leaves the file with its old checkpoint.
		now.increments = old.increments + 1
		err = s.writeAndSync(t, file, c.state, old.state.fileBytes())
	} else {
		pieces = append(pieces, c.state...)
	}
	if err == nil {
		err = s.writeAndSync(t, file, pieces, 0)
	}
	if err == nil {
		s.contents[c.number%2] = now
	}
	return err
}

// startsWith reports whether the file can be read and begins with the checkpoint header.
func startsWith(t *task.Task, file env.File, header []byte) bool {
	p := make([]byte, checkpointHeaderBytes)
	_, err := file.ReadAt(p, 0).Wait(t)
	return err == nil && bytes.Equal(p, header)
}

// writeAndSync writes the pieces from a position on, in writes of chunkBytes, and syncs the file.
func (s *checkpointFiles) writeAndSync(t *task.Task, file env.File, pieces [][]byte, at int64) error {
	left := 0
	for _, p := range pieces {
		left += len(p)
	}
	chunk := make([]byte, 0, min(left, s.chunkBytes))
	for _, p := range pieces {
		for len(p) > 0 {
			n := min(len(p), cap(chunk)-len(chunk))
			chunk, p, left = append(chunk, p[:n]...), p[n:], left-n
			if len(chunk) < cap(chunk) && left > 0 {
				continue
			}
			if _, err := file.WriteAt(chunk, at).Take(t); err != nil {
				return err
			}
			s.written += int64(len(chunk))
			at, chunk = at+int64(len(chunk)), chunk[:0]
		}
	}
	_, err := file.Sync().Take(t)
	return err
}

// grow appends zeros to the file until it can hold length bytes twice.
func (s *checkpointFiles) grow(t *task.Task, file env.File, number uint64, length int64) error {
	size := &s.sizes[number%2]
	room := (2*length + checkpointGrowthBytes - 1) / checkpointGrowthBytes * checkpointGrowthBytes
	zeros := make([]byte, min(room-*size, int64(s.chunkBytes)))
	for *size < room {
		p := zeros[:min(room-*size, int64(s.chunkBytes))]
		if _, err := file.WriteAt(p, *size).Take(t); err != nil {
			return err
		}
		*size += int64(len(p))
		s.written += int64(len(p))
	}
	return nil
}
