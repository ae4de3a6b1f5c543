//go:build unix

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"barnabas/core/record"
)

func TestHistoryFileMustBeCleanAndComplete(t *testing.T) {
	const complete = `barnabas-history 1
partition 0 t-0
client 0 idempotent
send 0 0 1 2 ok 0.0@0
txn-producer 0 a 1
txn 0 0 2
partition-state 1 t-0 leader=1 replicas=1 isr=1
share-group 100 5 read_committed
`
	for text, want := range map[string]string{
		complete + "share-acquire 2 1 t-0 0 1 1":    "",
		complete + "share-acquire 2 1 t-0 0 1 1 t0": "GivenUncommitted",
		complete + "share-acquire 2":                "line 9",
		complete:                                    "incomplete",
	} {
		path := filepath.Join(t.TempDir(), "history")
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		_, err := checkHistoryFile(path)
		checkError(t, err, want)
	}
}

func TestMajorityPrefix(t *testing.T) {
	a, b, c, diverged := record.Empty(0, 1, 1), record.Empty(1, 2, 1), record.Empty(2, 3, 1), record.Empty(1, 2, 2)
	logs := [][]byte{slices.Concat(a, diverged, c), slices.Concat(a, b, c), slices.Concat(a, b, c[:20])}
	if got := majorityPrefix(logs); !bytes.Equal(got, slices.Concat(a, b)) {
		t.Errorf("prefix: got %d bytes, want the first two batches of the second log", len(got))
	}
}
