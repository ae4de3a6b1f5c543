package page

import (
	"regexp"
	"slices"
	"strings"
)

// diskInvariants are those whose checks read a broker's disk operations, and no request.
var diskInvariants = []string{
	"DurableWhenSaid", "DurableOffsetAheadOfDisk", "UnsyncedDataTrusted", "NeededDataDestroyed", "JournalInconsistent",
	"CommitUnprotected", "TruncatedWithoutCopy", "UnjustifiedCompaction",
}

// IsAboutDisk reports whether the evidence for an invariant is a broker's disk operations.
func IsAboutDisk(invariant string) bool { return slices.Contains(diskInvariants, invariant) }

var (
	commitPattern = regexp.MustCompile(`\bcommits? (?:through )?(\d+)`)
	filePattern   = regexp.MustCompile(`[\w./-]*\.(?:log|segment|checkpoint)\b`)
)

// The evidence includes at most this many of the last operations on each commit or file that a
// violation names, and of the disk's other operations.
const (
	maxOperationsPerName = 3
	maxLastOperations    = 3
)

// markDiskOperations marks the last sync in the lanes, and the last operations on each journal commit
// and file that the violation names. If it names none, it marks the last writes and those in flight.
func (p *Page) markDiskOperations(lanes []string) {
	names := filePattern.FindAllString(p.Happened, -1)
	for _, match := range commitPattern.FindAllStringSubmatch(p.Happened, -1) {
		names = append(names, "journal commit "+match[1])
	}
	slices.Sort(names)
	isDisk := func(lane string) bool { return strings.HasPrefix(lane, "disk ") && slices.Contains(lanes, lane) }
	markLast := func(limit int, matches func(*Event) bool) {
		for i := len(p.Events) - 1; i >= 0 && limit > 0; i-- {
			if e := &p.Events[i]; (isDisk(e.Who) || isDisk(e.Whom)) && matches(e) {
				e.Proof, limit = true, limit-1
			}
		}
	}
	for _, name := range slices.Compact(names) {
		markLast(maxOperationsPerName, func(e *Event) bool { return containsName(e.Text, strings.TrimPrefix(name, "data/")) })
	}
	markLast(1, func(e *Event) bool { return strings.Contains(e.Text, ": sync ") })
	if len(names) == 0 {
		markLast(maxLastOperations, func(e *Event) bool { return e.Mark == Waiting })
		markLast(maxLastOperations, func(e *Event) bool { return e.Mark != Waiting && strings.Contains(e.Text, "write") })
	}
}
