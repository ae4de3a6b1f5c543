package storage

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// A clean shutdown exports the directory: it then holds everything that Apache Kafka would have
// left, and Kafka can start on it (rules K1, J16). The order of the steps makes this crash-safe:
//
//	partition directories, offset checkpoints, quorum-state    complete and durable
//	the journal's closing commit                               nothing follows it
//	.kafka_cleanshutdown                                       signed with that commit
//	meta.properties, version=1                                 now either broker may open it
//
// A crash before the last step leaves a directory of version 2, which the journal describes. The
// signature reveals whether Kafka has used the directory since, because Kafka removes the file at
// startup and writes its own at shutdown.

// QuorumState is the content of Kafka's quorum-state file: what a Raft voter must persist.
type QuorumState = segment.QuorumState

// QuorumStateCodec converts the quorum state between its opaque form in the journal and the
// quorum-state file.
type QuorumStateCodec struct {
	ToFile   func(vote []byte) (QuorumState, error)
	FromFile func(QuorumState) []byte
}

// errNotExportable wraps the reason why a directory cannot be left in Kafka's format.
var errNotExportable = errors.New("the directory stays in this broker's own format, which Apache Kafka cannot open")

// export writes Kafka's files. Requires: all logs are written back and synced. Errors:
// errNotExportable, I/O errors.
func (d *Directory) export(t *task.Task) error {
	if w := d.trash.exportBlocker(); w != nil {
		return fmt.Errorf("%w: %s has not been deleted yet", errNotExportable, w.from)
	}
	if d.node.quorumState != nil && d.options.QuorumStateCodec.ToFile == nil {
		return fmt.Errorf("%w: the quorum state cannot be exported", errNotExportable)
	}
	var logs []*Log
	for _, l := range d.logs.All {
		if err := l.exporter().checkExportable(); err != nil {
			return err
		}
		logs = append(logs, l)
	}
	if err := d.exportLogs(t, logs); err != nil {
		return err
	}
	for _, l := range logs {
		if err := l.exporter().checkExportable(); err != nil { // the export reads files and may have found corruption
			return err
		}
	}
	if err := forEachParallel(t, "export the trash", maxConcurrentSyncs, d.trash.items, d.exportDeletedDir); err != nil {
		return err
	}
	if err := d.exportOffsets(t, logs); err != nil {
		return err
	}
	return d.syncDir(t, d.options.Dir)
}

// exportDeletedDir removes the offset index of the last segment of a deleted partition. Kafka opens such
// a log before it deletes it, and fails at the padding of that segment unless it must recover it.
func (d *Directory) exportDeletedDir(t *task.Task, w *trashItem) error {
	if !w.isDir || w.isStray() || w.backoff > 0 {
		return nil
	}
	path := d.options.Dir + "/" + w.to
	names, err := d.env.Disk.List(path).Wait(t)
	last := segment.FileName{Offset: -1, Kind: segment.OffsetIndex}
	for _, name := range names {
		if f, ok := segment.ParseFileName(name); ok && f.Kind == segment.Log && f.Stage == segment.InUse {
			last.Offset = max(last.Offset, f.Offset)
		}
	}
	if last.Offset < 0 {
		return ignoreMissing(err)
	}
	return d.unlink(t, removal.Trashed, path+"/"+last.String())
}

// exportLogs completes the partition directories and makes them durable: each on its own or, if
// many have changed, with one sync of the file system.
func (d *Directory) exportLogs(t *task.Task, logs []*Log) error {
	changed := slices.DeleteFunc(slices.Clone(logs), func(l *Log) bool { return l.exporter().isExported() })
	d.deferred.exporting = d.deferSyncsIfMany(len(changed))
	defer func() { d.deferred.exporting = false }()
	export := func(t *task.Task, l *Log) error { return d.files.retryWithEviction(t, l.exporter().export) }
	err := forEachParallel(t, "export partition logs", maxConcurrentSyncs, changed, export)
	if err != nil || !d.deferred.exporting {
		return err
	}
	return d.syncAll(t, d.deferred.begun+1)
}

// checkExportable returns an error if the log cannot be exported.
func (ex logExporter) checkExportable() error {
	l := ex.log
	_, err := segment.ParsePartitionDir(l.Name)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", errNotExportable, err)
	case l.dir.hasPredecessor():
		return fmt.Errorf("%w: a stray log still has the name %s", errNotExportable, l.Name)
	case len(l.corrupt) > 0:
		return fmt.Errorf("%w: offsets %d to %d of %s are corrupt", errNotExportable, l.corrupt[0].Base,
			l.corrupt[0].End-1, l.Name)
	case l.HasRemote():
		return fmt.Errorf("%w: offsets %d to %d of %s are only in the object store, and Kafka cannot read its objects",
			errNotExportable, l.Start(), l.LocalStart()-1, l.Name)
	case l.offsets.SyncedEnd() < l.End() || l.DurableEnd() < l.End() || l.lastBlock.AwaitsCheckpoint():
		return fmt.Errorf("%w: %s has %d of %d offsets in its files", errNotExportable, l.Name,
			l.offsets.SyncedEnd(), l.End())
	}
	return nil
}

// exportOffsets writes Kafka's offset checkpoint files in the root of the directory. They do not
// include the metadata log.
func (d *Directory) exportOffsets(t *task.Task, logs []*Log) error {
	var ends, starts, marks, clean []segment.PartitionOffset
	for _, l := range logs {
		f, err := segment.ParsePartitionDir(l.Name)
		if err != nil {
			return err
		}
		if l.alwaysSync {
			continue
		}
		at := segment.PartitionOffset{Topic: f.Topic, Partition: f.Partition, Offset: l.End()}
		ends = append(ends, at)
		at.Offset = min(max(l.offsets.HighWatermark(), l.LocalStart()), l.End())
		marks = append(marks, at)
		if at.Offset = l.LocalStart(); len(l.segments) > 0 && l.LocalStart() > l.segments[0].base {
			starts = append(starts, at)
		}
		at.Offset = min(l.compaction.cleanEnd, l.End())
		isCompacted := l.config.Compact || l.segments.mayHaveGaps() // a rebuild tells gaps from holes by this offset
		if isCompacted && at.Offset > l.LocalStart() {
			clean = append(clean, at)
		}
	}
	for _, f := range []struct {
		name    string
		offsets []segment.PartitionOffset
	}{
		{segment.RecoveryPointFile, ends},
		{segment.LogStartFile, starts},
		{segment.HighWatermarkFile, marks},
		{segment.CleanerFile, clean},
	} {
		if f.name == segment.CleanerFile && len(f.offsets) == 0 {
			// Kafka creates it on demand. An earlier one may list logs that were emptied or deleted since.
			if err := d.unlink(t, removal.Derived, d.options.Dir+"/"+f.name); err != nil {
				return err
			}
			continue
		}
		if err := d.recreateFile(t, d.options.Dir+"/"+f.name, segment.EncodeOffsets(f.offsets)); err != nil {
			return err
		}
	}
	return nil
}

// signature identifies the journal and its last commit.
func (d *Directory) signature() string {
	return fmt.Sprintf("%x-%d", d.journal.ID(), d.journal.LastSequence())
}

// releaseOwnership marks the directory as usable by Apache Kafka. Requires: it has been exported,
// and the journal is closed.
func (d *Directory) releaseOwnership(t *task.Task) error {
	root := d.options.Dir + "/"
	if err := d.recreateFile(t, root+segment.CleanShutdownFile,
		segment.EncodeSignedShutdown(d.node.brokerEpoch, d.signature())); err != nil {
		return err
	}
	d.files.closeIdle(true)
	if _, err := d.env.Disk.SyncDir(d.options.Dir).Wait(t); err != nil {
		return err
	}
	return writeIdentity(t, d.env, d.options.Dir, d.Identity, sharedVersion)
}
