package storage

import (
	"fmt"
	"hash/crc32"
	"strings"

	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/task"
)

// A copy of a directory has the contents of the original, but the file system gives it another
// identity. The directory records that identity in a small file, and so recognizes a copy (rule S64).
//
// Without an intact file, the directory counts as the original.

// LocationFile holds one line: env.DiskDescription.Location, and its checksum.
const LocationFile = env.LocationFile

func locationLine(location string) string {
	return fmt.Sprintf("%s %08x\n", location, crc32.ChecksumIEEE([]byte(location)))
}

// parseLocation returns "" if the contents are corrupt.
func parseLocation(contents string) string {
	location, _, _ := strings.Cut(contents, " ")
	if !strings.HasPrefix(contents, locationLine(location)) {
		return ""
	}
	return location
}

// isElsewhere reports whether two locations differ in a part that both have. A part that only one has
// proves nothing, because a container or another kernel may hide it.
func isElsewhere(a, b string) bool {
	these, those := strings.Split(a, "/"), strings.Split(b, "/")
	for i := range min(len(these), len(those)) {
		if these[i] != "" && those[i] != "" && these[i] != those[i] {
			return true
		}
	}
	return false
}

// readLocationFile must not ignore a passing error: the start would take a copy for the original, and
// then overwrite the only evidence.
func (d *Directory) readLocationFile(t *task.Task) error {
	location := d.env.Disk.Describe().Location
	if location == "" {
		return nil
	}
	p, err := readOptionalFile(t, d.env.Disk, d.options.Dir+"/"+LocationFile, maxSmallFileBytes)
	d.node.isCopy = err == nil && isElsewhere(parseLocation(string(p)), location)
	return err
}

// IsCopy reports whether the files were copied from another directory, and the location has not been
// adopted since.
func (d *Directory) IsCopy() bool { return d.node.isCopy }

// AdoptLocation calls WriteLocation in the background, once per process.
func (d *Directory) AdoptLocation() {
	if d.node.isAdopted || d.env.Disk.Describe().Location == "" {
		return
	}
	d.node.isCopy, d.node.isAdopted = false, true
	d.startTask(ioclass.Commit, "note the directory's location", func(t *task.Task) {
		defer d.tasks.done()
		d.WriteLocation(t)
	})
}

// WriteLocation makes this directory the original of later copies. If the file cannot be written, the
// next process takes the directory for a copy again. An unchanged file is written too, so that a tool
// that restores only the modified files replaces it.
func (d *Directory) WriteLocation(t *task.Task) {
	if d.env.Disk.Describe().Location == "" {
		return
	}
	d.node.isCopy = false
	file, err := d.env.Disk.Open(d.options.Dir+"/"+LocationFile, env.OpenCreate).Wait(t)
	if err != nil {
		return
	}
	defer file.Close()
	line := locationLine(d.env.Disk.Describe().Location) // it now includes the file's own identity
	if _, err := file.WriteAt([]byte(line), 0).Wait(t); err == nil {
		_, _ = file.Sync().Wait(t)
		_, _ = d.env.Disk.SyncDir(d.options.Dir).Wait(t)
	}
}
