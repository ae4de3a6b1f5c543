package removal

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/env"
	"barnabas/core/task"
	_ "barnabas/fuzz/seeded"
)

// The fakes return nil, which shows that a call has reached the disk.
type (
	fakeDisk struct{ env.Disk }
	fakeFile struct{ env.File }
)

func (fakeDisk) Remove(string) *task.Pending[task.Done]  { return nil }
func (fakeFile) Truncate(int64) *task.Pending[task.Done] { return nil }

func TestAFileYieldsOnlyToItsAuthorities(t *testing.T) {
	all := []Authority{"", Derived, Trashed, Unreferenced, SecondName, Padding, SetAside, Expired, Recopied, Superseded, UnusedJournal}
	r := In(&env.Env{Loop: task.NewLoop(0, nil), Disk: fakeDisk{}}, "data-1")
	rapid.Check(t, func(t *rapid.T) {
		// Topics may be named like any of the broker's own files.
		dir := "data-1/" + rapid.StringMatching(`(journal-|quarantine-)?[a-z0-9._-]{1,5}(-delete|-stray|\.batches|\.log)?-[0-9]{1,3}`).Draw(t, "partition")
		segment := rapid.StringMatching(`/[0-9]{20}\.log(\.[1-9][0-9]?)?`).Draw(t, "segment")
		for path, allowed := range map[string][]Authority{
			dir + segment:                                       {Unreferenced, SecondName, Padding, SetAside},
			dir + segment + ".deleted":                          {Derived, Trashed, Unreferenced, SecondName, SetAside},
			dir + ".0a-delete" + segment:                        {Derived, Trashed},
			dir + ".0a-stray" + segment:                         {Expired},
			dir + "/00000000000000000007-0000000001.checkpoint": {Superseded, SecondName, SetAside},
			dir + "/../meta.properties":                         nil,
			"data-1/journal-0000000003.segment":                 {UnusedJournal},
			"data-1/journal-0.checkpoint":                       {UnusedJournal},
			"data-1/quarantine-tail-orders-0.batches":           {Expired},
			"data-1/quarantine-batch-orders-0.batches":          {Expired, Recopied},
			"data-1/meta.properties":                            nil,
			"data-1/meta.properties.tmp":                        {Derived},
			"other/orders-0" + segment:                          nil,
		} {
			for _, a := range all {
				applies := slices.Contains(allowed, a)
				removed, truncated := r.Remove(a, path) == nil, r.Truncate(a, path, fakeFile{}, 0) == nil
				if removed != (applies && a != Padding) || truncated != (applies && a != SecondName) {
					t.Fatalf("%s as %q: removed %v, truncated %v", path, a, removed, truncated)
				}
			}
		}
	})
}
