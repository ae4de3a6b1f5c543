package backup_test

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/record"
	"barnabas/net/brokertest"
)

// flipInBatch returns a function that flips the last bit of the batch at an offset.
func flipInBatch(offset record.Offset) func([]byte) []byte {
	return func(pack []byte) []byte {
		for rest := pack; len(rest) > 0; {
			h, _ := record.ParseHeader(rest)
			if h.BaseOffset == offset {
				rest[h.Length-1] ^= 1
			}
			rest = rest[h.Length:]
		}
		return pack
	}
}

func TestPartialRestore(t *testing.T) {
	t.Parallel()
	intact, b := t.TempDir(), brokertest.Start(t, "transaction.state.log.num.partitions=1")
	client, writer := connect(t, b, kgo.AllowAutoTopicCreation()), connect(t, b, kgo.TransactionalID("writer"))
	backUp := func() { run("backup", "--to", intact, "-b", b.Address()).expect(t, 0) }
	transact := func(outcome kgo.TransactionEndTry, keys ...string) {
		check(t, writer.BeginTransaction())
		produce(t, writer, keys...)
		check(t, writer.EndTransaction(t.Context(), outcome))
		readCommitted(t, b, "orders") // waits for the marker
	}
	produce(t, client, "a")
	backUp()
	transact(kgo.TryAbort, "aborted") // its marker has offset 2
	transact(kgo.TryCommit, "b", "c")
	transact(kgo.TryCommit, "d")
	backUp()
	produce(t, client, "e")
	backUp()

	for _, test := range []struct {
		name, loss string
		change     func([]byte) []byte // of the second pack
		lostKeys   []string
	}{
		{"a record", "orders-0, offsets 4 to 4: object", flipInBatch(4), []string{"c"}},
		{"an abort marker", "offsets 2 to 2, and any transaction that is open there", flipInBatch(2), []string{"b", "c"}},
		{"the end of a pack", "offsets 7 to 7, and any", func(p []byte) []byte { return p[:len(p)-1] }, []string{"d"}},
		{"a pack", "offsets 1 to 7", func([]byte) []byte { return nil }, []string{"b", "c", "d"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			target, data := t.TempDir(), t.TempDir()
			check(t, os.CopyFS(target, os.DirFS(intact)))
			packs, _ := filepath.Glob(filepath.Join(target, "barnabas-backup/v2/data/*/2"))
			pack, err := os.ReadFile(packs[0])
			check(t, err)
			check(t, os.Remove(packs[0]))
			if changed := test.change(bytes.Clone(pack)); changed != nil {
				check(t, os.WriteFile(packs[0], changed, 0o600))
			}
			restore := func(flags ...string) result {
				return run(append([]string{"restore", "--from", target, "--point", "latest", "--data", data, "--set", smallJournal}, flags...)...)
			}
			run("backup", "verify", "--from", target).expect(t, 1, "is intact", "2 damaged restore points")
			restore("--dry-run").expect(t, 1, test.loss, "add --partial")
			restore("--dry-run", "--partial").expect(t, 0, test.loss)
			restore().expect(t, 1, test.loss, "add --partial")

			// A run that resumes after the gap still reports it.
			last, _ := filepath.Glob(filepath.Join(target, "barnabas-backup/v2/data/*/3"))
			check(t, os.Rename(last[0], last[0]+".away"))
			check(t, os.Mkdir(last[0], 0o700)) // which cannot be read
			restore("--partial", "--timeout", "1ms").expect(t, 1, test.loss, "the same command continues")
			check(t, os.Remove(last[0]))
			check(t, os.Rename(last[0]+".away", last[0]))
			restore("--partial").expect(t, 0, "the restore is partial", test.loss)

			want := table{"a": "v@0", "b": "v@3", "c": "v@4", "d": "v@6", "e": "v@8"}
			for _, key := range test.lostKeys {
				delete(want, key)
			}
			if got := readTable(t, brokertest.Start(t, "log.dirs="+data), "orders"); !maps.Equal(got, want) {
				t.Errorf("records: got %v, want %v", got, want)
			}
		})
	}
}

func TestEmptiedLocationIsNoticed(t *testing.T) {
	t.Parallel()
	target, b := t.TempDir(), brokertest.Start(t)
	backUp := func(flags ...string) result {
		return run(append([]string{"backup", "--to", target, "-b", b.Address()}, flags...)...)
	}
	if r := backUp().expect(t, 0); r.stderr != "" {
		t.Errorf("stderr: got %q, want nothing", r.stderr)
	}
	run("backup", "prune", "--from", target, "--point", "latest", "--yes").expect(t, 1, "no intact restore point")
	run("backup", "prune", "--from", target, "--point", "latest", "--yes", "--allow-none").expect(t, 0)
	backUp().expect(t, 0)
	run("backup", "--to", t.TempDir(), "-b", b.Address()).expect(t, 0)

	b.Stop() // a reboot, after which the directory is not mounted
	b.Restart()
	check(t, os.RemoveAll(filepath.Join(target, "barnabas-backup")))
	backUp("--full").expect(t, 1, "is empty, but this cluster has been backed up to it before")
	if entries, err := os.ReadDir(target); err != nil || len(entries) > 0 {
		t.Errorf("the location has %v, with the error %v; want it empty", entries, err)
	}
	backUp("--allow-empty").expect(t, 0)
	backUp().expect(t, 0)
}

func TestEmptiedLocationIsNoticedThroughLinks(t *testing.T) {
	t.Parallel()
	target, links, b := t.TempDir(), t.TempDir(), brokertest.Start(t)
	first, second := filepath.Join(links, "first"), filepath.Join(links, "second")
	if err := os.Symlink(target, first); err != nil {
		t.Skipf("cannot create symbolic links: %v", err)
	}
	run("backup", "--to", first, "-b", b.Address()).expect(t, 0)
	check(t, os.RemoveAll(filepath.Join(target, "barnabas-backup")))
	check(t, os.Rename(first, second))
	check(t, os.Symlink(t.TempDir(), first))
	for _, to := range []string{target, first, second} {
		run("backup", "--to", to, "-b", b.Address()).expect(t, 1, "is empty, but this cluster has been backed up to it before")
	}
}
