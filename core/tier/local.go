package tier

import (
	"errors"
	"fmt"

	"barnabas/core/internal/ioclass"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// readBatches returns at least one batch of the local log, and otherwise at most bytesMax. The
// caller must release the slice. It returns errObsolete if isObsolete holds at first or after a wait.
func (m *Manager) readBatches(
	t *task.Task, l *storage.Log, from record.Offset, bytesMax int, isObsolete func() bool,
) (*storage.Slice, error) {
	defer ioclass.Enter(t.Loop(), ioclass.Upload).Leave()
	for !isObsolete() {
		slice := &storage.Slice{}
		switch err := l.Read(slice, from, l.End(), bytesMax, true); {
		case err == nil && slice.Bytes > 0:
			return slice, nil
		case err == nil:
			return nil, fmt.Errorf("the log has no batch at offset %d", from)
		case !errors.Is(err, storage.ErrNotInMemory):
			return nil, err
		}
		load := l.Load(from)
		if load.IsDone() {
			t.Yield()
		}
		loaded := task.NewPending[task.Done](m.env.Loop) // other tasks may wait for the same load
		load.Then(loaded.Complete)
		if _, err := loaded.Wait(t); err != nil && !isObsolete() {
			return nil, err
		}
	}
	return nil, errObsolete
}
