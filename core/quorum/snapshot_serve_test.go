package quorum_test

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/quorum"
)

func (v *voter) snapshotPaths() []string {
	return slices.DeleteFunc(v.machine.Disk.Files(), func(name string) bool {
		return !strings.Contains(name, quorum.LogName) || !strings.HasSuffix(name, ".checkpoint")
	})
}

// If a log starts at an installed snapshot, only that snapshot's name has the epoch before the log.
// A leader that must rewrite the snapshot before it has committed anything needs that epoch.
func TestRewrittenSnapshotAtTheLogStartKeepsItsEpoch(t *testing.T) {
	w := newClusterWithSnapshots(t, 1, 5, 1500)
	first := w.awaitLeader()
	others := slices.DeleteFunc(slices.Clone(w.voters), func(v *voter) bool { return v == first })
	next, farBehind, behind := others[0], others[1], others[2]
	next.crash(true)
	farBehind.crash(true)
	var told []string
	for i := range 80 {
		first.append(&told, fmt.Sprint("v", i))
		w.advance(50 * time.Millisecond)
	}
	next.start()
	w.advance(2 * time.Second)
	behind.crash(true)
	first.append(&told, "last")
	w.advance(100 * time.Millisecond)
	for _, v := range []*voter{first, next, others[3]} {
		v.crash(true)
	}
	next.start()
	w.advance(time.Second)
	installed := next.snapshotPaths()
	if len(installed) != 1 {
		t.Fatalf("got the snapshots %q, want only the installed one", installed)
	}
	corruptFile(t, next.machine.Disk, installed[0])
	behind.start()
	farBehind.start() // only next can be elected, and its first commit needs this voter
	w.waitUntil("a snapshot is downloaded", func() bool { return len(farBehind.snapshotPaths()) > 0 })
	if got, want := path.Base(farBehind.snapshotPaths()[0]), path.Base(installed[0]); got != want {
		t.Errorf("got the snapshot %s, want %s", got, want)
	}
	w.awaitLeader()
	w.advance(time.Second)
	w.checkAgreement(told)
}
