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

// image is the broker's log directory: what a process reads, or what is sure to survive.
func (b *broker) image(durable bool) ledger.Image {
	files, read := b.machine.Files, b.machine.BytesIn
	if durable {
		files, read = b.machine.DurableFiles, b.machine.DurableBytesIn
	}
	memory := &b.world.imageMemory
	memory.used = 0
	return ledger.Image{
		Files: func() (names []string) {
			for _, path := range files() {
				if name, ok := strings.CutPrefix(path, dataFolder+"/"); ok {
					names = append(names, name)
				}
			}
			return names
		},
		Read: func(name string) ([]byte, bool) { return read(dataFolder+"/"+name, memory.take) },
	}
}

// imageMemory is what files of an image are read into, again and again: an image is read before the next one is made.
type imageMemory struct {
	bytes []byte
	used  int
}

func (m *imageMemory) take(size int) []byte {
	if m.used+size > len(m.bytes) { // what was taken before stays with who has it
		m.bytes, m.used = make([]byte, max(2*len(m.bytes), size, 1<<20)), 0
	}
	p := m.bytes[m.used : m.used+size : m.used+size]
	m.used += size
	return p
}

// readDisk reads what a process of the machine would find, with the ledger's own parser.
func (b *broker) readDisk() ledger.Holding {
	held, err := b.live.Read(b.image(false))
	b.judgeStructure(err)
	return held
}

func (b *broker) judgeStructure(err error) {
	if err != nil && !b.trouble.damaged && !b.trouble.harmed && !b.unclean {
		b.world.judge("LogStructure", fmt.Sprintf("broker %d's journal: %v", b.id, err))
	}
}

// judgeDisk compares what the disk holds with what was acknowledged, at a moment when no process runs or all is at rest.
// What counts is what a power loss leaves, whether or not there is one, unless the setting promises less.
func (b *broker) judgeDisk() {
	w := b.world
	if b.unclean || b.trouble.damaged || b.trouble.harmed {
		return
	}
	held := b.before
	if b.settings.String("durability") == "fsync" && !b.lies() {
		var err error
		held, err = b.durable.Read(b.image(true))
		b.judgeStructure(err)
	}
	if w.cluster != nil {
		w.cluster.judgeDisk(b, held)
		return
	}
	w.ledger.JudgeDisk(fmt.Sprintf("broker %d's disk", b.id), held)
}

// watchDisk judges that no commit of the journal calls an earlier one durable before that is synced. A power loss at the right moment would show
// that too, but seldom comes then.
func (b *broker) watchDisk(p simdisk.Progress) {
	b.watchJournalLatency(p)
	switch isWrite := p.Kind == simdisk.OpWriteAt || p.Kind == simdisk.OpWriteSync; {
	case isWrite && p.Stage == simdisk.Begun:
		if early := b.commits.BeginWrite(p.Number, p.Path, p.Memory); early != "" {
			b.world.judge("DurableWhenSaid", fmt.Sprintf("broker %d: %s", b.id, early))
		}
	case isWrite && p.Err == nil:
		b.commits.EndWrite(p.Number, p.Kind == simdisk.OpWriteSync)
	case p.Kind == simdisk.OpSync && p.Stage == simdisk.Begun:
		b.commits.BeginSync(p.Number, p.Path)
	case p.Kind == simdisk.OpSync && p.Err == nil:
		b.commits.EndSync(p.Number)
	}
}

// judgeRecovery compares what the process recovered with what it had promised, and with what its disk holds.
func (b *broker) judgeRecovery() {
	if b.trouble.damaged {
		return // what is served is judged, record by record
	}
	if b.before.Closed && !b.process.Directory().Recovered.Clean {
		b.world.judge("CleanStop", fmt.Sprintf("broker %d's journal ends with a clean stop, and its start did not find that", b.id))
	}
	found := make(map[logKey]bool)
	for number, log := range b.process.Directory().Logs().All {
		key := logKey{log.TopicID, log.Partition}
		found[key] = true
		// The stable end is what was recovered: requests that waited may have been appended in this very step.
		recovered := log.StableEnd()
		b.watch.begins(log)
		if b.unclean {
			b.watch.promised[key] = min(b.watch.promised[key], recovered)
		}
		if promised := b.watch.promised[key]; recovered < promised && !(key == metadataKey && b.hasSnapshot(promised)) {
			b.world.judge("RecoveredCoversPromised", fmt.Sprintf(
				"broker %d had vouched for %s up to offset %d, and started again without offset %d", b.id, log.Name, promised-1, recovered))
		}
		b.judgeFirstSegment(log)
		onDisk, ok := b.before.Logs[uint64(number)]
		if ok && onDisk.Start > int64(log.Start()) {
			b.world.judge("LogStructure", fmt.Sprintf(
				"broker %d recovered %s from %d on; on its disk it starts at %d", b.id, log.Name, log.Start(), onDisk.Start))
		}
		// What a lying disk took is mended from the next commit, which the ledger's reader does not do.
		if isData := log.Name != "__cluster_metadata-0"; ok && isData && !b.trouble.harmed && onDisk.End != int64(recovered) {
			b.world.judge("LogStructure", fmt.Sprintf(
				"broker %d recovered %s up to %d; its disk holds whole commits up to %d", b.id, log.Name, recovered, onDisk.End))
		}
	}
	if deletes := b.world.played != nil && b.world.played.deletes; !b.unclean && !deletes { // the ledger is not told what a scenario deletes
		b.judgeMissing(found)
	}
}

// hasSnapshot says whether the disk has a snapshot of the metadata up to there. A process may have died before its journal said that the log
// goes on from there, and the next one has it do so when it has read the snapshot.
func (b *broker) hasSnapshot(end record.Offset) bool {
	return slices.ContainsFunc(b.machine.Files(), func(path string) bool {
		name, isIn := strings.CutPrefix(path, dataFolder+"/__cluster_metadata-0/")
		return isIn && strings.HasPrefix(name, fmt.Sprintf("%020d-", end)) && strings.HasSuffix(name, ".checkpoint")
	})
}

// judgeFirstSegment sees to it that what lies wholly below a log's start is no part of it any more: its files may be gone.
func (b *broker) judgeFirstSegment(log *storage.Log) {
	if base, end, bytes, ok := log.FirstSegment(); ok && (end < log.Start() || end == log.Start() && bytes > 0) {
		b.world.judge("LogStructure", fmt.Sprintf(
			"broker %d recovered %s with a segment of [%d, %d), and it starts at %d", b.id, log.Name, base, end, log.Start()))
	}
}

// judgeDeleted judges a broker's word that records are gone for good: no replica in sync may show them again after a crash, whoever leads
// then.
func (w *world) judgeDeleted(p ledger.Partition, before int64) {
	for _, b := range w.brokers {
		if !b.up || b.unclean || b.trouble.damaged || b.trouble.harmed {
			continue
		}
		for r := range b.process.Replicas().All {
			if r.Log.Name == p.String() && int64(r.Log.StableStart()) < before && b.inSyncWith(logKey{r.Log.TopicID, r.Log.Partition}) {
				w.judge("DeletedRecordsStay", fmt.Sprintf("%s: records below %d are said to be gone, and broker %d has those from %d on", p, before, b.id, r.Log.StableStart()))
			}
		}
	}
}

// judgeMissing reports logs that promised something and are gone as a whole.
func (b *broker) judgeMissing(found map[logKey]bool) {
	var missing []string
	for key, promised := range b.watch.promised {
		if b.world.cluster != nil && key != metadataKey && !b.world.cluster.inSync(b.id, key) {
			continue // the partition may have been moved away
		}
		if promised > 0 && !found[key] && !b.world.ledger.IsGone(key.topic) {
			missing = append(missing, fmt.Sprintf("topic %x partition %d up to %d", key.topic, key.partition, promised))
		}
	}
	slices.Sort(missing)
	for _, m := range missing {
		b.world.judge("RecoveredCoversPromised", fmt.Sprintf("broker %d has lost a log that had promised: %s", b.id, m))
	}
}
