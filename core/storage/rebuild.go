package storage

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/event"
	"barnabas/core/internal/damage"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// A single broker whose journal cannot be replayed can rebuild it from the segment files and from
// what is intact in the journal (rule J40). The operator consents by creating rebuildFile. Like an
// import, a rebuild plans and checks everything before its first write (rule K3), so a tool can show
// the losses first.
//
//	rebuild_old_journal   keeps the damaged journal, so that an interrupted rebuild can start over
//	rebuild_entries       what that journal says about each log
//	rebuild_identify      which partition directory belongs to which of its logs
//	rebuild_log           what a partition directory holds
//	rebuild_measure       what one of its files holds
//	rebuild_splice        joins both into a log, and fills the holes
//	rebuild_displaced     which unused copies differ from that log
//	rebuild_write         sets aside the rest, and changes the files

const rebuildFile = "rebuild-journal"

var errRebuild = damage.Mark(damage.Rebuild, errors.New("cannot rebuild the journal"))

// rebuilder holds the plan of a rebuild.
type rebuilder struct {
	importer
	old       oldJournal
	journaled journaledLogs
	planned   map[*logSegment][]abandonedBatch // the contents of the segments that have no file yet
	losses    []string

	lacksJournalEnd bool // the damaged journal does not reach the commit mark (rule J42)
	isExported      bool // no broker has used the directory since a clean shutdown
	mayPredateKafka bool // Apache Kafka may have used the directory since the damaged journal did
}

// isRebuildRequested reports whether a directory with these files is to be rebuilt.
func (d *Directory) isRebuildRequested(names []string) bool {
	_, isInterrupted := rebuildNumber(names)
	return (isInterrupted || slices.Contains(names, rebuildFile)) && d.options.RebuildMetadata != nil
}

// RebuildLosses describes, one line each, what the rebuild in progress knows that it loses or sets
// aside. It is meant for Options.ValidateImport, and returns nil once the directory is open.
func (d *Directory) RebuildLosses() []string {
	if d.rebuild == nil {
		return nil
	}
	return d.rebuild.losses
}

func (r *rebuilder) notef(format string, args ...any) {
	r.losses = append(r.losses, fmt.Sprintf(format, args...))
}

// beginRebuild creates the logs, completes their files and sets IsRebuilt, if the operator has asked
// for that. names are the directory's entries.
func (d *Directory) beginRebuild(t *task.Task, names []string, left ownership) error {
	if !d.isRebuildRequested(names) {
		return nil
	}
	r := &rebuilder{importer: importer{d: d}, planned: make(map[*logSegment][]abandonedBatch)}
	r.isExported = left.cleanShutdown
	d.IsRebuilt, d.rebuild = true, r
	defer r.old.close()
	if err := r.plan(t, names, left); err != nil {
		return fmt.Errorf("%w of %s: %s. Nothing was changed; %w", errRebuild, d.options.Dir, err.Error(), damage.ErrRestore)
	}
	_, isRepeated := rebuildNumber(names)
	d.HasUnevenLogs = d.HasUnevenLogs || len(r.losses) > 0 || isRepeated
	// The losses are logged first, because a repeated rebuild does not see the holes that are filled.
	for _, loss := range r.losses {
		event.StorageRebuildLoss.Logf(d.env.Log, "rebuilding the journal of %s: %s", d.options.Dir, loss)
	}
	for _, write := range append([]func(*task.Task) error{r.old.retire}, r.writes...) {
		if err := write(t); err != nil {
			return fmt.Errorf("%w of %s: %w. The next start resumes the rebuild", errRebuild, d.options.Dir, err)
		}
	}
	return nil
}

// plan builds the state of all logs in memory, and validates it. It writes nothing.
func (r *rebuilder) plan(t *task.Task, names []string, left ownership) error {
	remains, err := r.old.read(t, r.d, names)
	if err != nil {
		return err
	}
	if err := r.journaled.load(r.d, remains); err != nil {
		return err
	}
	mark, _ := r.d.readCommitMark(t) // an unreadable mark must not prevent the rebuild
	// An import replaces the journal and its mark. A signed shutdown is this broker's, even if an
	// interrupted rebuild has renamed the journal's files.
	r.mayPredateKafka = mark.journalID != remains.JournalID || left.leftByKafka() && !left.lacksJournal
	// After an interrupted rebuild, the mark may be that of the new journal.
	if _, isRepeated := rebuildNumber(names); !isRepeated {
		isReached := mark.journalID == remains.JournalID && mark.sequence <= remains.LastSequence
		r.lacksJournalEnd = mark.exists() && !isReached
	}
	r.noteJournalDamage(remains)
	_ = r.readOffsets(t) // without the cleaner's offsets, the gaps of Kafka's compaction pass for holes
	var live []string
	for _, name := range names {
		switch dir, err := segment.ParsePartitionDir(name); {
		case err != nil:
		case dir.State == segment.Live:
			live = append(live, name)
		default:
			if err := r.importDir(t, name, dir); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	logs, err := r.identifyLogs(t, live)
	if err != nil {
		return err
	}
	for _, x := range logs {
		if err := x.plan(t); err != nil {
			return fmt.Errorf("%s: %w", x.log.Name, err)
		}
		r.d.HasUnevenLogs = r.d.HasUnevenLogs || x.end != x.journaled.end
	}
	if err := r.planUnplaced(t, remains.Gaps); err != nil {
		return err
	}
	return r.d.options.ValidateImport(t, r.d)
}

// noteJournalDamage notes the losses whose partitions are unknown.
func (r *rebuilder) noteJournalDamage(remains journal.Remains) {
	switch {
	case remains.State == nil && len(remains.Entries) == 0:
		r.notef("lost: the whole journal, with the records and metadata changes that were not written back; " +
			"deleted records may return")
	case r.lacksJournalEnd:
		r.notef("lost: the end of the journal, with the records and metadata changes that were not written back; " +
			"deleted records may return")
	case remains.State == nil:
		r.notef("lost: both checkpoints, with the log start offsets; deleted records may return")
	}
	for _, gap := range remains.Gaps {
		r.notef("lost: the commits from position %d of %s to position %d of %s",
			gap[0].Position, journal.SegmentName(gap[0].Segment), gap[1].Position, journal.SegmentName(gap[1].Segment))
	}
}

// endRebuild completes a rebuild, once the directory is open.
func (d *Directory) endRebuild(t *task.Task) error {
	old := d.rebuild.old
	d.rebuild = nil
	if err := d.options.RebuildMetadata(t, d.env, d); err != nil {
		return fmt.Errorf("%w of %s: %w", errRebuild, d.options.Dir, err)
	}
	event.StorageJournalRebuilt.Logf(d.env.Log, "DATA LOSS: the journal of %s was rebuilt from its intact commits and its "+
		"partition logs. What only the damaged commits had is lost, so transactions may be partial, and deleted records may "+
		"return. Check the topics, configs, users and ACLs, and then run barnabas cluster confirm-recovery", d.options.Dir)
	return old.commit(t)
}
