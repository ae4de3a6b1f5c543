package disk

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// DirMode returns the permissions for the subdirectories of a directory with records. They give access
// only to the owner, and to the group if the operator has opened the directory to just that group,
// as for a backup agent. In a directory that is open to all, the group's access is no decision but
// the result of a umask. Only the owner ever gets write permission.
func DirMode(dir string) fs.FileMode {
	info, err := os.Stat(dir)
	if err != nil || isPublic(info) {
		return 0o700
	}
	return info.Mode()&0o750 | 0o700
}

// isPublic reports whether every user has some access to a file or directory.
func isPublic(info fs.FileInfo) bool { return info.Mode()&0o007 != 0 }

// permissions holds the modes of the files and directories that a disk creates.
type permissions struct {
	dataDir string // absolute path of the data directory
	mode    fs.FileMode
}

func permissionsFor(dir string) permissions {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return permissions{mode: 0o700}
	}
	return permissions{dir, DirMode(dir)}
}

// fileMode returns the mode of a new file.
func (r permissions) fileMode() uint32 { return uint32(r.mode & 0o666) }

// dirMode returns the mode of a new directory. Ancestors of the data directory are not restricted.
func (r permissions) dirMode(name string) fs.FileMode {
	if name, err := filepath.Abs(name); err == nil && strings.HasPrefix(r.dataDir, strings.TrimSuffix(name, "/")+"/") {
		return 0o755
	}
	return r.mode
}
