package storage

import (
	"fmt"
	"strings"

	"barnabas/core/env"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// Under durability=replicated, acknowledged records may exist only in the page cache, which
// survives a process crash but not a power loss. The directory therefore records in a small file
// the machine's boot ID at the start of the latest broker epoch. If the next process finds the same
// epoch with a different boot ID, it may have lost records. An equal boot ID proves nothing,
// because the file system may have been remounted (rule S10).
//
// The file is not synced, since it matters only while the page cache survives. Older versions
// ignore it, and the epoch they register no longer matches it.

// bootFile holds one line: the broker epoch and the boot ID.
const bootFile = "last-boot"

// maxBootFileBytes limits how much of bootFile is read.
const maxBootFileBytes = 4096

// bootLine returns the contents of bootFile for this broker epoch and the current boot.
func (n *nodeState) bootLine(boot string) string {
	return fmt.Sprintf("%d %s\n", n.brokerEpoch, boot)
}

// writeBootFile writes bootFile. Errors are ignored, because without the file the next process is
// only more conservative.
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

// clearBootFile is called after a disk failure, when the kernel may have dropped dirty pages from
// the page cache.
func (d *Directory) clearBootFile() {
	if d.node.bootFile != nil {
		d.remover().Truncate(removal.Derived, d.options.Dir+"/"+bootFile, d.node.bootFile, 0)
	}
}

// readBootFile checks whether the machine has rebooted since the latest broker epoch began. The
// journal must have been recovered.
func (d *Directory) readBootFile(t *task.Task) {
	boot := d.env.Disk.Describe().Boot
	p, err := readFile(t, d.env.Disk, d.options.Dir+"/"+bootFile, maxBootFileBytes)
	d.node.sameBoot = err == nil && boot != "" && strings.HasPrefix(string(p), d.node.bootLine(boot))
}
