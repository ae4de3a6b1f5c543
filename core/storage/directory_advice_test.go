package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/internal/damage"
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
		"no journal, no mark of the clean shutdown, and a failing import": {"journal-*", func(r *harness, path string) {
			r.machine.Remove(path)
			r.machine.Remove("data/.kafka_cleanshutdown")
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
		defer r.kernel.End()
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

// The directory's path is part of most messages, and must not select the advice.
func TestAdviceDependsOnTheErrorsType(t *testing.T) {
	const misleading = "/meta.properties/move all journal-*/" + damage.RestoreAdvice
	unreadable := fmt.Errorf("%s: %w", misleading, env.ErrIO)
	for name, c := range map[string]struct {
		err                           error
		advisesKeeping, offersRebuild bool
	}{
		"no damage":          {fmt.Errorf("%s: %w", misleading, env.ErrLocked), false, false},
		"unreadable journal": {unreadable, true, true},
		"exported journal":   {damage.Mark(damage.ExportedJournal, unreadable), true, false},
		"identity":           {damage.Mark(damage.Identity, unreadable), true, false},
		"Kafka's files":      {damage.Mark(damage.KafkaFiles, unreadable), true, false},
		"failed rebuild":     {fmt.Errorf("%w: %w", errRebuild, unreadable), true, false},
	} {
		got := adviseAfterDamage(c.err)
		if errors.Is(got, damage.ErrRestore) != c.advisesKeeping ||
			strings.Contains(got.Error(), "keep the old one") != c.advisesKeeping ||
			strings.Contains(got.Error(), "rebuild-journal") != c.offersRebuild {
			t.Errorf("%s: got %v, want a restore: %t, and a rebuild: %t", name, got, c.advisesKeeping, c.offersRebuild)
		}
	}
}
