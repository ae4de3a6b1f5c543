package restore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/disk"
	"barnabas/net/host"
	"barnabas/net/server"
)

// lostAndFound is the directory that a new ext4 volume has.
const lostAndFound = "lost+found"

// checkEmpty returns an error unless the directory is missing or empty, as a new volume is.
func checkEmpty(dir string) error {
	if err := server.CheckRestoreComplete(dir); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%w: choose another directory with --data", err)
	}
	for _, entry := range entries {
		if entry.Name() != lostAndFound {
			return fmt.Errorf("%s is not empty: it contains %q; choose a new or empty directory with --data", dir, entry.Name())
		}
	}
	return nil
}

// directoryWriter is a restore.Plan or a pointPlan.
type directoryWriter interface {
	Write(*task.Task, env.Env, storage.Options, *config.Settings) error
}

// beginDataDir marks an empty data directory with a file of the given contents. That file is durable
// before the first write and removed after the last, so that no broker starts on a part of the result.
func beginDataDir(settings *config.Settings, marker []byte) error {
	dir, err := filepath.Abs(settings.DataDir())
	if err != nil {
		return err
	}
	if err := checkEmpty(dir); err != nil { // again, because reading the store may have taken long
		return err
	}
	return createMarker(dir, marker)
}

// writeDataDir writes the plan to a marked data directory, and removes the marker.
func writeDataDir(plan directoryWriter, settings *config.Settings) error {
	dir, err := filepath.Abs(settings.DataDir())
	if err != nil {
		return err
	}
	h := host.New(host.Options{})
	files := disk.New(h.Loop(), func(in task.Input) { h.Post(in, true) }, disk.Options{Dir: dir})
	h.AtEnd(files.Stop)
	e := h.Env(files, nil)
	o := core.StorageOptions(core.Options{Settings: settings, Dir: filepath.ToSlash(dir), OpenFilesMax: disk.DescriptorsMax() / 2})
	if err := runTask(h, func(t *task.Task) error { return plan.Write(t, e, o, settings) }); err != nil {
		return err
	}
	if err := os.Remove(markerPath(dir)); err != nil {
		return err
	}
	return disk.SyncDir(dir)
}

// createMarker creates the directory with the marker in it. It fails if another restore has begun.
func createMarker(dir string, contents []byte) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	mode := disk.DirMode(dir)
	if err := os.Mkdir(dir, mode); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	marker, err := os.OpenFile(markerPath(dir), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode&0o666)
	if err != nil {
		return err
	}
	_, err = marker.Write(contents)
	return errors.Join(err, marker.Sync(), marker.Close(), disk.SyncDir(dir))
}
