//go:build e2e

package e2e

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"barnabas/disk"
)

// unpackReleasedSample returns a data directory and its store as the binary of release e2986cd left
// them after kill -9. In the topic "orders", the value at offset N is record-N:
//
//	  0 to 149  trimmed, with a start marker; the objects await deletion
//	150 to 299  only in the store, in two leader epochs
//	300 to 399  in the store and on disk
//	400 to 409  only on disk
func unpackReleasedSample(t *testing.T) (data, store string) {
	t.Helper()
	dir := t.TempDir()
	data, store = filepath.Join(dir, "data"), filepath.Join(dir, "store")
	// The archive omits this file, because it has the store's path.
	if err := errors.Join(untar("testdata/tiered-e2986cd.tar.gz", dir),
		os.WriteFile(filepath.Join(data, disk.StoreRecordFile), []byte(store+"\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	return data, store
}

func untar(archive, dir string) error {
	file, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	for in := tar.NewReader(unzipped); err == nil; {
		var h *tar.Header
		var content []byte
		if h, err = in.Next(); errors.Is(err, io.EOF) {
			return nil
		} else if err == nil && h.Typeflag == tar.TypeDir {
			err = os.Mkdir(filepath.Join(dir, h.Name), 0o700)
		} else if err == nil {
			content, err = io.ReadAll(in)
			err = errors.Join(err, os.WriteFile(filepath.Join(dir, h.Name), content, 0o600))
		}
	}
	return err
}

func TestTieredReleasedSampleOpens(t *testing.T) {
	t.Parallel()
	data, store := unpackReleasedSample(t)
	s := newTieredSite(t, store, "remote.log.delete.delay.ms=100")
	s.run(exitOK, "history ok", "doctor", "--data", data, "--deep")
	newTieredSite(t, t.TempDir()).run(exitViolation, "history FAILED: the records of orders-0", "doctor", "--data", data)
	b := s.start(data)
	want := numbered("record", 150, 410)
	s.wantRecords(b, want)

	// Uploads, eviction and deletion resume.
	s.run(exitOK, "", "topic", "alter", "orders", "--set", "local.retention.ms=1", "--yes", "-b", b.address())
	want = append(want, s.produce(b, "new", 10)...)
	s.awaitEvicted(b, 420)
	waitFor(t, b, "the deletion of the trimmed object", func() bool {
		names, _ := filepath.Glob(fmt.Sprintf("%s/*/*/0/%020d-*", store, 100))
		return len(names) == 0
	})
	b.Kill()
	s.wantRecords(s.start(data), want)
}

func TestTieredReleasedSampleRestores(t *testing.T) {
	t.Parallel()
	_, store := unpackReleasedSample(t)
	s := newTieredSite(t, store)
	s.wantRecords(s.restore(), numbered("record", 150, 400))
}
