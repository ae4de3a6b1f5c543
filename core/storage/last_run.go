package storage

import (
	"errors"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/ioclass"
	"barnabas/core/task"
)

// LastRunFile is where a node leaves its protective configs and its uptime for its next start (rules
// S60, S61). Package core defines the contents. Apache Kafka and release 0.9 ignore the file.
const LastRunFile = "last-run"

const (
	maxLastRunBytes = 1 << 20
	// lastRunInterval is the time between two saves, so that a crash does not look like an outage.
	lastRunInterval = env.MaxClockStepMs * time.Millisecond / 2
	// lastRunRetry is the time after which a failed save is repeated.
	lastRunRetry = 5 * time.Second
	// lastRunMinUptime is the unsaved uptime from which Close saves the file.
	lastRunMinUptime = lastRunInterval / 5
)

// ReadLastRun returns the contents of a directory's LastRunFile. They are nil if it does not exist,
// and empty if it is unreadable. The directory need not be open, because the file is replaced
// atomically.
func ReadLastRun(t *task.Task, disk env.Disk, dir string) ([]byte, error) {
	return readOptionalFile(t, disk, dir+"/"+LastRunFile, maxLastRunBytes)
}

// readOptionalFile reads a file whose absence or corruption a start tolerates. The contents are nil if it
// does not exist, and empty if it stays unreadable. An error that says nothing about the file is returned.
func readOptionalFile(t *task.Task, disk env.Disk, path string, limit int64) ([]byte, error) {
	for try := 0; ; try++ {
		p, err := readFile(t, disk, path, limit)
		switch {
		case errors.Is(err, env.ErrNotExist):
			return nil, nil
		case errors.Is(err, env.ErrIO) && try < maxReadRetries:
			t.Sleep(t.Loop().Now().Add(retryDelay << try))
		case errors.Is(err, env.ErrIO), errors.Is(err, errTooLarge):
			return []byte{}, nil
		default:
			return p, err
		}
	}
}

// SaveLastRun keeps LastRunFile up to date until the directory closes. If isDue is set, it makes the
// first attempt before it returns. A failed write does not stop the node, because a restart on a full disk
// must not need space.
func (d *Directory) SaveLastRun(t *task.Task, isDue bool, encode func() []byte) {
	if d.isDone() {
		return
	}
	savedAt, hasFailed := d.env.Loop.Now(), false
	save := func(t *task.Task) {
		began := d.env.Loop.Now()
		err := d.files.retryWithEviction(t, func(t *task.Task) error {
			return replaceRootFile(t, d.env, d.options.Dir, LastRunFile, encode())
		})
		if err == nil {
			err = d.syncDir(t, d.options.Dir)
		}
		switch {
		case err == nil:
			savedAt = began
		case errors.Is(err, errSync): // the names of journal segments may be affected too
			d.journal.Fail(err)
		case !hasFailed:
			event.StorageLastRunNotSaved.Logf(d.env.Log, "could not save the configs and the uptime for the next start, and will retry: %v", err)
		}
		hasFailed = err != nil
	}
	attempted := task.NewPending[task.Done](d.env.Loop)
	d.startTask(ioclass.Checkpoint, "save the last run", func(t *task.Task) {
		defer d.tasks.done()
		if isDue {
			save(t)
		}
		attempted.Complete(task.Done{}, nil)
		for !d.isDone() {
			pause := lastRunInterval
			if hasFailed {
				pause = lastRunRetry
			}
			d.tasks.wakeRunSaver.Wait(t, d.env.Loop.Now().Add(pause))
			if d.Failure() == nil && (hasFailed || d.env.Loop.Now().Sub(savedAt) >= lastRunMinUptime) {
				save(t)
			}
		}
	})
	_, _ = attempted.Wait(t)
}

// NewestTimestamp returns the largest timestamp of the log's local segments, or a negative one.
func NewestTimestamp(l *Log) env.Timestamp {
	newest := env.Timestamp(-1)
	for _, s := range l.segments {
		if s.size > 0 {
			newest = max(newest, env.Timestamp(s.maxTimestamp))
		}
	}
	return newest
}

// FirstSegmentTimestamp returns the time from which retention measures the age of the log's first
// local segment. It is negative if that segment has no record with a timestamp.
func FirstSegmentTimestamp(l *Log) env.Timestamp {
	if len(l.segments) == 0 || l.segments[0].size == 0 || l.segments[0].maxTimestamp < 0 {
		return -1
	}
	return env.Timestamp(l.retentionTimestamp(l.segments[0]))
}

// FirstSegmentModified returns the modification time of the file of the log's first local segment.
func FirstSegmentModified(t *task.Task, l *Log) (_ env.Timestamp, isKnown bool) {
	if len(l.segments) == 0 {
		return 0, false
	}
	file, err := l.directory.env.Disk.Open(l.dir.segmentPath(l.segments[0]), env.OpenExisting).Wait(t)
	if err != nil {
		return 0, false
	}
	defer file.Close()
	modified, err := file.Modified().Wait(t)
	return modified, err == nil
}

// SpareFirstSegment makes retention measure the age of the log's first local segment from the given
// time at the earliest. That may not outlast a restart.
func SpareFirstSegment(l *Log, from env.Timestamp) {
	if len(l.segments) > 0 {
		l.segments[0].replacedTimestamp = max(l.segments[0].replacedTimestamp, int64(from))
	}
}
