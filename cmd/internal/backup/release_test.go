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
