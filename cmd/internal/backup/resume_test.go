package backup_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
	"barnabas/net/server"
)

func TestRestoreResumes(t *testing.T) {
	t.Parallel()
	b, s3, data := brokertest.Start(t), startS3(t), t.TempDir()
	client := connect(t, b, kgo.AllowAutoTopicCreation())
	backUp := func(key string) {
		produce(t, client, key)
		s3.run("backup", "--to", s3Location, "-b", b.Address()).expect(t, 0)
	}
	restore := func(flags ...string) result {
		args := []string{"restore", "--from", s3Location, "--point", "latest", "--data", data, "--set", smallJournal}
		return s3.run(append(args, flags...)...)
	}
	for _, key := range []string{"a", "b", "c"} {
		backUp(key) // into the packs 1, 2 and 3
	}
	check(t, os.WriteFile(filepath.Join(data, server.RestoreMarker), nil, 0o600)) // as after a kill before its first write
	s3.isDown.Store(new(func(r *http.Request) bool { return path.Base(r.URL.Path) == "3" }))
	restore("--timeout", "1ms").expect(t, 1, "SlowDown", "the same command continues")
	restore("--topic", "orders").expect(t, 1, "holds an unfinished restore")
	marker, err := os.ReadFile(filepath.Join(data, server.RestoreMarker))
	check(t, err)

	var reread atomic.Bool
	s3.isDown.Store(new(func(r *http.Request) bool {
		reread.CompareAndSwap(false, slices.Contains([]string{"1", "2"}, path.Base(r.URL.Path)))
		return false
	}))
	backUp("later")
	restore().expect(t, 0, "continuing")
	// A kill just before the marker is removed leaves a directory that already has the metadata.
	check(t, os.WriteFile(filepath.Join(data, server.RestoreMarker), marker, 0o600))
	restore().expect(t, 0, "continuing")
	restore().expect(t, 1, "is not empty: it contains") // the latest point is another one
	var first struct{ Point, Join string }
	check(t, json.Unmarshal(marker, &first))
	restore("--point", first.Point).expect(t, 1, "is not empty: an earlier run has completed", "--join "+first.Join)
	joined := t.TempDir() // a node that has joined the restored cluster, but was not restored
	meta := "version=1\nnode.id=1\ndirectory.id=AQAAAAAAAAAAAAAAAAAAAA\ncluster.id=" + first.Join
	check(t, os.WriteFile(filepath.Join(joined, "meta.properties"), []byte(meta), 0o600))
	restore("--point", first.Point, "--data", joined).expect(t, 1, "is not empty: it contains")
	if reread.Load() {
		t.Error("the restore has read the first packs again")
	}
	got := readTable(t, brokertest.Start(t, "log.dirs="+data), "orders")
	if want := (table{"a": "v@0", "b": "v@1", "c": "v@2"}); !maps.Equal(got, want) {
		t.Errorf("records: got %v, want %v", got, want)
	}
}
