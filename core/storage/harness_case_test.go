package storage

import (
	"strings"

	"barnabas/core/env"
	"barnabas/core/task"
)

// lowerCaseDisk is a case-insensitive file system.
type lowerCaseDisk struct{ env.Disk }

func (d lowerCaseDisk) Describe() env.DiskDescription {
	description := d.Disk.Describe()
	description.IsCaseInsensitive = true
	return description
}

func (d lowerCaseDisk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	return d.Disk.Open(strings.ToLower(path), mode)
}

func (d lowerCaseDisk) List(path string) *task.Pending[[]string] {
	return d.Disk.List(strings.ToLower(path))
}

func (d lowerCaseDisk) MkdirAll(path string) *task.Pending[task.Done] {
	return d.Disk.MkdirAll(strings.ToLower(path))
}

func (d lowerCaseDisk) Rename(from, to string) *task.Pending[task.Done] {
	return d.Disk.Rename(strings.ToLower(from), strings.ToLower(to))
}

func (d lowerCaseDisk) Link(from, to string) *task.Pending[task.Done] {
	return d.Disk.Link(strings.ToLower(from), strings.ToLower(to))
}

func (d lowerCaseDisk) Remove(path string) *task.Pending[task.Done] {
	return d.Disk.Remove(strings.ToLower(path))
}

func (d lowerCaseDisk) SyncDir(path string) *task.Pending[task.Done] {
	return d.Disk.SyncDir(strings.ToLower(path))
}
