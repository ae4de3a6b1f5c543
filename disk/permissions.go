package disk

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// DirMode returns which rights a data folder has, and gives to the folders in it: for its owner alone if it is new, and its own if it is
// there, so that whoever opened it for others need not do so again for each file. Nobody but the owner gets the right to write.
func DirMode(dir string) fs.FileMode {
	info, err := os.Stat(dir)
	if err != nil {
		return 0o700
	}
	return info.Mode()&0o755 | 0o700
}

// permissions is who may do what with the files of a disk.
type permissions struct {
	dataDir string // the data folder, from the root on
	mode    fs.FileMode
}

func permissionsFor(dir string) permissions {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return permissions{mode: 0o700}
	}
	return permissions{dir, DirMode(dir)}
}

// fileMode is the mode of a new file.
func (r permissions) fileMode() uint32 { return uint32(r.mode & 0o666) }

// dirMode is the mode of a new folder. The folders above the data folder are nobody's secret.
func (r permissions) dirMode(name string) fs.FileMode {
	if name, err := filepath.Abs(name); err == nil && strings.HasPrefix(r.dataDir, strings.TrimSuffix(name, "/")+"/") {
		return 0o755
	}
	return r.mode
}
