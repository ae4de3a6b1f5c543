package doctor

import (
	"os"
	"path/filepath"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/start"
)

// checkPermissions says whether every user of the machine can read the folder, and how to close it. Whoever closed it to all but a group meant that.
func (d *doctor) checkPermissions() {
	path, err := filepath.EvalSymlinks(start.AbsPath(d.dir))
	if err == nil && isWorldReadable(path, "/") {
		d.addItem("rights", "", field("is", "every user of this machine can read the records"), field("to close it", "chmod 700 "+cli.ShellQuote(path)))
	}
}

// isWorldReadable says whether users who neither own the folder nor are in its group can read it, as far as the folders below root say.
func isWorldReadable(dir, root string) bool {
	for wanted := os.FileMode(0o005); dir != root; wanted = 0o001 { // a folder above need only let them through
		info, err := os.Stat(dir)
		if err != nil || info.Mode()&wanted == 0 {
			return false
		}
		dir = filepath.Dir(dir)
	}
	return true
}
