package disk

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// DirMode returns the permissions of a data directory, which its subdirectories inherit. A new
// directory is owner-only. An existing one keeps its mode, so that an operator who granted access
// to others need not repeat that for each file. Only the owner ever gets write permission.
func DirMode(dir string) fs.FileMode {
	info, err := os.Stat(dir)
	if err != nil {
		return 0o700
	}
	return info.Mode()&0o755 | 0o700
}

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
