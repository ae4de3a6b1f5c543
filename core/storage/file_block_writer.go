package storage

import (
	"barnabas/core/env"
	"barnabas/core/task"
)

// blockWriter writes a new file from its start in whole blocks, which bypass the page cache. Otherwise
// the final sync would flush the whole file at once, and commits would wait behind it (rule A12).
type blockWriter struct {
	position  int64  // the bytes written so far
	unwritten []byte // the bytes that follow
}

// blockWriteDivisor is the ratio of a scan's read size to the smallest write of a blockWriter.
const blockWriteDivisor = 4

// write appends p to a file of the log. After an error, the file must be discarded.
func (w *blockWriter) write(t *task.Task, l *Log, file env.File, p []byte) error {
	for disk := l.directory.env.Disk; ; {
		size := min(len(w.unwritten)+len(p), roundUp(l.scanBytes())) &^ (env.BlockBytes - 1)
		if size < l.scanBytes()/blockWriteDivisor {
			w.unwritten = append(w.unwritten, p...)
			return nil
		}
		blocks := disk.Buffer(size)
		taken := copy(blocks[copy(blocks, w.unwritten):], p)
		w.unwritten, p = w.unwritten[:0], p[taken:]
		_, err := file.WriteAt(blocks, w.position).Take(t)
		disk.FreeBuffer(blocks)
		if err != nil {
			return err
		}
		w.position += int64(size)
	}
}

// sync writes the rest of the file, and makes all of it durable.
func (w *blockWriter) sync(t *task.Task, file env.File) error {
	if len(w.unwritten) > 0 {
		if _, err := file.WriteAt(w.unwritten, w.position).Take(t); err != nil {
			return err
		}
	}
	_, err := file.Sync().Take(t)
	return err
}
