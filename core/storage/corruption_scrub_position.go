package storage

import (
	"fmt"
	"strconv"
	"strings"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

// scrubPositionFile holds one line: the log number and the offset at which the scrub continues.
// Without it, a broker that restarts more often than a scrub takes would never verify its later
// segments. It is only a hint, so it is not synced and errors are ignored.
const scrubPositionFile = "scrub-position"

func (d *Directory) readScrubPosition(t *task.Task) (LogNumber, record.Offset) {
	p, _ := readFile(t, d.env.Disk, d.options.Dir+"/"+scrubPositionFile, env.BlockBytes)
	first, second, _ := strings.Cut(strings.TrimSpace(string(p)), " ")
	number, _ := strconv.ParseUint(first, 10, 64)
	offset, _ := strconv.ParseInt(second, 10, 64)
	return LogNumber(number), record.Offset(offset)
}

func (d *Directory) writeScrubPosition(t *task.Task, number LogNumber, offset record.Offset) {
	if file, err := d.env.Disk.Open(d.options.Dir+"/"+scrubPositionFile, env.OpenCreate).Wait(t); err == nil {
		_, _ = file.WriteAt(fmt.Appendf(nil, "%020d %020d\n", number, offset), 0).Wait(t)
		file.Close()
	}
}
