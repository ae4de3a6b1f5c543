package backup_test

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/net/brokertest"
)

// unpack extracts the files of a .tar.gz into a new directory.
func unpack(t *testing.T, name string) string {
	file, err := os.Open(name)
	check(t, err)
	defer file.Close()
	decompressed, err := gzip.NewReader(file)
	check(t, err)
	for dir, files := t.TempDir(), tar.NewReader(decompressed); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		check(t, err)
		if header.Typeflag == tar.TypeDir {
			check(t, os.Mkdir(filepath.Join(dir, header.Name), 0o700))
			continue
		}
		data, err := io.ReadAll(files)
		check(t, errors.Join(err, os.WriteFile(filepath.Join(dir, header.Name), data, 0o600)))
	}
}

// Release 0.8 has written the sample: a recovered broker's directory, and two backups of one record each.
func TestBackupOfRelease08IsExtended(t *testing.T) {
	t.Parallel()
	dir := unpack(t, "testdata/release-0.8.tar.gz")
	target, b := filepath.Join(dir, "backups"), brokertest.Start(t, "log.dirs="+filepath.Join(dir, "data"))
	produce(t, connect(t, b), "c")
	r := run("backup", "--to", target, "-b", b.Address(), "--output", "json").expect(t, 0)
	if shared := r.Bytes - r.CopiedBytes; shared != 140 {
		t.Errorf("bytes shared with the earlier backups: got %d, want 140", shared)
	}
	run("backup", "list", "--from", target).expect(t, 0, "20270104T101939.585Z-khzfnq3s", r.Point)
	run("backup", "prune", "--from", target, "--keep", "1", "--yes").expect(t, 0, "deleted 2 restore points")
	run("backup", "verify", "--from", target).expect(t, 0)
	got := readTable(t, startRestored(t, target, "latest"), "orders")
	if want := (table{"a": "v@0", "b": "v@1", "c": "v@2"}); !maps.Equal(got, want) {
		t.Errorf("records: got %v, want %v", got, want)
	}
	run("backup", "--to", target, "-b", b.Address(), "--full").expect(t, 0)
	run("backup", "prune", "--from", target, "--keep", "1", "--yes").expect(t, 0)
	if _, err := os.Stat(filepath.Join(target, "barnabas-backup", "data")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the chunks of format 1: got %v, want them pruned", err)
	}
}

// Each release has written its sample: a broker's directory after a restart and kill -9, and a backup of
// format 2 from before each. The topic payments has two committed and two aborted transactions, and the
// group billing has read the first order.
func TestDirectoryAndBackupOfReleaseOpen(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"0.9", "0.10"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			openReleaseSample(t, unpack(t, "testdata/release-"+release+".tar.gz"))
		})
	}
}

func openReleaseSample(t *testing.T, dir string) {
	check(t, os.RemoveAll(filepath.Join(dir, "data", "last-location"))) // the directory was moved, not restored
	target := filepath.Join(dir, "backups")
	expect := func(b *brokertest.Broker, orders table) {
		t.Helper()
		for topic, want := range map[string]table{"orders": orders, "payments": {"first": "v@0", "second": "v@6"}} {
			if got := readTable(t, b, topic); !maps.Equal(got, want) {
				t.Errorf("records of %s: got %v, want %v", topic, got, want)
			}
		}
		offsets, err := kadm.NewClient(connect(t, b)).FetchOffsets(t.Context(), "billing")
		if got := offsets["orders"][0].At; err != nil || got != 1 {
			t.Errorf("committed offset: got %d, %v, want 1", got, err)
		}
	}
	run("backup", "verify", "--from", target).expect(t, 0)
	expect(startRestored(t, target, "latest"), table{"a": "v@0", "b": "v@1"})

	b, extended := brokertest.Start(t, "log.dirs="+filepath.Join(dir, "data")), table{"a": "v@0", "b": "v@1", "c": "v@2"}
	produce(t, connect(t, b), "c")
	expect(b, extended)
	if r := run("backup", "--to", target, "-b", b.Address(), "--output", "json").expect(t, 0); r.CopiedBytes >= r.Bytes {
		t.Errorf("copied bytes: got %d of %d, want some shared with the earlier backups", r.CopiedBytes, r.Bytes)
	}
	expect(startRestored(t, target, "latest"), extended)
}
