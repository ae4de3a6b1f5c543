package doctor

import (
	"os"
	"path/filepath"
	"runtime"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/start"
)

// checkPermissions warns if the directory's files are world-readable, which they can be until a
// broker has started in it. Group access is assumed to be deliberate. Windows has ACLs instead of
// modes, and they are not checked.
func (d *doctor) checkPermissions() {
	path, err := filepath.EvalSymlinks(start.AbsPath(d.dir))
	if err != nil || runtime.GOOS == "windows" {
		return
	}
	identity, err := os.Stat(filepath.Join(path, "meta.properties"))
	if err == nil && identity.Mode()&0o004 != 0 && isWorldReadable(path, "/") {
		d.addItem("rights", "", field("is", "every user of this machine can read the records"), field("to close it", "chmod 700 "+cli.ShellQuote(path)))
	}
}

// isWorldReadable reports whether other users can access dir, considering its ancestors below root.
func isWorldReadable(dir, root string) bool {
	for wanted := os.FileMode(0o005); dir != root; wanted = 0o001 { // ancestors need only search permission
		info, err := os.Stat(dir)
		if err != nil || info.Mode()&wanted == 0 {
			return false
		}
		dir = filepath.Dir(dir)
	}
	return true
}
