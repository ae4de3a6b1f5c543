package start

import "path/filepath"

// volumeOf returns the mount point of the file system that has, or would have, the absolute path.
// It returns "" for the root file system, and where the platform does not tell devices apart.
func volumeOf(path string) string {
	parent := filepath.Dir(path)
	if parent == path {
		return ""
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil && resolved != path {
		return volumeOf(resolved)
	}
	if isMountPoint(path) {
		return path
	}
	return volumeOf(parent)
}
