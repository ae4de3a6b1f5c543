package storage

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// `kafka-storage format` prepares a log directory before its first broker starts. The directory has
// an identity and no log. A snapshot at offset 0 has the initial metadata records, which were in
// bootstrap.checkpoint before Kafka 4.4, and with --standalone the voters. Such a directory is
// imported like any other of Kafka's, and this broker bootstraps the cluster.

// bootstrapFile holds the initial metadata records of a new cluster.
const bootstrapFile = "bootstrap.checkpoint"

// isFormatted reports whether the directory was formatted and never used: no partition directory
// has a segment or a quorum state.
func isFormatted(t *task.Task, d *Directory, names []string) (bool, error) {
	for _, name := range names {
		if f, err := segment.ParsePartitionDir(name); err != nil || f.State != segment.Live {
			continue
		}
		files, err := d.env.Disk.List(d.options.Dir + "/" + name).Wait(t)
		if err != nil {
			return false, err
		}
		for _, file := range files {
			if isSegmentFile(file) || file == segment.QuorumStateFile {
				return false, nil
			}
		}
	}
	return true, nil
}

// importFormatted imports a directory that was formatted and never used. It writes the metadata
// log's partition.metadata, as Kafka's first start would, which is harmless to Kafka if the import
// is interrupted.
func (im *importer) importFormatted(names []string) error {
	d := im.d
	for _, name := range names {
		f, err := segment.ParsePartitionDir(name)
		if err != nil || f.State != segment.Live {
			continue
		}
		if name != MetadataDir {
			return fmt.Errorf("it has an empty directory %s of a topic that is not in its metadata: remove it", name)
		}
		path := d.options.Dir + "/" + name
		id := [16]byte{15: 1}
		im.writes = append(im.writes, func(t *task.Task) error {
			err := d.writeWholeFile(t, path+"/"+segment.PartitionMetadataFile, segment.EncodePartitionMetadata(id))
			if err == nil {
				_, err = d.env.Disk.SyncDir(path).Wait(t)
			}
			return err
		})
		d.lastLogNumber++
		l := newLog(d, d.lastLogNumber, id, f.Partition, name)
		l.dir.durable = true
		d.addLog(l)
	}
	return nil
}

// BootstrapRecords returns the initial metadata records that `kafka-storage format` wrote, or nil
// if there are none.
func (d *Directory) BootstrapRecords(t *task.Task) ([]byte, error) {
	p, err := readFile(t, d.env.Disk, d.options.Dir+"/"+bootstrapFile, maxWholeFileBytes)
	if errors.Is(err, env.ErrNotExist) {
		return nil, nil
	}
	return p, err
}
