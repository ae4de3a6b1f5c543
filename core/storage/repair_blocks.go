package storage

import (
	"encoding/binary"
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// A patch shares its first and last block with intact batches, and a power loss can tear those
// blocks. They are therefore saved before the patch is written, and recovery writes them again
// (rule J22). Nothing else changes the segment file while they are saved.

// repairBlocksFile holds the saved blocks:
//
//	CRC of the rest uint32, name length uvarint, name of the segment file, its valid bytes int64,
//	and for each block its position int64 and its bytes
const repairBlocksFile = "repair-blocks"

// blockWrite is whole blocks and their position in a file.
type blockWrite struct {
	position int64
	blocks   []byte
}

func (w blockWrite) end() int64 { return w.position + int64(len(w.blocks)) }

// edges returns the first and the last block, which share the memory of w.
func (w blockWrite) edges() []blockWrite {
	last := len(w.blocks) - env.BlockBytes
	if last == 0 {
		return []blockWrite{w}
	}
	return []blockWrite{{w.position, w.blocks[:env.BlockBytes]}, {w.position + int64(last), w.blocks[last:]}}
}

// writeWithSavedEdges writes blocks durably into the segment file with this name, relative to the
// log directory. The file does not grow beyond its valid bytes. Errors: errSync, after which the
// directory is offline; other I/O errors, after which the intact batches are unchanged.
func (d *Directory) writeWithSavedEdges(t *task.Task, file *openFile, name string, validBytes int64, w blockWrite) error {
	d.repairBlocks.lock(t)
	defer d.repairBlocks.unlock()
	if err := d.journal.Failure(); err != nil {
		return err // recovery may need the blocks that are saved now
	}
	if mutant.On(mutant.RepairBlocksUnsaved) {
		return d.writeBlocks(t, file, validBytes, w)
	}
	path := d.options.Dir + "/" + repairBlocksFile
	saved, err := d.env.Disk.Open(path, env.OpenCreate).Wait(t)
	if err != nil {
		return err
	}
	defer saved.Close()
	if _, err = saved.WriteAt(encodeSavedBlocks(name, validBytes, w.edges()), 0).Wait(t); err == nil {
		_, err = saved.Sync().Wait(t)
	}
	if err == nil {
		err = d.syncDir(t, d.options.Dir)
	}
	if err == nil {
		err = d.writeBlocks(t, file, validBytes, w)
	}
	if !errors.Is(err, errSync) {
		failed := d.discardSavedBlocks(t, path, saved)
		if failed == nil {
			return err
		}
		err = fmt.Errorf("%w: %w", errSync, failed)
	}
	d.journal.Fail(err)
	return err
}

// discardSavedBlocks ensures that no recovery writes the saved blocks. It empties their file, which
// needs no file descriptor. If that lacks space, it syncs the file's removal instead.
func (d *Directory) discardSavedBlocks(t *task.Task, path string, saved env.File) error {
	_, err := d.remover().Truncate(removal.Derived, path, saved, 0).Wait(t)
	if err == nil {
		_, err = saved.Sync().Wait(t)
	}
	if err == nil {
		_, _ = d.remover().Remove(removal.Derived, path).Wait(t) // an empty file is harmless
	}
	if !lacksSpace(err) {
		return err
	}
	if _, err := d.remover().Remove(removal.Derived, path).Wait(t); err != nil {
		return err
	}
	return d.syncDir(t, d.options.Dir)
}

// writeBlocks writes and syncs blocks. It uses the page cache, in which a concurrent reader could
// otherwise leave the corrupt bytes. Any failed write, except for lack of space, is an errSync.
func (d *Directory) writeBlocks(t *task.Task, file *openFile, validBytes int64, w blockWrite) error {
	size, err := file.Size().Wait(t)
	if err != nil {
		return err
	}
	_, err = file.WriteCached(w.blocks, w.position).Wait(t)
	if size = max(size, validBytes); err == nil && w.end() > size {
		_, err = d.remover().Truncate(removal.Padding, file.path, file, size).Wait(t)
	}
	if err != nil && !errors.Is(err, env.ErrNoSpace) {
		return fmt.Errorf("%w: %w", errSync, err)
	}
	return errors.Join(err, d.files.sync(t, file))
}

func encodeSavedBlocks(name string, validBytes int64, blocks []blockWrite) []byte {
	w := protocol.NewWriter(nil)
	w.Uvarint(uint32(len(name)))
	w.Raw([]byte(name))
	w.Int64(validBytes)
	for _, b := range blocks {
		w.Int64(b.position)
		w.Raw(b.blocks)
	}
	return append(binary.BigEndian.AppendUint32(nil, record.Checksum(w.Buffer())), w.Buffer()...)
}

// restoreSavedBlocks writes the blocks again that a crash during a repair may have torn.
func (d *Directory) restoreSavedBlocks(t *task.Task) error {
	path := d.options.Dir + "/" + repairBlocksFile
	p, err := readFile(t, d.env.Disk, path, 3*env.BlockBytes)
	switch {
	case errors.Is(err, env.ErrNotExist):
		return nil
	case err != nil && !errors.Is(err, env.ErrIO) && !errors.Is(err, errTooLarge):
		return err
	case len(p) > 4 && binary.BigEndian.Uint32(p) == record.Checksum(p[4:]): // otherwise the patch had not begun
		if err := d.writeSavedBlocks(t, p[4:]); err != nil {
			return err
		}
	}
	if _, err := d.remover().Remove(removal.Derived, path).Wait(t); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	return d.syncDir(t, d.options.Dir)
}

func (d *Directory) writeSavedBlocks(t *task.Task, p []byte) error {
	const field = repairBlocksFile
	r := protocol.NewReader(p, 0)
	name, validBytes := string(r.Raw(int(r.Uvarint(field)), field)), r.Int64(field)
	file, err := d.files.acquire(t, d.options.Dir+"/"+name, env.OpenExisting)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer d.files.release(file)
	for r.Remaining() > 0 {
		w := blockWrite{r.Int64(field), r.Raw(env.BlockBytes, field)}
		if r.Err() != nil {
			return r.Err()
		}
		// Startup needs no free space (rule J15), and a block that needs some was never overwritten.
		if err := d.writeBlocks(t, file, validBytes, w); errors.Is(err, errSync) || err != nil && !errors.Is(err, env.ErrNoSpace) {
			return err
		}
	}
	return nil
}
