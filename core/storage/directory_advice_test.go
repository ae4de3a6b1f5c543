package storage

import (
	"slices"
	"strings"
	"testing"

	"barnabas/sim/simdisk"
)

func TestDamagedDirectoryNamesTheWayOut(t *testing.T) {
	const moveJournal, keepOld = "move all journal-* files", "keep the old one"
	remove := func(r *harness, path string) { r.machine.Remove(path) }
	for name, c := range map[string]struct {
		files  string
		damage func(r *harness, path string)
		want   string
	}{
		"removed checkpoints": {"journal-*.checkpoint", remove, moveJournal},
		"removed segments":    {"journal-*.segment", remove, moveJournal},
		"renamed segments": {"journal-*.segment", func(r *harness, path string) {
			content, _ := r.machine.Bytes(path)
			r.machine.Remove(path)
			_ = r.machine.Create(strings.Replace(path, "journal-00", "journal-01", 1), content)
		}, moveJournal},
		"no journal, and a failing import": {"journal-*", func(r *harness, path string) {
			r.machine.Remove(path)
			r.machine.Rewrite("data/recovery-point-offset-checkpoint", func([]byte) []byte { return []byte("?") })
		}, "journal-* files are missing"},
		"another directory ID": {"meta.properties", func(r *harness, path string) {
			r.machine.Rewrite(path, func(p []byte) []byte {
				before, _, _ := strings.Cut(string(p), "directory.id=")
				return []byte(before + "directory.id=" + directoryID + "\n")
			})
		}, "move it aside"},
	} {
		r := newHarness(1, simdisk.PosixMin)
		populateDirectory(r)
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		r.crash(simdisk.PowerLoss)
		for _, path := range slices.Clone(r.machine.Files()) {
			if simdisk.Match(c.files, path) {
				c.damage(r, path)
			}
		}
		if err := r.open(); err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), keepOld) {
			t.Errorf("%s: got %v, want %q and %q", name, err, c.want, keepOld)
		}
	}
}
