package disk

import (
	"path/filepath"
	"strings"

	"barnabas/core/env"
)

// locationOf returns env.DiskDescription.Location. The file's identity shows a backup that was copied
// into the original directory.
func locationOf(dir string) string {
	parts := []string{fileIdentity(dir), fileIdentity(filepath.Join(dir, env.LocationFile))}
	return strings.TrimRight(strings.Join(append(parts, deviceIdentity(dir)...), "/"), "/")
}

// refreshLocation runs after a file was opened, which may have created env.LocationFile.
func (d *Disk) refreshLocation(path string) {
	if filepath.Base(path) == env.LocationFile && d.location.Load() != nil {
		d.location.Store(locationOf(filepath.Dir(path)))
	}
}
