package storage

import (
	"errors"
	"fmt"

	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// A clean stop hands the directory over: it then holds all that Apache Kafka would have left, and Kafka may start on it
// (rules K1, J16). The order is what makes that safe:
//
//	partition folders, checkpoint files, quorum-state    complete and durable
//	the journal's closing commit                         nothing follows it
//	.kafka_cleanshutdown                                 signed with that commit
//	meta.properties, version=1                           from here on the directory is Kafka's as much as ours
//
// A crash before the last step leaves a directory of version 2, which the journal describes. What Kafka does afterwards
// shows in the signature: it removes the file at its start and writes one of its own at its stop.

// QuorumState is what quorum-state says: what a voter must not forget.
type QuorumState = segment.QuorumState

// QuorumStateCodec are the two forms a vote is kept in: as the journal has it, and as quorum-state has it.
type QuorumStateCodec struct {
	ToFile   func(vote []byte) (QuorumState, error)
	FromFile func(QuorumState) []byte
}

// errNotExportable is why a directory is not handed over.
var errNotExportable = errors.New("the folder stays in this broker's own form, which Apache Kafka refuses")

// export writes Kafka's files. Requires: everything was filled and synced. Errors: errNotExportable; the disk's.
func (d *Directory) export(t *task.Task) error {
	if len(d.trash.items) > 0 {
		return fmt.Errorf("%w: %s is not removed yet", errNotExportable, d.trash.items[0].from)
	}
	if d.node.quorumState != nil && d.options.QuorumStateCodec.ToFile == nil {
		return fmt.Errorf("%w: there is a vote that nobody reads", errNotExportable)
	}
	var logs []*Log
	for _, l := range d.logs.All {
		if err := l.checkExportable(); err != nil {
			return err
		}
		logs = append(logs, l)
	}
	export := func(t *task.Task, l *Log) error { return d.files.retryWithEviction(t, l.export) }
	if err := forEachParallel(t, "export partition logs", maxConcurrentSyncs, logs, export); err != nil {
		return err
	}
	for _, l := range logs {
		if err := l.checkExportable(); err != nil { // exporting reads files, and may have found damage
			return err
		}
	}
	if err := d.exportOffsets(t, logs); err != nil {
		return err
	}
	return d.syncDir(t, d.options.Dir)
}

// checkExportable says why the log can't be handed over, or nil.
func (l *Log) checkExportable() error {
	_, err := segment.ParsePartitionDir(l.Name)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", errNotExportable, err)
	case len(l.corrupt) > 0:
		return fmt.Errorf("%w: offsets %d to %d of %s are damaged", errNotExportable, l.corrupt[0].base,
			l.corrupt[0].end-1, l.Name)
	case l.writeback.syncedEnd < l.end || l.durableEnd < l.end || l.lastBlock.blocksWriteback:
		return fmt.Errorf("%w: %s has %d of %d offsets in its files", errNotExportable, l.Name,
			l.writeback.syncedEnd, l.end)
	}
	return nil
}

// exportOffsets writes the files in the root with an offset for each partition. The metadata log is in none of them.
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
		at := segment.PartitionOffset{Topic: f.Topic, Partition: f.Partition, Offset: l.end}
		ends = append(ends, at)
		at.Offset = min(max(l.highWatermark, l.start), l.end)
		marks = append(marks, at)
		if at.Offset = l.start; len(l.segments) > 0 && l.start > l.segments[0].base {
			starts = append(starts, at)
		}
		if at.Offset = min(l.compaction.cleanEnd, l.end); l.config.Compact && at.Offset > l.start {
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
			continue // Kafka makes it when it needs it
		}
		if err := d.recreateFile(t, d.options.Dir+"/"+f.name, segment.EncodeOffsets(f.offsets)); err != nil {
			return err
		}
	}
	return nil
}

// signature names the last commit of the journal.
func (d *Directory) signature() string {
	return fmt.Sprintf("%x-%d", d.journal.ID(), d.journal.LastSequence())
}

// releaseOwnership makes the directory Kafka's as much as ours. Requires: it was exported, and the journal is closed.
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
