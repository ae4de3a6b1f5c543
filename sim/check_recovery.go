package sim

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/ledger"
	"barnabas/sim/simdisk"
)

// diskImage returns the broker's log directory as a process would read it or, if durable is set, as
// it is guaranteed to survive a power loss.
func (b *broker) diskImage(durable bool) ledger.Image {
	if durable {
		return b.imageOf(b.disk.DurableFiles, b.disk.DurableBytesIn)
	}
	return b.imageOf(b.disk.Files, b.disk.BytesIn)
}

// peekDisk returns the broker's log directory as a process would read it, without affecting the
// operations in flight.
func (b *broker) peekDisk() ledger.Image { return b.imageOf(b.disk.PeekFiles, b.disk.Peek) }

func (b *broker) imageOf(files func() []string, read func(string, func(int) []byte) ([]byte, bool)) ledger.Image {
	memory := b.sim.imageBuffer
	memory.used = 0
	return ledger.Image{
		Files: func() (names []string) {
			for _, path := range files() {
				if name, ok := strings.CutPrefix(path, dataDir+"/"); ok {
					names = append(names, name)
				}
			}
			return names
		},
		Read: func(name string) ([]byte, bool) { return read(dataDir+"/"+name, memory.alloc) },
	}
}

// imageBuffer is reused memory for the files of a disk image. An image is read completely before
// the next one is created.
type imageBuffer struct {
	bytes []byte
	used  int
}

// imageBuffers keeps the buffers, which grow to many megabytes, for later runs.
var imageBuffers = sync.Pool{New: func() any { return new(imageBuffer) }}

func (m *imageBuffer) alloc(size int) []byte {
	if m.used+size > len(m.bytes) { // earlier allocations keep the old buffer
		m.bytes, m.used = make([]byte, max(2*len(m.bytes), size, 1<<20)), 0
	}
	p := m.bytes[m.used : m.used+size : m.used+size]
	m.used += size
	return p
}

// readDisk parses what a new process would find on the disk, using the ledger's independent parser.
func (b *broker) readDisk() ledger.DiskContents {
	held, err := b.liveReader.Read(b.diskImage(false))
	b.checkLogStructure(err)
	return held
}

func (b *broker) checkLogStructure(err error) {
	if err != nil && !b.diskFaults.corrupted && !b.diskFaults.lostSyncedData && !b.lostAckedData {
		b.sim.reportInternalViolation("LogStructure", fmt.Sprintf("broker %d's journal: %v", b.id, err))
	}
}

// checkDisk checks that the disk has all acknowledged records. No process may be running, or the
// broker must be idle. With durability=fsync and truthful syncs, only data that would survive a
// power loss counts.
func (b *broker) checkDisk() {
	s := b.sim
	isIntact := !b.lostAckedData && !b.diskFaults.corrupted && !b.diskFaults.lostSyncedData
	if s.causes.Count("AckedOnDisk", isIntact); !isIntact {
		return
	}
	held := b.diskAtStart
	if b.config.String("durability") == "fsync" && !b.hasFalseSyncs() {
		var err error
		held, err = b.durableReader.Read(b.diskImage(true))
		b.checkLogStructure(err)
	}
	s.tiering.useRemoteRecords(held)
	if s.cluster != nil {
		s.cluster.checkDisk(b, held)
		return
	}
	s.ledger.CheckDisk(fmt.Sprintf("broker %d's disk", b.id), held)
}

// onDiskProgress checks that no journal commit declares an earlier commit durable before that one
// is synced. A power loss would reveal this too, but rarely hits the right moment.
func (b *broker) onDiskProgress(p simdisk.Progress) {
	b.trackJournalLatency(p)
	b.sim.copies.onDiskProgress(b, p)
	switch isWrite := p.Kind == simdisk.OpWriteAt || p.Kind == simdisk.OpWriteSync; {
	case isWrite && p.Stage == simdisk.Submitted:
		if early := b.commitTracker.BeginWrite(p.Number, p.Path, p.Memory); early != "" {
			b.sim.reportInternalViolation("DurableWhenSaid", fmt.Sprintf("broker %d: %s", b.id, early))
		}
	case isWrite && p.Err == nil:
		b.commitTracker.EndWrite(p.Number, p.Kind == simdisk.OpWriteSync)
	case p.Kind == simdisk.OpSync && p.Stage == simdisk.Submitted:
		b.commitTracker.BeginSync(p.Number, p.Path)
	case p.Kind == simdisk.OpSync && p.Err == nil:
		b.commitTracker.EndSync(p.Number)
	}
}

// checkRecovery compares the recovered logs with their earlier durable ends and with the disk
// contents.
func (b *broker) checkRecovery() {
	b.checkOfflineRanges()
	b.sim.causes.Count("RecoveredCoversPromised", !b.diskFaults.corrupted && !b.lostAckedData)
	if b.diskFaults.corrupted {
		return // the records that it serves are still checked individually
	}
	if b.diskAtStart.CleanShutdown && !b.process.Directory().Recovered.Clean {
		b.sim.reportInternalViolation("CleanStop", fmt.Sprintf("broker %d's journal ends with a clean shutdown, but recovery did not detect it", b.id))
	}
	found := make(map[logKey]bool)
	for number, log := range b.process.Directory().Logs().All {
		key := logKey{log.TopicID, log.Partition}
		found[key] = true
		// The durable end is what was recovered. The log end may include appends from this very
		// step.
		recovered := log.DurableEnd()
		b.observed.trackLog(log)
		// lostAckedData ends when the broker leaves every ISR, which may be before it restarts.
		if b.lostAckedData || key == metadataKey && b.diskFaults.lostSyncedData {
			b.observed.durableEnds[key] = min(b.observed.durableEnds[key], recovered)
		}
		if promised := b.observed.durableEnds[key]; recovered < promised && !(key == metadataKey && b.hasMetadataSnapshot(promised)) {
			b.sim.reportInternalViolation("RecoveredCoversPromised", fmt.Sprintf(
				"broker %d had %s durable through offset %d, but restarted without offset %d", b.id, log.Name, promised-1, recovered))
		}
		b.checkFirstSegment(log)
		onDisk, ok := b.diskAtStart.Logs[uint64(number)]
		if ok && onDisk.Start > int64(log.Start()) {
			b.sim.reportInternalViolation("LogStructure", fmt.Sprintf(
				"broker %d recovered %s with log start offset %d, but its disk has log start offset %d", b.id, log.Name, log.Start(), onDisk.Start))
		}
		if ok && onDisk.LocalStart > int64(log.LocalStart()) {
			b.sim.reportInternalViolation("LogStructure", fmt.Sprintf(
				"broker %d recovered %s with local start offset %d, but its disk has local start offset %d", b.id, log.Name, log.LocalStart(), onDisk.LocalStart))
		}
		// Recovery repairs data lost to a false sync from the next commit, which the ledger's
		// parser does not do.
		if isData := log.Name != "__cluster_metadata-0"; ok && isData && !b.diskFaults.lostSyncedData && onDisk.End != int64(recovered) {
			b.sim.reportInternalViolation("LogStructure", fmt.Sprintf(
				"broker %d recovered %s up to %d, but its disk has valid commits up to %d", b.id, log.Name, recovered, onDisk.End))
		}
	}
	// the ledger does not learn of a scenario's deletions
	if deletes := b.sim.scenario != nil && b.sim.scenario.deletesTopics; !b.lostAckedData && !deletes {
		b.checkMissingLogs(found)
	}
}

// hasMetadataSnapshot reports whether the disk has a metadata snapshot that ends at the offset. A
// process may die before it journals that the log continues there. The next process then resets the
// log after loading the snapshot.
func (b *broker) hasMetadataSnapshot(end record.Offset) bool {
	return slices.ContainsFunc(b.disk.Files(), func(path string) bool {
		name, isIn := strings.CutPrefix(path, dataDir+"/__cluster_metadata-0/")
		return isIn && strings.HasPrefix(name, fmt.Sprintf("%020d-", end)) && strings.HasSuffix(name, ".checkpoint")
	})
}

// checkFirstSegment checks that the log has no segment entirely below its start offset. The files
// of such a segment may already be deleted.
func (b *broker) checkFirstSegment(log *storage.Log) {
	if base, end, bytes, ok := log.FirstSegment(); ok && (end < log.LocalStart() || end == log.LocalStart() && bytes > 0) {
		b.sim.reportInternalViolation("LogStructure", fmt.Sprintf(
			"broker %d recovered %s with segment [%d, %d), which is below the local start offset %d", b.id, log.Name, base, end, log.LocalStart()))
	}
}

// checkRecordsDeleted checks a successful DeleteRecords response: the new log start must be durable
// on every in-sync replica, so that the records cannot reappear after a crash or failover.
func (s *simulation) checkRecordsDeleted(p ledger.Partition, before int64) {
	for _, b := range s.brokers {
		isIntact := b.up && !b.lostAckedData && !b.diskFaults.corrupted && !b.diskFaults.lostSyncedData
		if s.causes.Count("DeletedRecordsStay", isIntact); !isIntact {
			continue
		}
		for r := range b.process.Replicas().All {
			if r.Log.Name == p.String() && int64(r.Log.DurableStart()) < before && b.isInSync(logKey{r.Log.TopicID, r.Log.Partition}) {
				s.reportInternalViolation("DeletedRecordsStay", fmt.Sprintf("%s: DeleteRecords confirmed log start offset %d, but on broker %d the durable log start is %d", p, before, b.id, r.Log.DurableStart()))
			}
		}
	}
}

// checkMissingLogs reports logs that had durable records and are missing entirely after recovery.
func (b *broker) checkMissingLogs(found map[logKey]bool) {
	var missing []string
	for key, promised := range b.observed.durableEnds {
		if b.sim.cluster != nil && key != metadataKey && !b.sim.cluster.isInSync(b.id, key) {
			continue // the partition may have been reassigned
		}
		if promised > 0 && !found[key] && !b.sim.ledger.IsTopicDeleted(key.topic) {
			missing = append(missing, fmt.Sprintf("topic %x partition %d up to %d", key.topic, key.partition, promised))
		}
	}
	slices.Sort(missing)
	for _, m := range missing {
		b.sim.reportInternalViolation("RecoveredCoversPromised", fmt.Sprintf("broker %d lost a log that had durable records: %s", b.id, m))
	}
}
