package main

import (
	"os"
	"path/filepath"
)

// rights says whether every user of the machine can read the folder, and how to close it. Whoever closed it to all but a group meant that.
func (d *doctor) rights() {
	path, err := filepath.EvalSymlinks(absolute(d.folder))
	if err == nil && openToAll(path, "/") {
		d.tell("rights", "", field("is", "every user of this machine can read the records"), field("to close it", "chmod 700 "+quote(path)))
	}
}

// openToAll says whether users who neither own the folder nor are in its group can read it, as far as the folders below root say.
func openToAll(folder, root string) bool {
	for wanted := os.FileMode(0o005); folder != root; wanted = 0o001 { // a folder above need only let them through
		info, err := os.Stat(folder)
		if err != nil || info.Mode()&wanted == 0 {
			return false
		}
		folder = filepath.Dir(folder)
	}
	return true
}
