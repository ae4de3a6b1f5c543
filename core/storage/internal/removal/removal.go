// Package removal is the only code in core that removes or truncates a file. Each call states its
// authority, and fails unless that authority applies to a file of that name (rule S26). So code that
// cleans up temporary files or the journal cannot remove a segment, whatever path it computes.
//
// The package cannot tell whether the stated reason is true. For records, storage.Log checks that.
package removal

import (
	"errors"
	"fmt"
	"strings"

	"barnabas/core/env"
	"barnabas/core/task"
)

// Authority is the reason why a file may lose its contents.
type Authority string

// The authorities.
const (
	// Derived is for a file without records that is temporary, or is about to be written again.
	Derived Authority = "derived"
	// Trashed is for what was renamed after a durable journal entry had deleted it (rule J12).
	Trashed Authority = "trashed"
	// Unreferenced is for a partition's file that no durable state refers to.
	Unreferenced Authority = "unreferenced"
	// SecondName removes the old name of a file that is being renamed. It truncates nothing.
	SecondName Authority = "second name"
	// Padding truncates a segment to its valid bytes. It removes nothing.
	Padding Authority = "padding"
	// SetAside is for a partition's files once the quarantine has the records that the log lacks.
	SetAside Authority = "set aside"
	// Expired is for an obsolete item of the quarantine.
	Expired Authority = "expired"
	// Recopied is for the copy of a corrupt batch that is about to be written with the same bytes.
	Recopied Authority = "recopied"
	// Superseded is for a metadata snapshot that a later one replaces.
	Superseded Authority = "superseded"
	// UnusedJournal is for a file of the journal that recovery does not need.
	UnusedJournal Authority = "unused journal"
)

// ErrNoAuthority means that the authority does not apply to the file, which is unchanged.
var ErrNoAuthority = errors.New("no authority to remove or truncate the file")

// Remover removes and truncates the files of one data directory.
type Remover struct {
	loop *task.Loop
	disk env.Disk
	root string
}

// In returns the Remover of a data directory.
func In(e *env.Env, dir string) Remover { return Remover{e.Loop, e.Disk, dir + "/"} }

// Remove is env.Disk.Remove under an authority.
func (r Remover) Remove(a Authority, path string) *task.Pending[task.Done] {
	if a == Padding || !r.applies(a, path) {
		return r.deny(a, path)
	}
	return r.disk.Remove(path)
}

// Truncate is env.File.Truncate under an authority. path is the name of the file.
func (r Remover) Truncate(a Authority, path string, file env.File, size int64) *task.Pending[task.Done] {
	if a == SecondName || !r.applies(a, path) {
		return r.deny(a, path)
	}
	return file.Truncate(size)
}

func (r Remover) deny(a Authority, path string) *task.Pending[task.Done] {
	return task.Completed(r.loop, task.Done{}, fmt.Errorf("%w: %s, as %s", ErrNoAuthority, path, a))
}

func (r Remover) applies(a Authority, path string) bool {
	relative, isInside := strings.CutPrefix(path, r.root)
	top, name, _ := strings.Cut(relative, "/")
	if !isInside || top == "" || top == ".." || name == ".." || strings.Contains(name, "/") {
		return false
	}
	isRetired := strings.HasSuffix(top, "-delete") || strings.HasSuffix(top, "-stray")
	mayBeDir := name != "" || !strings.Contains(top, ".") || strings.HasSuffix(strings.TrimRight(top, digits), "-")
	inPartition := mayBeDir && !isRetired
	isSegment := inPartition && strings.HasSuffix(strings.TrimRight(name, digits+"."), ".log")
	isSnapshot := inPartition && strings.HasSuffix(name, ".checkpoint")
	isJournal := name == "" && IsJournalFile(top)
	isQuarantined := strings.HasSuffix(top, ".batches") || strings.HasSuffix(top, "-stray")
	switch a {
	case Derived:
		hasRecords := isSegment || isSnapshot || isJournal || isQuarantined
		return !hasRecords && top != "meta.properties"
	case Trashed:
		return strings.HasSuffix(top, "-delete") || strings.HasSuffix(name, ".deleted")
	case Unreferenced:
		return inPartition && name != "" && !isSnapshot
	case SecondName, SetAside:
		return inPartition
	case Padding:
		return isSegment
	case Expired:
		return isQuarantined
	case Recopied:
		return name == "" && strings.HasPrefix(top, "quarantine-batch-")
	case Superseded:
		return inPartition && strings.Contains(name, ".checkpoint")
	}
	return a == UnusedJournal && isJournal
}

// IsJournalFile reports whether the name is that of a journal segment or checkpoint. The prefix
// alone does not tell: an operator's file or the directory of a topic may have it too.
func IsJournalFile(name string) bool {
	rest, hasPrefix := strings.CutPrefix(name, "journal-")
	isSegment := strings.TrimLeft(rest, digits) == ".segment" && len(rest) == len("0000000000.segment")
	return hasPrefix && (isSegment || rest == "0.checkpoint" || rest == "1.checkpoint")
}

const digits = "0123456789"
