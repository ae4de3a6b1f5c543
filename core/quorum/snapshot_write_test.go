package quorum_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/assert"
	"barnabas/core/quorum"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// recordValues returns the records of the batches, without control records.
func recordValues(t *testing.T, all ...[][]byte) []string {
	return slices.DeleteFunc(recordNames(t, slices.Concat(all...)), func(name string) bool { return strings.HasPrefix(name, "epoch ") })
}

// snapshotFiles returns the names of the complete snapshots in the log's directory, and the number
// of other snapshot files.
func (r *singleVoter) snapshotFiles() (snapshots []string, others int) {
	for _, name := range r.machine.Disk.Files() {
		switch {
		case !strings.Contains(name, quorum.LogName):
		case strings.HasSuffix(name, ".checkpoint"):
			snapshots = append(snapshots, name)
		case strings.Contains(name, ".checkpoint"):
			others++
		}
	}
	return snapshots, others
}

// Snapshots are written and the log is trimmed repeatedly. A crash at any point loses no committed
// record.
func TestACrashWhileASnapshotIsWrittenLosesNothing(t *testing.T) {
	sample.Skip(t)
	cuts, restored := 0, 0
	for seed := range uint64(60) {
		r := newSingleVoter(t, seed, storage.Fsync)
		r.options.SnapshotBytes, r.checkpointBytes = 700, int(seed%2)<<20
		r.start()
		var told []string
		for start := range 8 {
			for i := range 12 {
				r.append(&told, fmt.Sprintf("%d-%d", start, i))
				r.advance(time.Duration(seed*37%23) * 40 * time.Microsecond)
			}
			r.advance(time.Duration((seed+uint64(start)*7)%40) * 3 * time.Millisecond)
			r.crash((seed+uint64(start))%2 == 0)
			r.start()
			got := recordValues(t, r.restored.Batches, r.committed)
			for _, name := range told {
				if !slices.Contains(got, name) {
					t.Fatalf("seed %d, start %d: committed record %s was lost: %v", seed, start, name, got)
				}
			}
			if r.restored.End > 0 {
				restored++
			}
			if r.directory.Find([16]byte{15: 1}, 0).Start() > 0 {
				cuts++
			}
		}
		r.advance(time.Second)
		if snapshots, others := r.snapshotFiles(); len(snapshots) > 3 || others > 0 {
			t.Errorf("seed %d: %d snapshots are kept, %q, and %d others", seed, len(snapshots), snapshots, others)
		}
	}
	if restored < 100 || cuts < 100 {
		t.Errorf("of 480 starts, %d loaded a snapshot and %d had a trimmed log", restored, cuts)
	}
}

// Startup recreates a log directory that no checkpoint lists. That must not delete a snapshot that
// the log depends on.
func TestLogIsNotTruncatedBeforeItsDirectoryIsKnown(t *testing.T) {
	for cut := range 50 {
		r := newSingleVoter(t, 1, storage.Fsync)
		r.options.SnapshotBytes, r.checkpointBytes = 700, 1<<20
		r.start()
		var told []string
		write := func(name string) {
			r.append(&told, name)
			r.advance(2 * time.Millisecond)
		}
		for i := 0; r.directory.Find([16]byte{15: 1}, 0).Start() == 0; i++ {
			write(fmt.Sprint("a", i))
		}
		r.crash(cut%2 == 0)
		r.start()
		for i := range cut / 4 {
			write(fmt.Sprint("b", i))
		}
		r.advance(time.Duration(cut%4) * 500 * time.Microsecond)
		r.crash(cut%2 == 0)
		r.start()
		if got := recordValues(t, r.restored.Batches, r.committed); len(got) < len(told) || !slices.Equal(got[:len(told)], told) {
			t.Fatalf("crash after %d: recovered %v, committed %v", cut, got, told)
		}
	}
}

// If the newest snapshot is corrupt, the previous one and the log restore everything, and a warning
// is logged.
func TestADamagedSnapshotIsPassedOver(t *testing.T) {
	r := newSingleVoter(t, 3, storage.Fsync)
	said := &logLines{}
	r.options.SnapshotBytes, r.logger = 700, said
	r.start()
	var told []string
	for i := range 60 {
		r.append(&told, fmt.Sprint("v", i))
		r.advance(20 * time.Millisecond)
	}
	r.crash(true)
	snapshots, _ := r.snapshotFiles()
	if len(snapshots) < 2 {
		t.Fatalf("got snapshots %q, want at least two", snapshots)
	}
	corruptFile(t, r.machine.Disk, snapshots[len(snapshots)-1])
	r.start()
	if got := recordValues(t, r.restored.Batches, r.committed); !slices.Equal(got, told) || len(told) != 60 {
		t.Errorf("of %d records, %d were recovered", len(told), len(got))
	}
	if !strings.Contains(strings.Join(*said, "\n"), strings.TrimPrefix(snapshots[len(snapshots)-1], "data/")+": the snapshot is corrupt") {
		t.Errorf("log: %q", *said)
	}
}

// corruptFile flips a bit of a file at rest.
func corruptFile(t *testing.T, m *simdisk.Machine, path string) {
	t.Helper()
	if !m.Rot(simdisk.Target{Path: path}, simdisk.FlipBit) {
		t.Fatalf("%s does not exist", path)
	}
}

type logLines []string

func (l *logLines) logLine(line string) { *l = append(*l, line) }
func (l *logLines) Fail(err error)      { *l = append(*l, err.Error()) }

// A voter that has fallen behind the others' log start installs a snapshot, and so does a voter
// with a new disk.
func TestAVoterThatIsFarBehindTakesASnapshot(t *testing.T) {
	for seed := range sample.Size(t, 2, uint64(12)) {
		w := newClusterWithSnapshots(t, seed, 3, 1500)
		var told []string
		leader := w.awaitLeader()
		leader.append(&told, "first")
		w.advance(time.Second)
		away := w.voters[seed%3]
		if away == leader {
			away = w.voters[(seed+1)%3]
		}
		away.crash(seed%2 == 0)
		for i := range 80 {
			w.awaitLeader().append(&told, fmt.Sprint("v", i))
			w.advance(50 * time.Millisecond)
		}
		if seed%4 > 1 {
			away.machine.ReplaceDisk(simdisk.Plain(simdisk.PosixMin))
		}
		away.start()
		if seed%3 == 0 { // interrupt the download
			w.advance(time.Duration(seed+1) * 7 * time.Millisecond)
			away.crash(seed%2 == 0)
			away.start()
		}
		w.awaitLeader()
		w.advance(2 * time.Second)
		w.checkAgreement(told)
		if got := recordValues(t, away.committed); away.snapshots == 0 || len(got) != 81 {
			t.Fatalf("seed %d: after %d snapshots the voter has %d of 81 records; log %q", seed, away.snapshots, len(got), away.logLines)
		}
		w.waitUntil("a new disk has replaced the old one", func() bool { return !away.quorum.IsObserver() })
		// The voter counts toward the majority: it and the third voter continue without the leader.
		w.awaitLeader().crash(true)
		w.awaitLeader().append(&told, "last")
		w.advance(time.Second)
		if len(told) != 82 {
			t.Errorf("seed %d: %d records of 82 are committed", seed, len(told))
		}
	}
}

func TestSnapshotThatWasReadSlowlyIsEvicted(t *testing.T) {
	w := newClusterWithSnapshots(t, 1, 3, 1500)
	leader := w.awaitLeader()
	away := w.voters[0]
	if away == leader {
		away = w.voters[1]
	}
	away.crash(true)
	for i := range 80 {
		leader.append(new([]string), fmt.Sprint("v", i))
		w.advance(50 * time.Millisecond)
	}
	delay, isReading := 2*simhook.KnobSnapshotCacheTime.DefaultDuration(), false
	leader.machine.Disk.Intercept = func(kind simdisk.Kind, _ string) time.Duration {
		if kind != simdisk.OpReadAt {
			return 0
		}
		isReading = true
		return delay
	}
	away.start()
	w.waitUntil("the leader reads its snapshot", func() bool { return isReading })
	away.crash(true)
	w.advance(2 * delay)
	var audit assert.Audit
	if leader.quorum.Audit(&audit); len(audit.Found) > 0 {
		t.Error(audit.Found)
	}
}

// A leader does not serve a corrupt snapshot, and writes a new one.
func TestCorruptSnapshotIsNotServed(t *testing.T) {
	w := newClusterWithSnapshots(t, 1, 3, 1500)
	leader := w.awaitLeader()
	away := w.voters[0]
	if away == leader {
		away = w.voters[1]
	}
	away.crash(true)
	var told []string
	for i := range 80 {
		leader.append(&told, fmt.Sprint("v", i))
		w.advance(50 * time.Millisecond)
	}
	for _, name := range leader.machine.Disk.Files() {
		if strings.HasSuffix(name, ".checkpoint") && strings.Contains(name, quorum.LogName) {
			corruptFile(t, leader.machine.Disk, name)
		}
	}
	away.start()
	w.awaitLeader()
	w.advance(time.Second)
	w.checkAgreement(told)
	if said := strings.Join(leader.logLines, "\n"); !strings.Contains(said, "will be rewritten") || len(recordValues(t, away.committed)) != 80 {
		t.Errorf("the voter has %d of 80 records; leader log %q, voter log %q", len(recordValues(t, away.committed)), said, away.logLines)
	}
}

// A leader that has discarded all its snapshots retries a failed write soon, even if nothing is
// committed: the voters that wait for the snapshot may be needed for the next commit.
func TestLeaderWithoutSnapshotRetriesAFailedWrite(t *testing.T) {
	w := newClusterWithSnapshots(t, 1, 3, 1500)
	leader := w.awaitLeader()
	away := w.voters[0]
	if away == leader {
		away = w.voters[1]
	}
	away.crash(true)
	var told []string
	for i := range 80 {
		leader.append(&told, fmt.Sprint("v", i))
		w.advance(50 * time.Millisecond)
	}
	for _, name := range leader.machine.Disk.Files() {
		if strings.HasSuffix(name, ".checkpoint") && strings.Contains(name, quorum.LogName) {
			corruptFile(t, leader.machine.Disk, name)
		}
	}
	leader.machine.Disk.Fill(w.Kernel.Now().Add(3*time.Second), 0)
	away.start()
	w.advance(3 * time.Second)
	if said := strings.Join(leader.logLines, "\n"); !strings.Contains(said, "cannot write a metadata snapshot") || away.snapshots > 0 {
		t.Fatalf("want a failed write and no installed snapshot, got %d snapshots; leader log %q", away.snapshots, said)
	}
	w.advance(5 * time.Second)
	if got := recordValues(t, away.committed); len(got) != 80 {
		t.Errorf("records after space was freed: got %d, want 80", len(got))
	}
}

// A voter that has no space for the leader's snapshot cannot learn of new leaderships, so it must
// report its disk as full (rule S20).
func TestAVoterWithoutSpaceForASnapshotReportsAFullDisk(t *testing.T) {
	w := newClusterWithSnapshots(t, 1, 3, 1500)
	var told []string
	away := w.voters[0]
	if away == w.awaitLeader() {
		away = w.voters[1]
	}
	away.machine.Node.Pause()
	for i := range 80 {
		w.awaitLeader().append(&told, fmt.Sprint("v", i))
		w.advance(50 * time.Millisecond)
	}
	away.machine.Disk.Fill(away.machine.Kernel.Now().Add(10*time.Second), 0)
	reports := 0
	away.dir.OnFull(func() { reports++ })
	away.machine.Node.Resume()
	w.advance(9 * time.Second)
	if away.snapshots > 0 || reports == 0 {
		t.Fatalf("installed %d snapshots and reported a full disk %d times; log %q", away.snapshots, reports, away.logLines)
	}
	w.advance(5 * time.Second)
	if got := recordValues(t, away.committed); len(got) != 80 {
		t.Errorf("records after space was freed: got %d, want 80", len(got))
	}
}
