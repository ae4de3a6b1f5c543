package storage

import (
	"errors"
	"strings"

	"barnabas/core/env"
	"barnabas/core/task"
)

// createDataDir creates the data directory if needed, and makes its name and those of all its
// ancestors durable. If one of those names were lost, so would be every acknowledged record.
func createDataDir(t *task.Task, disk env.Disk, dir string) error {
	file, err := disk.Open(dir+"/"+identityFile, env.OpenExisting).Wait(t)
	if err == nil {
		file.Close()
		return nil // the identity file is written only after those names are durable
	}
	if !errors.Is(err, env.ErrNotExist) {
		return err // the file may exist
	}
	return createDirDurably(t, disk, dir)
}

// createDirDurably creates a directory durably, ancestors first. If it fails, at most the deepest
// existing directory is not durable, and that one is empty.
func createDirDurably(t *task.Task, disk env.Disk, dir string) error {
	above := dir[:max(strings.LastIndexByte(dir, '/'), 0)]
	if above != "" {
		if err := createDirDurably(t, disk, above); err != nil {
			return err
		}
	}
	ours := false
	names, err := disk.List(dir).Wait(t)
	switch {
	case errors.Is(err, env.ErrNotExist):
		ours = true
		if _, err = disk.Rename(dir+renamingSuffix, dir).Wait(t); errors.Is(err, env.ErrNotExist) {
			_, err = disk.MkdirAll(dir).Wait(t)
		}
	case err == nil && len(names) == 0:
		ours, err = relinkDir(t, disk, dir, dir+renamingSuffix)
	case errors.Is(err, env.ErrPermission):
		err = nil // the unreadable directory's entries can still be opened by name
	}
	if err != nil {
		return err
	}
	if above == "" && strings.HasPrefix(dir, "/") {
		above = "/"
	}
	_, err = disk.SyncDir(above).Wait(t)
	if !ours && errors.Is(err, env.ErrPermission) {
		return nil // another user created it and is responsible for its durability
	}
	return err
}

// relinkDir renames a directory away and back, and reports whether that was possible. An
// earlier start may have created it and failed to sync its name. Later syncs prove nothing about
// that name unless it is changed again. A directory that cannot be renamed (a mount point, or one
// whose parent is read-only or another user's) was not created by the broker.
func relinkDir(t *task.Task, disk env.Disk, dir, away string) (bool, error) {
	if _, err := disk.Rename(dir, away).Wait(t); err != nil {
		if errors.Is(err, env.ErrIO) || errors.Is(err, env.ErrNoSpace) || errors.Is(err, env.ErrTooManyFiles) {
			return false, err
		}
		return false, nil
	}
	_, err := disk.Rename(away, dir).Wait(t)
	return true, err
}

// renamingSuffix marks a directory that relinkDir has renamed away. If the process dies at that
// point, the next start renames it back.
const renamingSuffix = ".being-renamed"
