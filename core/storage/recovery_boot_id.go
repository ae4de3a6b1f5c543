package storage

import (
	"fmt"
	"strings"

	"barnabas/core/env"
	"barnabas/core/task"
)

// Under durability=replicated the system's memory holds what was promised. It outlives the process, and goes with the power. So the
// directory remembers in a small file under which boot of the machine its newest broker epoch began. When the next process finds the
// same epoch and another boot, it knows that it may have lost records. The same boot proves
// nothing: the file system may have been mounted again (rule S10).
//
// The file is not synced, since it only counts as long as the system's memory does. Versions that do not know it pass over it, and then
// have another epoch.

// bootFile has one line: the broker epoch, and the machine's boot.
const bootFile = "last-boot"

// maxBootFileBytes bounds what is read of it.
const maxBootFileBytes = 4096

// bootLine returns what the file says when promises of this epoch are still in this machine's memory.
func (n *nodeState) bootLine(boot string) string {
	return fmt.Sprintf("%d %s\n", n.brokerEpoch, boot)
}

// writeBootFile writes the file. Without it the next process only knows less, so an error changes nothing.
func (d *Directory) writeBootFile(t *task.Task) {
	defer d.tasks.done()
	boot := d.env.Disk.Describe().Boot
	if boot == "" || d.options.Durability == Fsync {
		return
	}
	file, err := d.env.Disk.Open(d.options.Dir+"/"+bootFile, env.OpenCreate).Wait(t)
	if err != nil {
		return
	}
	d.node.bootFile = file
	_, _ = file.WriteAt([]byte(d.node.bootLine(boot)), 0).Wait(t)
}

// clearBootFile is called when the disk has failed: the system may have dropped from its memory what never reached the device.
func (n *nodeState) clearBootFile() {
	if n.bootFile != nil {
		n.bootFile.Truncate(0)
	}
}

// readBootFile looks whether the machine still runs that the newest epoch began on. Requires: the journal is recovered.
func (d *Directory) readBootFile(t *task.Task) {
	boot := d.env.Disk.Describe().Boot
	p, err := readFile(t, d.env.Disk, d.options.Dir+"/"+bootFile, maxBootFileBytes)
	d.node.sameBoot = err == nil && boot != "" && strings.HasPrefix(string(p), d.node.bootLine(boot))
}
