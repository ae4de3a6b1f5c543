package core

import (
	"barnabas/core/env"
	"barnabas/core/quorum"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// rebuildMetadata implements storage.Options.RebuildMetadata. Without the journal, the metadata may be
// older than the partition logs and the clients. So the node recovers like a stale controller, which
// begins a new history (rules S31, S50, S51).
func rebuildMetadata(t *task.Task, e env.Env, d *storage.Directory) error {
	s, err := quorum.ReadSurvivor(t, d)
	if err != nil {
		return err
	}
	if s.Err != nil {
		return s.Err
	}
	return (&quorum.Recovery{Source: s, Survivors: []*quorum.Survivor{s}}).Write(t, e, d)
}
