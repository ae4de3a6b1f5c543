package server

import (
	"fmt"
	"os"
	"path/filepath"
)

// RestoreMarker is the file that marks a data directory while barnabas restore writes it.
const RestoreMarker = "restore-incomplete"

// CheckRestoreComplete returns an error if the directory holds an unfinished restore. It would have
// the cluster's ID without all its topics, and a broker would delete their objects.
func CheckRestoreComplete(dir string) error {
	if _, err := os.Lstat(filepath.Join(dir, RestoreMarker)); err != nil {
		return nil // complete, or unreadable, which opening the directory reports
	}
	return fmt.Errorf("%s holds a restore that is still running or was interrupted: "+
		"wait for it, or run barnabas restore again; without --point, delete everything in the directory first", dir)
}
