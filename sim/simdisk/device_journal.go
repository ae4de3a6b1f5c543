package simdisk

import "barnabas/core/task"

// fileSystemJournal models how ext4 delays buffered writes, for Machine.IsMeasured. The sync of a file
// that has grown first writes its data, and then commits the journal, which passes the queue again. A
// buffered write updates its inode, and so waits for that commit, and with it for the whole queue.
type fileSystemJournal struct {
	commits    []task.Instant // when the pending commits join the queue, ascending
	committing task.Instant   // when the latest commit that has joined it completes
}

// submitWithJournal is submit with the delays of the journal.
func (d *device) submitWithJournal(o *operation, now task.Instant) task.Instant {
	// Commits that began since the last operation go first. The queue has not changed meanwhile.
	j := &d.journal
	for len(j.commits) > 0 && j.commits[0] <= now {
		j.committing, j.commits = max(j.commits[0].Add(d.Latency), d.lastDue), j.commits[1:]
	}
	due := d.submit(o, now)
	switch {
	case o.kind == OpWriteAt && !o.isDirect():
		return max(due, j.committing)
	case o.kind == OpSync && d.cache.file(o.file).syncedSize != o.file.size:
		d.cache.file(o.file).syncedSize = o.file.size
		j.commits = append(j.commits, due)
		return due.Add(d.Latency)
	}
	return due
}
