//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// These tests follow "Backups and copies" in docs/TIERED.md.

const wayOut = `run barnabas restore, or see "Backups and copies"`

// backedUpSite is a stopped broker with 20 remote records, and a backup of its directory.
type backedUpSite struct {
	*tieredSite
	data, backup string
	records      []string
}

func newBackedUpSite(t *testing.T) *backedUpSite {
	s := &backedUpSite{tieredSite: newTieredSite(t, t.TempDir()), data: t.TempDir()}
	b := s.start(s.data)
	s.run(exitOK, "", "topic", "create", "orders", "-c", "remote.storage.enable=true", "-c", "local.retention.ms=1", "-b", b.address())
	s.records = s.produceEvicted(b, nil, "old")
	b.stop(t)
	s.backup = copyDir(s, s.data)
	return s
}

// produceEvicted appends 20 records to those before, waits for their eviction, and returns all.
func (s *tieredSite) produceEvicted(b *broker, before []string, prefix string) []string {
	s.Helper()
	all := slices.Concat(before, s.produce(b, prefix, 20))
	s.awaitEvicted(b, int64(len(all)))
	return all
}

// objects returns the names of the files in the store.
func (s *tieredSite) objects() (names []string) {
	s.Helper()
	must(s, filepath.WalkDir(s.store, func(path string, entry os.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, strings.TrimPrefix(path, s.store))
		}
		return err
	}))
	return names
}

// wantStalled requires that the log, topic describe and the gauge report a stall.
func (s *tieredSite) wantStalled(b *broker, remedy string) {
	s.Helper()
	waitFor(s.T, b, "the report of the stall", func() bool {
		return strings.Contains(b.stderr(), remedy) &&
			strings.Contains(s.run(exitOK, "", "topic", "describe", "orders", "-b", b.address()), remedy) &&
			strings.Contains(scrapeMetrics(s.T, b), "\nbarnabas_remote_stalled_partitions 1\n")
	})
}

// takeOverStore requires that the broker only reads the store, and ends that.
func (s *tieredSite) takeOverStore(b *broker) {
	s.Helper()
	s.run(exitOK, "will now.* take over", "cluster", "confirm-recovery", "--take-over-store", "--yes", "-b", b.address())
}

// A drill runs beside the original, which is then lost and restored from the same backup.
func TestTieredRecoverDirectory(t *testing.T) {
	t.Parallel()
	s := newBackedUpSite(t)
	startRecovered := func() *broker {
		dir := copyDir(s, s.backup)
		s.run(exitOK, "began a new history", "recover-directory", "--data", dir, "--yes")
		s.run(exitOK, "history ok", "doctor", "--data", dir)
		return s.start(dir)
	}
	drill := startRecovered()
	s.run(exitOK, "stays read-only", "cluster", "confirm-recovery", "--yes", "-b", drill.address())
	s.wantRecords(drill, slices.Concat(s.records, s.produce(drill, "drill", 20)))
	b := s.start(s.data)
	uploaded := s.produceEvicted(b, s.records, "later")
	drill.stop(t)
	b.Kill()

	b = startRecovered()
	s.run(exitOK, "take over", "cluster", "confirm-recovery", "--take-over-store", "--yes", "-b", b.address())
	all := s.produceEvicted(b, uploaded, "new")
	s.wantRecords(b, all)
	b.stop(t)
	s.run(exitViolation, "history FAILED", "doctor", "--data", s.data)
	b = s.restore() // the store has one history
	s.wantRecords(b, s.produceEvicted(b, all, "last"))
}

// Without its location, the backup looks like a volume that was rolled back in place.
func TestTieredRestartFromBackup(t *testing.T) {
	t.Parallel()
	s := newBackedUpSite(t)
	s.run(exitOK, "history ok", "doctor", "--data", s.backup)
	b := s.start(s.data)
	uploaded := s.produceEvicted(b, s.records, "later")
	b.Kill()
	objects := s.objects()

	s.run(exitViolation, "history FAILED.*"+wayOut+".*would upload, evict and delete nothing", "doctor", "--data", s.backup)
	must(s, os.Remove(filepath.Join(s.backup, "last-location")))
	stalled := s.start(s.backup)
	local := s.produce(stalled, "new", 20)
	s.wantStalled(stalled, wayOut)
	s.wantRecords(stalled, slices.Concat(s.records, local))
	dump := filepath.Join(t.TempDir(), "orders.json")
	must(s, os.WriteFile(dump, []byte(s.run(exitOK, "", "consume", "orders", "--offset", "20", "-e", "--output", "json", "-b", stalled.address())), 0o600))
	stalled.stop(t)
	if got := s.objects(); !slices.Equal(got, objects) {
		t.Fatalf("objects after the stalled run: got %q, want %q", got, objects)
	}

	b = s.restore()
	s.run(exitOK, "", "produce", "orders", "--input", "json", "--keep-partitions", "-f", dump, "-b", b.address())
	s.awaitEvicted(b, 60)
	s.wantRecords(b, slices.Concat(uploaded, local))
	// The restored cluster has taken the store over.
	s.run(exitViolation, "history FAILED", "doctor", "--data", s.data)
}

func TestTieredCopyWithItsOwnStore(t *testing.T) {
	t.Parallel()
	s := newBackedUpSite(t)
	other := newTieredSite(t, copyDir(s, s.store))
	must(s, os.Remove(filepath.Join(s.backup, "last-location"))) // a clone that passes for the original repeats its epochs
	original, copied := s.start(s.data), other.start(s.backup)
	want, wantCopied := s.produceEvicted(original, s.records, "original"), other.produceEvicted(copied, s.records, "copy")
	s.wantRecords(original, want)
	other.wantRecords(copied, wantCopied)
	original.stop(t)
	copied.stop(t)

	// A store with the objects of both is not restored.
	must(s, filepath.WalkDir(other.store, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		return os.WriteFile(s.store+strings.TrimPrefix(path, other.store), []byte(readFile(path)), 0o600)
	}))
	s.run(exitFailed, "have different records at offset.*nothing was written", "restore", "--data", t.TempDir(), "--partial", "--one-history")
}

func TestTieredCopyUsedTheStoreFirst(t *testing.T) {
	t.Parallel()
	s := newBackedUpSite(t)
	before := s.objects()
	copied := s.restore()
	s.produceEvicted(copied, s.records, "copy")
	copied.stop(t)

	b := s.start(s.data)
	want := slices.Concat(s.records, s.produce(b, "original", 20))
	s.wantStalled(b, wayOut)
	b.stop(t)
	for _, name := range s.objects() {
		if !slices.Contains(before, name) || strings.Contains(name, "/writers/") {
			must(s, os.Remove(s.store+name))
		}
	}
	report := s.run(exitViolation, "create that object empty", "doctor", "--data", s.data)
	must(s, os.WriteFile(filepath.Join(s.store, regexp.MustCompile(`lacks (\S+),`).FindStringSubmatch(report)[1]), nil, 0o600))
	b = s.start(s.data)
	s.awaitEvicted(b, 40)
	s.wantRecords(b, want)
}

func TestTieredWrongURL(t *testing.T) {
	t.Parallel()
	s := newBackedUpSite(t)
	wrong := newTieredSite(t, s.store+"/typo")
	wrong.run(exitViolation, "history FAILED.*correct remote.log.storage.url", "doctor", "--data", s.data)
	b := wrong.start(s.data)
	want := slices.Concat(s.records, s.produce(b, "new", 20))
	wrong.wantStalled(b, "correct remote.log.storage.url")
	b.stop(t)
	b = s.start(s.data)
	s.awaitEvicted(b, 40)
	s.wantRecords(b, want)
}

// The released sample has four objects, of which the first is trimmed.
func TestTieredRestoreNeedsConsent(t *testing.T) {
	t.Parallel()
	data, store := unpackReleasedSample(t)
	s := newTieredSite(t, store)
	objects, _ := filepath.Glob(store + "/*/*/0/0*")
	intact := readFile(objects[2])
	must(s, os.WriteFile(objects[2], []byte(strings.Replace(intact, "record-250", "record-999", 1)), 0o600))
	s.run(exitFailed, "offsets 200 to 299 are corrupt.*add --partial", "restore", "--dry-run", "--one-history")
	s.run(exitOK, "the restore is partial", "restore", "--dry-run", "--partial")
	s.run(exitOK, "not verified", "restore", "--dry-run", "--no-verify")
	must(s, os.WriteFile(objects[2], []byte(intact), 0o600))

	// The original uploads offsets 400 to 409, which a restored copy has used for other records.
	other := newTieredSite(t, copyDir(s, store))
	for _, history := range []struct {
		*tieredSite
		*broker
	}{{s, s.start(data)}, {other, other.restore()}} {
		history.run(exitOK, "", "topic", "alter", "orders", "--set", "local.retention.ms=1", "--yes", "-b", history.address())
		if history.tieredSite == other {
			history.produce(history.broker, "copy", 10)
		}
		history.awaitEvicted(history.broker, 410)
		history.stop(t)
	}
	copied, _ := filepath.Glob(other.store + "/*/*/0/0*")
	for _, path := range copied {
		must(s, os.WriteFile(store+strings.TrimPrefix(path, other.store), []byte(readFile(path)), 0o600))
	}
	s.run(exitFailed, "two histories from offset 400 on.*or add --one-history", "restore", "--dry-run", "--partial")
	s.wantRecords(s.restore("--one-history"), slices.Concat(numbered("record", 150, 400), numbered("copy", 0, 10)))
}
