package storage

import (
	"errors"
	"fmt"
	"strings"

	"barnabas/core/env"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// ownership is how a log directory was left: who is to be asked for what it holds.
type ownership struct {
	shared        bool   // version 1: complete by itself, or somebody else's
	cleanShutdown bool   // there is a clean-shutdown file
	brokerEpoch   int64  // the broker epoch in it, or −1
	signature     string // our own in it, if our journal is there too; else what is there was left by Apache Kafka
}

// leftByKafka says that Apache Kafka had the directory last.
func (n *ownership) leftByKafka() bool { return n.shared && n.signature == "" }

// readOwnership looks who left the directory.
func (d *Directory) readOwnership(t *task.Task, version int) (ownership, error) {
	n := ownership{shared: version == sharedVersion, brokerEpoch: -1}
	if !n.shared {
		return n, nil
	}
	p, err := readFile(t, d.env.Disk, d.options.Dir+"/"+segment.CleanShutdownFile, maxSmallFileBytes)
	if errors.Is(err, env.ErrNotExist) {
		return n, nil
	}
	if errors.Is(err, env.ErrIO) {
		err = fmt.Errorf("%w: the file tells whether Apache Kafka has used the folder since, and with it which of the two is to be asked "+
			"for the records. Nothing was changed; restore the folder from a copy, or let this broker copy from replicas", err)
	}
	if err != nil {
		return n, err
	}
	n.cleanShutdown = true
	if n.brokerEpoch, err = segment.DecodeCleanShutdown(p); err != nil {
		n.brokerEpoch = -1 // as Kafka reads it: a clean stop of a broker whose epoch is not known
	}
	journals, err := d.journalFiles(t)
	if len(journals) > 0 {
		n.signature = segment.ShutdownSignature(p)
	}
	return n, err
}

// journalFiles returns the names of the journal's files.
func (d *Directory) journalFiles(t *task.Task) (journals []string, err error) {
	names, err := d.env.Disk.List(d.options.Dir).Wait(t)
	for _, name := range names {
		if strings.HasPrefix(name, "journal-") {
			journals = append(journals, name)
		}
	}
	return journals, err
}

// takeOwnership makes the directory ours alone, durably, before anything enters it: version 2 comes first, and only then does the
// clean-shutdown file go. Errors: the journal is another one than the one that left the directory; the disk's.
func (d *Directory) takeOwnership(t *task.Task, n ownership) error {
	if !n.shared {
		return nil
	}
	if !n.leftByKafka() && n.signature != d.signature() {
		return fmt.Errorf("%s was left by a journal that ended with %s, and the one that is here ends with %s: files of the folder were mixed up",
			d.options.Dir, n.signature, d.signature())
	}
	if !n.leftByKafka() {
		for _, l := range d.logs.All {
			l.markExported() // our own clean stop left it complete, and its folder durable
			l.dir.durable, l.lastBlock.maybeTorn = true, false
			l.useKafkaNames()
		}
	}
	if n.leftByKafka() {
		if err := d.options.ValidateImport(t, d); err != nil {
			return fmt.Errorf("%s can't be taken over from Apache Kafka: %w", d.options.Dir, err)
		}
		if err := d.endTakeover(t); err != nil { // if the rest is cut off, the next start need not ask again
			return err
		}
	}
	if err := writeIdentity(t, d.env, d.options.Dir, d.Identity, exclusiveVersion); err != nil {
		return err
	}
	_, err := d.env.Disk.Remove(d.options.Dir + "/" + segment.CleanShutdownFile).Wait(t)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	_, err = d.env.Disk.SyncDir(d.options.Dir).Wait(t)
	return err
}
