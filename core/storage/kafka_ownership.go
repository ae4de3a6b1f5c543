package storage

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/internal/damage"
	"barnabas/core/mutant"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// ownership describes who last used a log directory, and thus whether the journal or Kafka's files
// are authoritative.
type ownership struct {
	shared        bool   // meta.properties has version 1: the directory was exported, or is Kafka's
	cleanShutdown bool   // .kafka_cleanshutdown exists
	brokerEpoch   int64  // from that file, or -1
	signature     string // from that file, if the journal exists too; "" if Apache Kafka left the directory
	hasLeftover   bool   // that file is from before an interrupted start, which has taken the directory
	lacksJournal  bool   // that file has a signature, but the journal is gone
}

// leftByKafka reports whether Apache Kafka used the directory last.
func (n *ownership) leftByKafka() bool { return n.shared && n.signature == "" }

// readOwnership determines who last used the directory.
func (d *Directory) readOwnership(t *task.Task, version int) (ownership, error) {
	n := ownership{shared: version == sharedVersion, brokerEpoch: -1}
	if !n.shared {
		return n, nil
	}
	p, err := readFile(t, d.env.Disk, d.options.Dir+"/"+segment.CleanShutdownFile, maxSmallFileBytes)
	if errors.Is(err, env.ErrNotExist) {
		return n, nil
	}
	if err != nil {
		names, _ := d.env.Disk.List(d.options.Dir).Wait(t) // if this fails too, the first error is reported
		if d.isRebuildRequested(names) {
			return n, nil // a rebuild reads the segments, whichever broker has written them
		}
	}
	if errors.Is(err, env.ErrIO) {
		err = fmt.Errorf("%w: this file records whether Apache Kafka has used the directory since, and so whether the journal or Kafka's files hold "+
			"the current records. Nothing was changed; %w", err, damage.ErrRestore)
	}
	if err != nil {
		return n, err
	}
	n.cleanShutdown = true
	if n.brokerEpoch, err = segment.DecodeCleanShutdown(p); err != nil {
		n.brokerEpoch = -1 // as in Kafka: a clean shutdown with an unknown broker epoch
	}
	journals, err := d.journalFiles(t)
	if len(journals) > 0 {
		n.signature = segment.ShutdownSignature(p)
	} else {
		n.lacksJournal = segment.ShutdownSignature(p) != ""
	}
	return n, err
}

// explainImportError adds advice if this broker has owned the directory before. After a clean
// shutdown, only the signature in .kafka_cleanshutdown shows that Kafka has not used it since. names
// are the directory's files.
func (d *Directory) explainImportError(err error, left ownership, names []string) error {
	// These files outlast a lost journal. An interrupted first import can have written them too.
	hasOwnFiles := slices.Contains(names, CommitMarkFile) || slices.Contains(names, LastRunFile)
	hasLostJournal := hasOwnFiles && !slices.Contains(names, firstTakeoverFile) && !slices.ContainsFunc(names, removal.IsJournalFile)
	if left.lacksJournal || hasLostJournal {
		return fmt.Errorf("%w. The directory is read as Kafka's because its journal-* files are missing: %w", err, damage.ErrRestore)
	}
	if !d.returnedFromKafka {
		return damage.Mark(damage.KafkaFiles, err)
	}
	return fmt.Errorf("%w. If Apache Kafka has not used the directory, %s is missing or corrupt: %w",
		err, segment.CleanShutdownFile, damage.ErrRestore)
}

// journalFiles returns the names of the journal's files.
func (d *Directory) journalFiles(t *task.Task) (journals []string, err error) {
	names, err := d.env.Disk.List(d.options.Dir).Wait(t)
	for _, name := range names {
		if removal.IsJournalFile(name) {
			journals = append(journals, name)
		}
	}
	return journals, err
}

// takeOwnership durably marks the directory as exclusively this broker's, before anything is
// appended. It writes version 2 first, and only then removes .kafka_cleanshutdown. It fails if the
// journal is not the one that signed that file.
func (d *Directory) takeOwnership(t *task.Task, n ownership) error {
	if n.hasLeftover {
		return d.removeCleanShutdown(t)
	}
	if !n.shared {
		return nil
	}
	if !n.leftByKafka() && n.signature != d.signature() {
		return fmt.Errorf("%s/%s was written by a journal that ended with %s, but this journal ends with %s: the directory's files are corrupt or were mixed up; %w",
			d.options.Dir, segment.CleanShutdownFile, n.signature, d.signature(), damage.ErrRestore)
	}
	if !n.leftByKafka() {
		for _, l := range d.logs.All {
			l.exporter().markExported() // our own clean shutdown left the log exported and its directory durable
			l.dir.durable = true
			l.lastBlock.MarkIntact()
			l.compaction.useKafkaNames()
		}
	}
	if n.leftByKafka() {
		// if the start is interrupted after this, the next one need not repeat the first-import
		// checks
		if err := d.endTakeover(t); err != nil {
			return err
		}
	}
	if mutant.On(mutant.KafkaVersionKept) && !n.leftByKafka() {
		return d.removeCleanShutdown(t)
	}
	if err := writeIdentity(t, d.env, d.options.Dir, d.Identity, exclusiveVersion); err != nil {
		return err
	}
	return d.removeCleanShutdown(t)
}

func (d *Directory) removeCleanShutdown(t *task.Task) error {
	_, err := d.remover().Remove(removal.Derived, d.options.Dir+"/"+segment.CleanShutdownFile).Wait(t)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	_, err = d.env.Disk.SyncDir(d.options.Dir).Wait(t)
	return err
}
