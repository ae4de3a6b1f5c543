package doctor

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"

	"barnabas/core"
	"barnabas/core/quorum"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/disk"
	"barnabas/net/host"
	"barnabas/net/textfile"
)

// readSurvivor reads the metadata of a stopped node without changing its directory.
func readSurvivor(dir string) (s *quorum.Survivor, err error) {
	if _, err := os.Stat(filepath.Join(dir, propertiesFile)); err != nil {
		return nil, fmt.Errorf("not a data directory: %w", err)
	}
	seen, err := disk.Inspect(dir)
	if err != nil {
		return nil, err
	}
	if seen.Locked != nil {
		return nil, fmt.Errorf("%w; stop all nodes first", seen.Locked)
	}
	_, err = (&doctor{dir: dir}).withRecovered(func(t *task.Task, found *recoveryResult) (err error) {
		s, err = quorum.ReadSurvivor(t, found.directory)
		return err
	})
	return s, err
}

// write archives the metadata logs, and then replaces the controller's.
func (plan *recoveryPlan) write() error {
	dir, err := filepath.Abs(plan.settings.DataDir())
	if err != nil {
		return err
	}
	h := host.New(host.Options{})
	files := disk.New(h.Loop(), func(in task.Input) { h.Post(in, true) }, disk.Options{Dir: dir})
	h.AtEnd(files.Stop)
	e := h.Env(files, nil)
	return runTask(h, func(t *task.Task) error {
		d, err := storage.Open(t, e, core.StorageOptions(core.Options{
			Settings: plan.settings, Dir: filepath.ToSlash(dir), ClusterID: plan.Source.ClusterID, OpenFilesMax: disk.DescriptorsMax() / 2,
		}))
		if err != nil {
			return err
		}
		if err := plan.archive(); err != nil {
			return err
		}
		// A crashed directory is left as after a crash. Closing it would discard its broker epoch,
		// and its replicas would leave the ISR (rule S10).
		if err := plan.Write(t, e, d); err != nil || !d.ClosedCleanly() {
			return err
		}
		return d.Close(t)
	})
}

func (plan *recoveryPlan) archivePath() string {
	name := plan.Snapshot()
	return filepath.Join(plan.settings.DataDir(), fmt.Sprintf("metadata-before-%d-%d.tar", name.End, name.Epoch))
}

// archive durably stores the metadata of every survivor.
func (plan *recoveryPlan) archive() error {
	file, err := os.OpenFile(plan.archivePath(), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	w := tar.NewWriter(file)
	for i, s := range plan.Survivors {
		err = errors.Join(err, archiveSurvivor(w, fmt.Sprintf("%d-node-%d/", i+1, s.NodeID), plan.dirs[i], s))
	}
	if err := errors.Join(err, w.Close(), file.Sync(), file.Close()); err != nil {
		return err
	}
	return disk.SyncDir(plan.settings.DataDir())
}

// archiveSurvivor adds the files of a metadata log, and its replayed batches, which after a crash
// may be only in the journal.
func archiveSurvivor(w *tar.Writer, prefix, dir string, s *quorum.Survivor) error {
	add := func(name string, content []byte) error {
		err := w.WriteHeader(&tar.Header{Name: prefix + name, Mode: 0o600, Size: int64(len(content))})
		if err == nil {
			_, err = w.Write(content)
		}
		return err
	}
	entries, err := os.ReadDir(filepath.Join(dir, quorum.LogName))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	const maxSegmentBytes = math.MaxInt32
	for _, entry := range entries {
		content, err := textfile.ReadBytes(filepath.Join(dir, quorum.LogName, entry.Name()), maxSegmentBytes)
		if err != nil && s.Err == nil { // otherwise the plan has reported the log as unreadable
			return err
		}
		if err := add(entry.Name(), content); err != nil {
			return err
		}
	}
	return add("replayed.log", bytes.Join(s.Batches, nil))
}
