package doctor

import (
	"fmt"
	"strings"

	"barnabas/core/storage"
)

// reportRecovery reports the recovered journal and logs, unknown files, and the verdict.
func (d *doctor) reportRecovery(found *recoveryResult) error {
	d.reportJournal(found)
	known := make(expectedPaths)
	for i := range found.report.Logs {
		d.reportLog(&found.report.Logs[i], found, known)
	}
	for _, w := range found.report.Wastes {
		d.addItem("deleted", "", field("name", w.From), field("as", w.To), field("is", "removed from its log and pending deletion"))
		known[w.From], known[w.To] = true, true
		if w.IsDirectory {
			known[w.From+"/*"], known[w.To+"/*"] = true, true
		}
	}
	if err := d.reportUnknownFiles(known); err != nil {
		return err
	}
	if d.deep {
		d.reportBatches(found)
	}
	d.conclude(found)
	return nil
}

// reportJournal reports how much of the journal a start would replay.
func (d *doctor) reportJournal(found *recoveryResult) {
	r := found.directory.Recovered
	if r.Fresh {
		d.addItem("journal", "", field("is", "none: a start creates one"))
		return
	}
	stop := "a crash"
	if r.Clean {
		stop = "a clean stop"
	}
	durability := found.report.Durability
	if durability == "" {
		durability = "unknown"
	}
	d.addItem("journal", "", field("after", stop), field("commits to redo", r.Commits), field("bytes to redo", r.Bytes),
		field("unfinished tail", r.TornTail), field("older checkpoint taken", r.Fallback != ""), field("ran under durability", durability),
		field("broker epoch", found.report.BrokerEpoch))
	if r.Fallback != "" {
		d.addItem("fallback", "", field("is", r.Fallback))
	}
	for _, reason := range r.Damaged {
		d.addItem("commit", reason)
	}
}

// reportLog reports a log, its corrupt ranges, and problems with its segment files.
func (d *doctor) reportLog(l *storage.LogReport, found *recoveryResult, known expectedPaths) {
	known[l.Name] = true
	d.addItem("log", "", field("name", l.Name), field("number", l.Number), field("start", l.Start), field("end", l.End),
		field("bytes", l.Bytes), field("segments", len(l.Segments)), field("only in the journal", l.Unfilled))
	if l.Start < l.LocalStart {
		d.addItem("remote", "", field("log", l.Name), field("base", l.Start), field("last", l.LocalStart-1))
	}
	found.segmentsMissing += d.checkSegments(l, known)
	for _, x := range l.CorruptRanges {
		reason := x.Why
		if reason == "" {
			reason = "detected earlier"
		}
		d.addItem("doubt", reason, field("log", l.Name), field("base", x.Base), field("last", x.Last))
	}
}

// reportBatches reports the result of --deep.
func (d *doctor) reportBatches(found *recoveryResult) {
	problem := ""
	if found.batchesErr != nil {
		problem = "could not read all batches: " + found.batchesErr.Error()
	}
	d.addItem("batches", problem, field("good", found.batches), field("bytes", found.bytes))
}

// verdictWithoutJournal returns the verdict for a directory that has no journal.
func (d *doctor) verdictWithoutJournal(found *recoveryResult) string {
	switch logs := len(found.report.Logs); {
	case logs > 0 && d.problems > 0:
		return fmt.Sprintf("create a journal and import %d existing logs, including their corruption (see above)", logs)
	case logs > 0:
		return fmt.Sprintf("create a journal and import %d existing logs", logs)
	}
	return "initialize a new data directory"
}

// conclude adds the verdict for a directory whose recovery succeeded.
func (d *doctor) conclude(found *recoveryResult) {
	r := found.directory.Recovered
	if r.Fresh {
		d.addVerdict(d.verdictWithoutJournal(found))
		return
	}
	stop := "a crash"
	if r.Clean {
		stop = "a clean stop"
	}
	action := fmt.Sprintf("replay %d commits (%d bytes) after %s", r.Commits, r.Bytes, stop)
	corruptRanges := 0
	for i := range found.report.Logs {
		corruptRanges += len(found.report.Logs[i].CorruptRanges)
	}
	var problems []string
	if corruptRanges > 0 {
		problems = append(problems, fmt.Sprintf("%d offset ranges offline", corruptRanges))
	}
	if found.segmentsMissing > 0 {
		problems = append(problems, fmt.Sprintf("%d segment files missing or of the wrong size, whose offsets go offline when they are read", found.segmentsMissing))
	}
	switch {
	case found.metadata != nil && found.metadata.Err != nil:
		d.addItem("metadata", found.metadata.Err.Error())
		action = "repair the metadata from other voters, or fail if there are none (see barnabas recover-quorum)"
	case len(problems) > 0:
		action += ", and serve everything except the corrupt data: " + strings.Join(problems, "; ")
	case d.problems > 0:
		action += ", and serve everything despite the corruption (see above)"
	default:
		action += ", and serve everything"
	}
	d.addVerdict(action)
}
