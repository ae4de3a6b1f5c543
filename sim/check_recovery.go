package sim

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/ledger"
	"barnabas/sim/simdisk"
)

// diskImage is the broker's log directory: what a process reads, or what is sure to survive.
func (b *broker) diskImage(durable bool) ledger.Image {
	files, read := b.disk.Files, b.disk.BytesIn
	if durable {
		files, read = b.disk.DurableFiles, b.disk.DurableBytesIn
	}
	memory := &b.sim.imageBuffer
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

// imageBuffer is what files of an image are read into, again and again: an image is read before the next one is made.
type imageBuffer struct {
	bytes []byte
	used  int
}

func (m *imageBuffer) alloc(size int) []byte {
	if m.used+size > len(m.bytes) { // what was taken before stays with who has it
		m.bytes, m.used = make([]byte, max(2*len(m.bytes), size, 1<<20)), 0
	}
	p := m.bytes[m.used : m.used+size : m.used+size]
	m.used += size
	return p
}

// readDisk reads what a process of the machine would find, with the ledger's own parser.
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

// checkDisk compares what the disk holds with what was acknowledged, at a moment when no process runs or all is at rest.
// What counts is what a power loss leaves, whether or not there is one, unless the setting promises less.
func (b *broker) checkDisk() {
	s := b.sim
	if b.lostAckedData || b.diskFaults.corrupted || b.diskFaults.lostSyncedData {
		return
	}
	held := b.diskAtStart
	if b.config.String("durability") == "fsync" && !b.hasFalseSyncs() {
		var err error
		held, err = b.durableReader.Read(b.diskImage(true))
		b.checkLogStructure(err)
	}
	if s.cluster != nil {
		s.cluster.checkDisk(b, held)
		return
	}
	s.ledger.CheckDisk(fmt.Sprintf("broker %d's disk", b.id), held)
}

// onDiskProgress judges that no commit of the journal calls an earlier one durable before that is synced. A power loss at the right moment would show
// that too, but seldom comes then.
func (b *broker) onDiskProgress(p simdisk.Progress) {
	b.trackJournalLatency(p)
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

// checkRecovery compares what the process recovered with what it had promised, and with what its disk holds.
func (b *broker) checkRecovery() {
	if b.diskFaults.corrupted {
		return // what is served is judged, record by record
	}
	if b.diskAtStart.CleanShutdown && !b.process.Directory().Recovered.Clean {
		b.sim.reportInternalViolation("CleanStop", fmt.Sprintf("broker %d's journal ends with a clean stop, and its start did not find that", b.id))
	}
	found := make(map[logKey]bool)
	for number, log := range b.process.Directory().Logs().All {
		key := logKey{log.TopicID, log.Partition}
		found[key] = true
		// The stable end is what was recovered: requests that waited may have been appended in this very step.
		recovered := log.DurableEnd()
		b.observed.trackLog(log)
		if b.lostAckedData {
			b.observed.durableEnds[key] = min(b.observed.durableEnds[key], recovered)
		}
		if promised := b.observed.durableEnds[key]; recovered < promised && !(key == metadataKey && b.hasMetadataSnapshot(promised)) {
			b.sim.reportInternalViolation("RecoveredCoversPromised", fmt.Sprintf(
				"broker %d had vouched for %s up to offset %d, and started again without offset %d", b.id, log.Name, promised-1, recovered))
		}
		b.checkFirstSegment(log)
		onDisk, ok := b.diskAtStart.Logs[uint64(number)]
		if ok && onDisk.Start > int64(log.Start()) {
			b.sim.reportInternalViolation("LogStructure", fmt.Sprintf(
				"broker %d recovered %s from %d on; on its disk it starts at %d", b.id, log.Name, log.Start(), onDisk.Start))
		}
		// What a lying disk took is mended from the next commit, which the ledger's reader does not do.
		if isData := log.Name != "__cluster_metadata-0"; ok && isData && !b.diskFaults.lostSyncedData && onDisk.End != int64(recovered) {
			b.sim.reportInternalViolation("LogStructure", fmt.Sprintf(
				"broker %d recovered %s up to %d; its disk holds whole commits up to %d", b.id, log.Name, recovered, onDisk.End))
		}
	}
	if deletes := b.sim.scenario != nil && b.sim.scenario.deletesTopics; !b.lostAckedData && !deletes { // the ledger is not told what a scenario deletes
		b.checkMissingLogs(found)
	}
}

// hasMetadataSnapshot says whether the disk has a snapshot of the metadata up to there. A process may have died before its journal said that the log
// goes on from there, and the next one has it do so when it has read the snapshot.
func (b *broker) hasMetadataSnapshot(end record.Offset) bool {
	return slices.ContainsFunc(b.disk.Files(), func(path string) bool {
		name, isIn := strings.CutPrefix(path, dataDir+"/__cluster_metadata-0/")
		return isIn && strings.HasPrefix(name, fmt.Sprintf("%020d-", end)) && strings.HasSuffix(name, ".checkpoint")
	})
}

// checkFirstSegment sees to it that what lies wholly below a log's start is no part of it any more: its files may be gone.
func (b *broker) checkFirstSegment(log *storage.Log) {
	if base, end, bytes, ok := log.FirstSegment(); ok && (end < log.Start() || end == log.Start() && bytes > 0) {
		b.sim.reportInternalViolation("LogStructure", fmt.Sprintf(
			"broker %d recovered %s with a segment of [%d, %d), and it starts at %d", b.id, log.Name, base, end, log.Start()))
	}
}

// checkRecordsDeleted judges a broker's word that records are gone for good: no replica in sync may show them again after a crash, whoever leads
// then.
func (s *simulation) checkRecordsDeleted(p ledger.Partition, before int64) {
	for _, b := range s.brokers {
		if !b.up || b.lostAckedData || b.diskFaults.corrupted || b.diskFaults.lostSyncedData {
			continue
		}
		for r := range b.process.Replicas().All {
			if r.Log.Name == p.String() && int64(r.Log.DurableStart()) < before && b.isInSync(logKey{r.Log.TopicID, r.Log.Partition}) {
				s.reportInternalViolation("DeletedRecordsStay", fmt.Sprintf("%s: records below %d are said to be gone, and broker %d has those from %d on", p, before, b.id, r.Log.DurableStart()))
			}
		}
	}
}

// checkMissingLogs reports logs that promised something and are gone as a whole.
func (b *broker) checkMissingLogs(found map[logKey]bool) {
	var missing []string
	for key, promised := range b.observed.durableEnds {
		if b.sim.cluster != nil && key != metadataKey && !b.sim.cluster.isInSync(b.id, key) {
			continue // the partition may have been moved away
		}
		if promised > 0 && !found[key] && !b.sim.ledger.IsTopicDeleted(key.topic) {
			missing = append(missing, fmt.Sprintf("topic %x partition %d up to %d", key.topic, key.partition, promised))
		}
	}
	slices.Sort(missing)
	for _, m := range missing {
		b.sim.reportInternalViolation("RecoveredCoversPromised", fmt.Sprintf("broker %d has lost a log that had promised: %s", b.id, m))
	}
}
