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
// identity. The directory records that identity in a small file, and so recognizes a copy (rule R13).
//
// Without an intact file, the directory counts as the original.

// LocationFile holds one line: env.DiskDescription.Location, and its checksum.
const LocationFile = "last-location"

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

func (d *Directory) readLocationFile(t *task.Task) {
	if d.env.Disk.Describe().Location == "" {
		return
	}
	if p, err := readFile(t, d.env.Disk, d.options.Dir+"/"+LocationFile, maxSmallFileBytes); err == nil {
		d.node.location = parseLocation(string(p))
	}
}

// IsCopy reports whether the files were copied from another directory, and AdoptLocation has not
// been called since.
func (d *Directory) IsCopy() bool {
	return d.node.location != "" && d.node.location != d.env.Disk.Describe().Location
}

// AdoptLocation makes this directory the original of later copies. If the file cannot be written,
// the next process tries again.
func (d *Directory) AdoptLocation() {
	location := d.env.Disk.Describe().Location
	if location == d.node.location {
		return
	}
	d.node.location = location
	d.startTask(ioclass.Commit, "note the directory's location", func(t *task.Task) {
		defer d.tasks.done()
		file, err := d.env.Disk.Open(d.options.Dir+"/"+LocationFile, env.OpenCreate).Wait(t)
		if err != nil {
			return
		}
		defer file.Close()
		if _, err := file.WriteAt([]byte(locationLine(location)), 0).Wait(t); err == nil {
			_, _ = file.Sync().Wait(t)
		}
	})
}
