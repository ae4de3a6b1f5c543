//go:build unix

package disk

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// Restrict closes a directory that is open to all users, with the files that Kafka, an earlier release
// or a copy has left readable. markers name the entries that are as old as the records.
//
// If only other entries are open, the directory is shared, as a home directory is, and stays as it
// is: DirMode has kept the records private. A directory that belongs to another user, as the root of
// a Kubernetes volume does, or that has the sticky bit, keeps its mode too, and this user's entries
// are closed instead. An error means that records may remain readable.
func Restrict(dir string, markers ...string) error {
	info, err := os.Stat(dir)
	if err != nil || !isPublic(info) {
		return err
	}
	marked, others, err := publicEntries(dir, markers)
	if err != nil || len(marked) == 0 && len(others) > 0 {
		return err
	}
	if mayRestrict(info) && makePrivate(dir, info) == nil {
		return nil
	}
	// The markers are last, so that the next call completes an interrupted one.
	others = slices.DeleteFunc(others, func(e fs.FileInfo) bool { return !mayRestrict(e) })
	for _, e := range slices.Concat(others, marked) {
		if err := makePrivate(filepath.Join(dir, e.Name()), e); err != nil {
			return err
		}
	}
	return nil
}

// publicEntries returns the files and subdirectories that are open to all users.
func publicEntries(dir string, markers []string) (marked, others []fs.FileInfo, err error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		info, err := entry.Info() // it fails if the entry was removed meanwhile
		switch {
		case err != nil || !isPublic(info) || !info.IsDir() && !info.Mode().IsRegular():
		case slices.Contains(markers, info.Name()):
			marked = append(marked, info)
		default:
			others = append(others, info)
		}
	}
	return marked, others, err
}

// mayRestrict reports whether a file belongs to this user, and is no shared directory such as /tmp.
func mayRestrict(info fs.FileInfo) bool {
	return int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid() && info.Mode()&fs.ModeSticky == 0
}

// makePrivate leaves only the owner's permissions. It keeps the setgid bit of a directory.
func makePrivate(path string, info fs.FileInfo) error {
	if err := os.Chmod(path, info.Mode()&^0o077); err != nil && !os.IsNotExist(err) {
		return err
	}
	return nil
}
