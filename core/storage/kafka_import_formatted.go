package storage

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// `kafka-storage format` makes a log directory before its first broker starts. It has an identity and no log yet. What the cluster
// begins with stands in bootstrap.checkpoint, and with --standalone the voters stand in a snapshot of a metadata log that has nothing
// else. Such a directory is taken over as any other of Kafka's, and its cluster begins here.

// bootstrapFile has the records that a new cluster begins with.
const bootstrapFile = "bootstrap.checkpoint"

// isFormatted says whether the directory was formatted and never used: none of its folders holds a record.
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

// importFormatted takes a directory over that was formatted and never used. The folder of the metadata log gets what tells whose it is,
// as Kafka's first start gives it; until the directory is ours that changes nothing for Kafka.
func (im *importer) importFormatted(t *task.Task, names []string) error {
	d := im.d
	for _, name := range names {
		f, err := segment.ParsePartitionDir(name)
		if err != nil || f.State != segment.Live {
			continue
		}
		if name != metadataDir {
			return fmt.Errorf("%s has an empty folder %s, of a topic that its metadata do not know: remove it",
				d.options.Dir, name)
		}
		path := d.options.Dir + "/" + name
		id := [16]byte{15: 1}
		if err := d.writeWholeFile(t, path+"/"+segment.PartitionMetadataFile,
			segment.EncodePartitionMetadata(id)); err != nil {
			return err
		}
		if _, err := d.env.Disk.SyncDir(path).Wait(t); err != nil {
			return err
		}
		d.lastLogNumber++
		l := newLog(d, d.lastLogNumber, id, f.Partition, name)
		l.dir.durable = true
		d.addLog(l)
	}
	d.env.Talk.Say(fmt.Sprintf("%s was formatted for Apache Kafka and not used yet: its cluster begins here",
		d.options.Dir))
	return nil
}

// BootstrapRecords returns the file with the records that `kafka-storage format` wants a new cluster to begin with, or nothing.
// Errors: the disk's.
func (d *Directory) BootstrapRecords(t *task.Task) ([]byte, error) {
	p, err := readFile(t, d.env.Disk, d.options.Dir+"/"+bootstrapFile, maxWholeFileBytes)
	if errors.Is(err, env.ErrNotExist) {
		return nil, nil
	}
	return p, err
}
