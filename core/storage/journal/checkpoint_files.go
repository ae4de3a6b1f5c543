package journal

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// checkpointFiles reads and writes the two checkpoint files.
type checkpointFiles struct {
	disk       env.Disk
	dir        string
	chunkBytes int      // env.LimitCheckpointChunk
	sizes      [2]int64 // file sizes, where known
}

func newCheckpointFiles(e env.Env, dir string) checkpointFiles {
	return checkpointFiles{disk: e.Disk, dir: dir, chunkBytes: e.Limits.Of(env.LimitCheckpointChunk)}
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
	p := c.encode(t, s.chunkBytes)
	if err := s.preallocate(t, c.number+1, p); err != nil {
		return err
	}
	if err := s.writeOne(t, c.number, p); err != nil {
		return err
	}
	return SyncDir(t, s.disk, s.dir)
}

func lengthOf(pieces [][]byte) (length int64) {
	for _, p := range pieces {
		length += int64(len(p))
	}
	return length
}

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

// preallocate durably grows the file for a checkpoint number if the chunks do not fit in it.
func (s *checkpointFiles) preallocate(t *task.Task, number uint64, pieces [][]byte) error {
	if s.sizes[number%2] >= lengthOf(pieces) {
		return nil
	}
	file, err := s.open(t, number)
	if err != nil {
		return err
	}
	defer file.Close()
	if s.sizes[number%2] >= lengthOf(pieces) {
		return nil
	}
	if err := s.grow(t, file, number, pieces); err != nil {
		return err
	}
	_, err = file.Sync().Take(t)
	return err
}

// writeOne writes the chunks to the file for a checkpoint number and syncs it.
func (s *checkpointFiles) writeOne(t *task.Task, number uint64, pieces [][]byte) error {
	file, err := s.open(t, number)
	if err != nil {
		return err
	}
	defer file.Close()
	if s.sizes[number%2] < lengthOf(pieces) {
		if err := s.grow(t, file, number, pieces); err != nil && !errors.Is(err, env.ErrNoSpace) {
			return err
		}
	}
	at := int64(0)
	for _, p := range pieces {
		if _, err := file.WriteAt(p, at).Take(t); err != nil {
			return err
		}
		at += int64(len(p))
	}
	_, err = file.Sync().Take(t)
	return err
}

// grow appends zeros to the file until it can hold the chunks twice.
func (s *checkpointFiles) grow(t *task.Task, file env.File, number uint64, pieces [][]byte) error {
	size := &s.sizes[number%2]
	room := (2*lengthOf(pieces) + checkpointGrowthBytes - 1) / checkpointGrowthBytes * checkpointGrowthBytes
	zeros := make([]byte, min(room-*size, int64(s.chunkBytes)))
	for *size < room {
		p := zeros[:min(room-*size, int64(s.chunkBytes))]
		if _, err := file.WriteAt(p, *size).Take(t); err != nil {
			return err
		}
		*size += int64(len(p))
	}
	return nil
}
