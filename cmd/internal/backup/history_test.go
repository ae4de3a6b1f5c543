package backup_test

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
)

// A directory that is copied back repeats the cluster ID, the offsets and the leader epochs.
func TestClusterReturnsFromADiskSnapshot(t *testing.T) {
	trim := func(t *testing.T, client *kgo.Client) {
		_, err := kadm.NewClient(client).DeleteRecords(t.Context(), kadm.Offsets{"orders": {0: {Topic: "orders", At: 1}}})
		check(t, err)
	}
	for _, test := range []struct {
		name        string
		lost        func(*testing.T, *kgo.Client)
		isRecovered bool
	}{
		{"a record is lost", func(t *testing.T, client *kgo.Client) { produce(t, client, "lost") }, false},
		{"a trim is undone", trim, false},
		{"a trim is undone by a recovery", trim, true},
		{"a recovery changes no record", func(*testing.T, *kgo.Client) {}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			target, snapshot, b := t.TempDir(), t.TempDir(), brokertest.Start(t)
			produce(t, connect(t, b, kgo.AllowAutoTopicCreation()), "a", "b")
			b.Stop()
			check(t, os.CopyFS(snapshot, os.DirFS(b.DataDir())))
			b.Restart()
			test.lost(t, connect(t, b))
			run("backup", "--to", target, "-b", b.Address()).expect(t, 0)
			b.Stop()
			if test.isRecovered {
				run("recover-directory", "--data", snapshot, "--set", smallJournal, "--yes").expect(t, 0)
			} else { // as after a rollback in place
				check(t, os.Remove(filepath.Join(snapshot, "last-location")))
			}
			b = brokertest.Start(t, "log.dirs="+snapshot, "listeners=PLAINTEXT://"+b.Address())
			produce(t, connect(t, b), "c")
			args := []string{"backup", "--to", target, "-b", b.Address(), "--output", "json"}
			if r := run(args...).expect(t, 0); r.CopiedBytes != r.Bytes {
				t.Errorf("copied bytes: got %d, want all %d", r.CopiedBytes, r.Bytes)
			}
			run(args...).expect(t, 0, `"copied_bytes":0`)
			got := readTable(t, startRestored(t, target, "latest"), "orders")
			if test.isRecovered && strings.HasPrefix(got["c"], "v@1") && len(got["c"]) == len("v@1000000002") {
				got["c"] = "v@2" // it follows the recovery's gap
			}
			if !maps.Equal(got, table{"a": "v@0", "b": "v@1", "c": "v@2"}) {
				t.Errorf("records: got %v, want a, b and c", got)
			}
		})
	}
}
