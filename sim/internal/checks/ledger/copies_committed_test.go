package ledger

import (
	"slices"
	"strings"
	"testing"

	"barnabas/core/record"
)

// scriptedBatch returns the batch for one word of a script: KEY=VALUE, KEY for a tombstone, +KEY=VALUE
// within a transaction, commit or abort.
func scriptedBatch(word string, base record.Offset) []byte {
	if word == "commit" || word == "abort" {
		batch := record.AppendMarker(nil, record.Marker{Committed: word == "commit"}, 7, 0, 0)
		record.Patch(batch, base, 0)
		return batch
	}
	b := record.NewBuilder(nil, 0, 0)
	word, isTransactional := strings.CutPrefix(word, "+")
	if isTransactional {
		b = record.NewBuilder(nil, record.TransactionalBatch, 0)
		b.SetProducer(7, 0, 0)
	}
	if key, value, ok := strings.Cut(word, "="); ok {
		b.Append(0, []byte(key), []byte(value))
	} else {
		b.Append(0, []byte(key), nil)
	}
	return b.Finish(base)
}

func TestCommittedRecordsNeedACopy(t *testing.T) {
	const snapshot, update = "\x00\x00", "\x00\x01"
	for name, c := range map[string]struct {
		policy      ReleasePolicy
		script      string
		uncommitted int // at the end of the script
		forgotten   int // at the end of the committed records
		required    []int
	}{
		"not compacted":      {policy: ReleaseNever, script: "a=1 +a=2 abort a", required: []int{0, 1, 2, 3}},
		"replaced":           {policy: ReleaseByKey, script: "a=1 b=1 a=2", required: []int{1, 2}},
		"deleted":            {policy: ReleaseByKey, script: "a=1 a"},
		"not committed":      {policy: ReleaseByKey, script: "a=1 a=2", uncommitted: 1, required: []int{0}},
		"blackout":           {policy: ReleaseByKey, script: "a=1 a=2", forgotten: 1, required: []int{0}},
		"open transaction":   {policy: ReleaseByKey, script: "a=1 +a=2", required: []int{0, 1}},
		"aborted":            {policy: ReleaseByKey, script: "a=1 +a=2 abort", required: []int{0}},
		"commit marker":      {policy: ReleaseByKey, script: "+a=1 commit +a=2 commit", required: []int{2, 3}},
		"share state":        {policy: ReleaseBySnapshot, script: snapshot + "a=1 " + update + "a=2 " + update + "a=3", required: []int{0, 1, 2}},
		"new share snapshot": {policy: ReleaseBySnapshot, script: snapshot + "a=1 " + update + "a=2 " + snapshot + "a=3", required: []int{2}},
	} {
		var batches [][]byte
		for i, word := range strings.Fields(c.script) {
			batches = append(batches, scriptedBatch(word, record.Offset(i)))
		}
		for lost := range batches {
			got := violationsOf(func(l *Ledger) {
				disk := fakeDir{"__t-0/00000000000000000000.log": slices.Concat(slices.Concat(batches[:lost], batches[lost+1:])...)}
				copies := NewCopies(l, slices.Values([]Image{disk.image()}), slices.Values([]*Object{}))
				log, end := copies.Track("__t-0", c.policy), int64(len(batches)-c.uncommitted)
				for i, batch := range batches {
					log.Append(int64(i), 1, batch)
					log.Append(int64(i), 0, scriptedBatch("diverged=1", 0))
				}
				if !log.Commit(end, func(int64) int32 { return 1 }) {
					t.Fatalf("%s: the appended batches were not found", name)
				}
				log.ForgetFrom(end - int64(c.forgotten))
				copies.CheckAll("now")
				copies.CheckRemoved(copies.RecordsFrom(batches[lost], 0), "", "now")
			})
			var want []string
			if slices.Contains(c.required, lost) {
				want = []string{"LastCopyRemoved", "LastCopyRemoved"}
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s, without offset %d: got %v, want %v", name, lost, got, want)
			}
		}
	}
}
