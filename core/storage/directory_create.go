package storage

import (
	"errors"
	"strings"

	"barnabas/core/env"
	"barnabas/core/task"
)

// createDataDir makes the data folder if it is not there, and its name durable, and that of every folder above it: a directory whose
// own name is lost takes everything that was acknowledged with it.
func createDataDir(t *task.Task, disk env.Disk, dir string) error {
	file, err := disk.Open(dir+"/"+identityFile, env.OpenExisting).Wait(t)
	if err == nil {
		file.Close()
		return nil // its identity is there, which was written after the names above were durable
	}
	if !errors.Is(err, env.ErrNotExist) {
		return err // it may be there
	}
	return createDirDurably(t, disk, dir)
}

// createDirDurably has a folder be there for good, after those above it. So if this fails, at most the last one that is there was made
// and not made durable, and it is empty.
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
			_, err = disk.MakeFolder(dir).Wait(t)
		}
	case err == nil && len(names) == 0:
		ours, err = relinkDir(t, disk, dir)
	case errors.Is(err, env.ErrPermission):
		err = nil // what is in it is found by its name all the same
	}
	if err != nil {
		return err
	}
	if above == "" && strings.HasPrefix(dir, "/") {
		above = "/"
	}
	_, err = disk.SyncDir(above).Wait(t)
	if !ours && errors.Is(err, env.ErrPermission) {
		return nil // somebody else made it, and saw to it
	}
	return err
}

// relinkDir gives an empty folder its name anew, and says whether it could. A start before may have made it and failed to sync
// that, after which no later sync proves that it is durable: only a change that came after the failure is. What can't be renamed, a
// mount point or a folder in another user's or in a read-only one, was made by no start of ours.
func relinkDir(t *task.Task, disk env.Disk, dir string) (bool, error) {
	if _, err := disk.Rename(dir, dir+renamingSuffix).Wait(t); err != nil {
		if errors.Is(err, env.ErrIO) || errors.Is(err, env.ErrNoSpace) || errors.Is(err, env.ErrTooManyFiles) {
			return false, err
		}
		return false, nil
	}
	_, err := disk.Rename(dir+renamingSuffix, dir).Wait(t)
	return true, err
}

// renamingSuffix is how the name of a folder ends that is being renamed. A start that ended between gives it back its own.
const renamingSuffix = ".being-renamed"
