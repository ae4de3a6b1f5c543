package ledger

import (
	"maps"
	"slices"

	"barnabas/sim/internal/checks/diskformat"
)

// LostToUndeclaredCorruption compares an image with injected corruption to its intact counterpart.
// If the corruption ends the journal at a commit that nothing declares synced, recovery must take
// that commit for torn (rule J3). The function then returns the logs that lose records, as they are
// in the stored image. In any other case it returns nothing.
func LostToUndeclaredCorruption(stored, intact Image) (shortened []*Log) {
	got, want := newJournalReader(stored), newJournalReader(intact)
	if got.read() != nil || want.read() != nil || got.checkpoint.Number != want.checkpoint.Number {
		return nil
	}
	bad := got.sequence + 1
	declaresBad := func(c diskformat.CommitHeader) bool { return c.DurableSequence >= bad }
	if want.sequence < bad || want.checkpoint.DurableSequence >= bad || slices.ContainsFunc(want.commits, declaresBad) {
		return nil
	}
	for _, number := range slices.Sorted(maps.Keys(got.logs)) {
		if log, whole := got.logs[number], want.logs[number]; whole != nil && log.End < whole.End {
			shortened = append(shortened, log)
		}
	}
	return shortened
}
