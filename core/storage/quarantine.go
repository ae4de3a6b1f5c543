package storage

import (
	"errors"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

const (
	// quarantineCheckInterval is how soon the broker notices that an operator has discarded an item.
	quarantineCheckInterval = 10 * time.Second
)

// quarantineState tracks what a directory has set aside (rule S26). The files are its only durable
// record.
type quarantineState struct {
	items []*quarantined // oldest first
	wake  *task.Signal
	slots [maxConcurrentSyncs]taskMutex // limit the concurrent copies
	names taskMutex                     // held to add or remove a file: a repeated copy has the same name
}

type quarantined struct {
	QuarantineItem
	since      task.Instant
	isObsolete bool
}

// Quarantined returns what is set aside.
func (d *Directory) Quarantined() (items []QuarantineItem) {
	for _, q := range d.quarantine.items {
		items = append(items, q.QuarantineItem)
	}
	return items
}

func (d *Directory) committedBytesSetAside() (bytes int64) {
	for _, q := range d.quarantine.items {
		if q.Kind == QuarantineCommitted {
			bytes += q.Bytes
		}
	}
	return bytes
}

// DiscardQuarantined deletes what was set aside of a topic whose deletion is committed.
func (d *Directory) DiscardQuarantined(topicID [16]byte) {
	d.obsoleteQuarantined(func(q *quarantined) bool { return q.TopicID == topicID })
}

// expireTails frees the space of all uncommitted tails, because the disk is full.
func (d *Directory) expireTails() {
	if mutant.On(mutant.FullDiskEmptiesQuarantine) {
		d.obsoleteQuarantined(func(*quarantined) bool { return true })
	}
	d.obsoleteQuarantined(func(q *quarantined) bool { return q.Kind == QuarantineTail })
}

func (d *Directory) obsoleteQuarantined(matches func(*quarantined) bool) {
	for _, q := range d.quarantine.items {
		if !q.isObsolete && matches(q) {
			q.isObsolete = true
			d.quarantine.wake.Raise()
		}
	}
}

func (d *Directory) addQuarantined(item QuarantineItem, isObsolete bool) {
	s := &d.quarantine
	s.items = slices.DeleteFunc(s.items, func(q *quarantined) bool { return q.Name == item.Name })
	s.items = append(s.items, &quarantined{item, d.env.Loop.Now(), isObsolete})
	s.wake.Raise()
}

// publishQuarantined durably gives a synced file its name in the quarantine.
func (l *Log) publishQuarantined(t *task.Task, path string, item QuarantineItem) error {
	d := l.directory
	d.quarantine.names.lock(t)
	_, err := d.env.Disk.Rename(path, d.options.Dir+"/"+item.Name).Wait(t)
	if err == nil {
		// Recovery also sets aside records of logs whose creation it drops.
		d.addQuarantined(item, l.isDropped() && !d.recovery.active)
	}
	d.quarantine.names.unlock()
	if err != nil {
		return err
	}
	return d.syncDir(t, d.options.Dir)
}

// loadQuarantine finds what earlier processes have set aside.
func (d *Directory) loadQuarantine(t *task.Task) error {
	names, err := d.env.Disk.List(d.options.Dir).Wait(t)
	for _, name := range names {
		if strings.HasPrefix(name, QuarantinePartialPrefix) {
			_ = d.unlink(t, removal.Derived, d.options.Dir+"/"+name) // the log has its records, and the next start tries again
		}
		d.loadQuarantined(t, name)
	}
	return err
}

// loadQuarantined adds the item with this name, if it is one. Unreadable files count as empty.
func (d *Directory) loadQuarantined(t *task.Task, name string) {
	item, ok := ParseQuarantineName(name)
	if !ok {
		return
	}
	disk, path := d.env.Disk, d.options.Dir+"/"+name
	if item.Kind == QuarantineStray {
		p, _ := readFile(t, disk, path+"/"+segment.PartitionMetadataFile, maxSmallFileBytes)
		item.Identify(p)
		names, _ := disk.List(path).Wait(t)
		for _, file := range names {
			size, _ := fileSize(t, disk, path+"/"+file)
			item.Bytes += size
		}
	} else {
		item.Bytes, _ = fileSize(t, disk, path)
	}
	d.addQuarantined(item, false)
}

// runQuarantineCleaner deletes obsolete items until the directory fails or closes. It retries after
// any error: no log depends on the deletions, and the next process repeats one that was not durable.
func (d *Directory) runQuarantineCleaner(t *task.Task) {
	mayHaveLeftovers := !d.Recovered.Fresh
	for next := task.Never; !d.isDone(); {
		if d.env.Loop.Now() >= next {
			mayHaveLeftovers = mayHaveLeftovers && !d.sweepLeftovers(t)
			d.forgetDiscarded(t)
			next = task.Never
		}
		d.markObsolete()
		for _, q := range slices.Clone(d.quarantine.items) {
			if q.isObsolete && !d.isDone() {
				d.deleteQuarantined(t, q)
			}
		}
		if len(d.quarantine.items) > 0 || mayHaveLeftovers {
			next = min(next, d.env.Loop.Now().Add(quarantineCheckInterval))
		}
		if !d.isDone() {
			d.quarantine.wake.Wait(t, next)
		}
	}
	d.tasks.done()
}

// markObsolete marks the files whose offsets were all deleted from their partition, and the tails
// that are too old or that follow journal.max.bytes of newer ones.
func (d *Directory) markObsolete() {
	newerBytes := 0
	for _, q := range slices.Backward(d.quarantine.items) {
		l := d.Find(q.TopicID, q.Partition)
		if l != nil && q.Kind != QuarantineStray && !isMetadataTopic(q.TopicID) && q.End <= l.Start() {
			q.isObsolete = true
		}
		if q.Kind == QuarantineTail && !q.isObsolete {
			isExpired := d.env.Loop.Now().Sub(q.since) >= d.env.Knobs.Duration(simhook.KnobTailRetention)
			q.isObsolete = newerBytes >= d.options.Journal.BytesMax || isExpired
			newerBytes += roundUp(int(q.Bytes))
		}
	}
}

func (d *Directory) deleteQuarantined(t *task.Task, q *quarantined) {
	s, remove := &d.quarantine, d.removeDir
	if q.Kind != QuarantineStray {
		remove = d.removeFile
		s.names.lock(t)
		defer s.names.unlock()
	}
	if !slices.Contains(s.items, q) {
		return
	}
	// The truncation for which the copy was made may not have happened yet, and then needs a new one.
	if l := d.Find(q.TopicID, q.Partition); l != nil && l.setAside != nil && l.setAside.end == q.End {
		l.setAside.copied = nil
	}
	path := d.options.Dir + "/" + q.Name
	if err := remove(t, removal.Expired, path, d.mustYieldToClose); err == nil {
		s.forget(q)
	} else if isRefusal(err) {
		d.warnNotRemoved(path, err)
	}
}

// forgetDiscarded drops the items that an operator has removed.
func (d *Directory) forgetDiscarded(t *task.Task) {
	known := slices.Clone(d.quarantine.items)
	names, err := d.env.Disk.List(d.options.Dir).Wait(t)
	for _, q := range known {
		if _, exists := slices.BinarySearch(names, q.Name); !exists && err == nil {
			d.quarantine.forget(q)
		}
	}
}

func (s *quarantineState) forget(q *quarantined) {
	s.items = slices.DeleteFunc(s.items, func(o *quarantined) bool { return o == q })
}

// unlink removes a name, if it exists. Unlike removeFile it never truncates the contents, which a
// crash may bring back under the name that they had before a rename.
func (d *Directory) unlink(t *task.Task, a removal.Authority, path string) error {
	d.files.invalidate(path)
	if _, err := d.remover().Remove(a, path).Wait(t); !errors.Is(err, env.ErrNotExist) {
		return err
	}
	return nil
}
