package storage

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/record"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// A directory that Apache Kafka used last is imported in place: nothing is copied, and the first
// checkpoint of a new journal describes Kafka's segments. After a clean shutdown of Kafka, no
// partition file is written, and a corrupt batch of a topic is left for reads to find. After a crash,
// the logs are recovered as Kafka would recover them: everything beyond the recovery point is
// verified, and the log is truncated at the first corrupt batch. Unlike in Kafka, the intact batches
// after it are set aside.
//
// An import reads and checks everything before its first write, so a directory that it rejects is
// unchanged (rule K3). It takes effect when meta.properties has version 2. If the process stops
// before that, the directory is still Kafka's.

// importer holds the state of an import.
type importer struct {
	d              *Directory
	cleanShutdown  bool
	isOwnExport    bool // this broker has left the directory, and its journal is gone
	isFormatted    bool
	recoveryPoints map[segment.PartitionDir]record.Offset // Kafka had synced everything below them
	logStarts      map[segment.PartitionDir]record.Offset // only where they differ from the first segment's base offset
	highWatermarks map[segment.PartitionDir]record.Offset
	// cleanerOffsets has an entry for each log that Kafka has compacted, with the cleaner's
	// progress.
	cleanerOffsets map[segment.PartitionDir]record.Offset
	records        int64
	hasAllEpochs   bool // the current log's leader-epoch-checkpoint is complete
	rise           epochRise
	writes         []func(*task.Task) error // run in order, once the directory has passed all checks
}

// importFromKafka creates logs from the files that Kafka left. If they cannot be imported, it
// returns an *ImportError.
func (d *Directory) importFromKafka(t *task.Task, left ownership) error {
	if d.options.QuorumStateCodec.FromFile == nil || d.options.ValidateImport == nil {
		return fmt.Errorf("%s was written by Apache Kafka, but no metadata importer is configured", d.options.Dir)
	}
	d.node.brokerEpoch = left.brokerEpoch
	im := &importer{d: d, cleanShutdown: left.cleanShutdown, isOwnExport: left.lacksJournal}
	err := im.read(t)
	if err == nil {
		err = d.options.ValidateImport(t, d)
	}
	if err != nil {
		return &ImportError{Dir: d.options.Dir, Err: err}
	}
	for _, write := range append([]func(*task.Task) error{d.beginTakeover, d.removeOldJournal}, im.writes...) {
		if err := write(t); err != nil {
			return err
		}
	}
	if im.isFormatted {
		event.StorageImportUnused.Logf(d.env.Log,
			"%s was formatted for Apache Kafka but never used: starting a new cluster", d.options.Dir)
		return nil
	}
	event.StorageImport.Logf(d.env.Log,
		"importing %s from Apache Kafka: %d logs with %d records", d.options.Dir,
		d.logs.Len(), im.records)
	return nil
}

// read builds the state of all logs in memory. It writes nothing.
func (im *importer) read(t *task.Task) error {
	d := im.d
	names, err := d.env.Disk.List(d.options.Dir).Wait(t)
	if err != nil {
		return err
	}
	d.returnedFromKafka = wasOwned(names)
	// Kafka's first start creates the offset checkpoints, even if it has no partitions.
	if !slices.Contains(names, MetadataDir) && slices.Contains(names, segment.RecoveryPointFile) && !d.returnedFromKafka {
		return errNoMetadataLog()
	}
	if err := im.readOffsets(t); err != nil {
		return err
	}
	if im.isFormatted, err = isFormatted(t, d, names); err != nil {
		return err
	}
	if im.isFormatted {
		return im.importFormatted(names)
	}
	if !im.cleanShutdown {
		event.StorageImportUnclean.Logf(d.env.Log,
			"Apache Kafka did not shut down cleanly on %s: recovering its logs",
			d.options.Dir)
	}
	for _, name := range names {
		dir, err := segment.ParsePartitionDir(name)
		if err != nil {
			continue
		}
		if err := im.importDir(t, name, dir); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return d.importQuorumState(t)
}

// removeOldJournal removes an earlier journal, which is obsolete because Kafka has used the
// directory since, or because a rebuild replaces it.
func (d *Directory) removeOldJournal(t *task.Task) error {
	journals, err := d.journalFiles(t)
	if err != nil || len(journals) == 0 {
		return err
	}
	for _, name := range journals {
		if _, err := d.remover().Remove(removal.UnusedJournal, d.options.Dir+"/"+name).Wait(t); err != nil {
			return err
		}
	}
	_, err = d.env.Disk.SyncDir(d.options.Dir).Wait(t)
	return err
}

// readOffsets reads Kafka's offset checkpoint files in the root of the directory.
func (im *importer) readOffsets(t *task.Task) error {
	for _, f := range []struct {
		name string
		into *map[segment.PartitionDir]record.Offset
	}{
		{segment.RecoveryPointFile, &im.recoveryPoints},
		{segment.LogStartFile, &im.logStarts},
		{segment.HighWatermarkFile, &im.highWatermarks},
		{segment.CleanerFile, &im.cleanerOffsets},
	} {
		p, err := readFile(t, im.d.env.Disk, im.d.options.Dir+"/"+f.name, maxWholeFileBytes)
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
		offsets, err := segment.DecodeOffsets(f.name, p)
		if err != nil {
			return err
		}
		*f.into = make(map[segment.PartitionDir]record.Offset, len(offsets))
		for _, o := range offsets {
			(*f.into)[segment.PartitionDir{Topic: o.Topic, Partition: o.Partition}] = o.Offset
		}
	}
	return nil
}

// importDir imports one partition directory.
func (im *importer) importDir(t *task.Task, name string, f segment.PartitionDir) error {
	d := im.d
	switch f.State {
	case segment.Live:
		return im.importLog(t, name, f)
	case segment.Deleting:
		d.trash.add(&trashItem{from: name, to: name, isDir: true, renamed: true})
	case segment.FutureReplica:
		return Unsupportedf("it is being moved between log directories: let Kafka finish the move first")
	case segment.StrayPartition:
		event.StorageImportSkipped.Logf(d.env.Log,
			"%s is not a partition of this broker and is left unchanged", name)
	}
	return nil
}

// importQuorumState imports quorum-state, so that the node never votes twice in one epoch.
func (d *Directory) importQuorumState(t *task.Task) error {
	for _, l := range d.logs.All {
		if !l.alwaysSync {
			continue
		}
		p, err := readFile(t, d.env.Disk, l.dir.path()+"/"+segment.QuorumStateFile, maxSmallFileBytes)
		if errors.Is(err, env.ErrNotExist) {
			return fmt.Errorf("%s has no %s", l.dir.path(), segment.QuorumStateFile)
		}
		if err != nil {
			return err
		}
		state, err := segment.DecodeQuorumState(p)
		if err != nil {
			return err
		}
		state.LeaderEpoch = max(state.LeaderEpoch, l.epochs.Latest())
		d.node.quorumState = d.options.QuorumStateCodec.FromFile(state)
		return nil
	}
	return errNoMetadataLog()
}

func errNoMetadataLog() error {
	return Unsupportedf("it has no metadata log (%s), and a node with a separate metadata.log.dir is not supported: "+
		"copy its topics with MirrorMaker instead", MetadataDir)
}

// ScanImported calls visit with each batch that has offsets in [from, to). It reads Kafka's segment
// files directly, so that Options.ValidateImport can use it before the journal exists.
func (l *Log) ScanImported(t *task.Task, from, to record.Offset, visit func(batch []byte) error) error {
	for _, s := range l.segments {
		if s.end <= from || s.base >= to {
			continue
		}
		if r := l.directory.rebuild; r != nil && r.planned[s] != nil {
			if err := r.scanPlanned(t, l, s, from, to, visit); err != nil {
				return err
			}
			continue
		}
		path := l.dir.segmentPath(s)
		file, err := l.directory.env.Disk.Open(path, env.OpenExisting).Wait(t)
		if err != nil {
			return err
		}
		p := make([]byte, s.size) // the rest of the file may be unreadable
		n, err := file.ReadAt(p, 0).Wait(t)
		file.Close()
		if err != nil {
			return err
		}
		for p = p[:n]; len(p) > 0; {
			h, err := record.ParseHeader(p)
			if err == nil && h.BaseOffset >= to {
				return nil
			}
			if err == nil && h.EndOffset() <= from && h.Length <= len(p) {
				p = p[h.Length:]
				continue
			}
			if h, err = record.Check(p); err != nil {
				return fmt.Errorf("%s: %w", path, err)
			}
			if err := visit(p[:h.Length]); err != nil {
				return err
			}
			p = p[h.Length:]
		}
	}
	return nil
}
