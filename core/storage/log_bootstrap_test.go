package storage

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/assert"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"

	"pgregory.net/rapid"
)

// applyAt applies a batch at the snapshot's end, in the leader epoch.
func applyAt(s *Snapshot, p []byte, epoch record.LeaderEpoch) {
	record.Patch(p, s.End(), epoch)
	h := mustParseHeader(p)
	s.Apply(p, &h)
}

// snapshotOfProducers returns the snapshot after one batch of each of n producers.
func snapshotOfProducers(n int64) *Snapshot {
	s := NewSnapshot(0)
	for id := range n {
		applyAt(s, newIdempotentBatch(id, 0, 0, 1), 0)
	}
	return s
}

// tryBootstrap bootstraps the log, and retries whenever AwaitCapacity signals.
func (r *harness) tryBootstrap(l *Log, start record.Offset, s *Snapshot) (err error) {
	var try func()
	try = func() {
		if err = l.Bootstrap(start, s); errors.Is(err, ErrBusy) {
			l.directory.AwaitCapacity(try)
		}
	}
	r.step(try)
	r.advance(5 * time.Second)
	return err
}

func (r *harness) bootstrap(t *testing.T, l *Log, start record.Offset, s *Snapshot) {
	t.Helper()
	if err := r.tryBootstrap(l, start, s); err != nil {
		t.Fatal(err)
	}
}

// A follower that bootstraps at any offset and copies the rest has the state of the leader, apart
// from the aborted transactions that ended earlier. So has one that starts from an approximation.
func TestBootstrappedLogEqualsItsLeader(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := newHarness(1, simdisk.Ordered)
		defer r.kernel.End()
		d := r.mustOpen()
		var leader, follower, other *Log
		var local []byte
		r.step(func() {
			leader, follower = d.Create(topic, 0, "orders-0"), d.Create(topic, 1, "orders-1")
			other = d.Create(topic, 2, "orders-2")
			leader.Configure(tieredConfig())
			_ = follower.Bootstrap(0, NewSnapshot(0)) // requests the formats
		})
		r.advance(50 * time.Millisecond)
		count := rapid.IntRange(1, 30).Draw(rt, "batches")
		split, s := rapid.IntRange(0, count-1).Draw(rt, "last remote batch"), NewSnapshot(0)
		r.step(func() {
			for i := range count {
				id := rapid.Int64Range(1, 3).Draw(rt, "producer")
				p := [][]byte{
					newIdempotentBatch(id+10, int16(i/12), int32(2*i), 2), newTransactionalBatch(id, int32(i)),
					newMarker(id, true), newMarker(id, false), newBatch(0, 3, 0, "v"),
				}[rapid.IntRange(0, 4).Draw(rt, "kind")]
				epoch := record.LeaderEpoch(i / 7)
				if record.Patch(p, mustAppendAsLeader(leader, p, epoch), epoch); i > split {
					mustAppendAsFollower(follower, p)
					local = append(local, p...)
					continue
				}
				applyAt(s, p, epoch)
				var err error
				if s, err = DecodeSnapshot(s.AppendTo(nil)); err == nil && i == split {
					err = follower.Bootstrap(0, s)
				}
				if err != nil {
					rt.Fatal(err)
				}
			}
		})
		describe := func(l *Log) string {
			text := fmt.Sprint(describeMetadata(l), l.producers.Snapshot(), l.LastStableOffset(l.End()))
			for _, a := range l.AbortedIn(follower.LocalStart(), l.End()) {
				text += fmt.Sprint(" aborted ", a.Producer, a.First, a.Marker)
			}
			return text
		}
		want := describe(leader)
		r.advance(50 * time.Millisecond)
		r.step(func() {
			leader.Evict(follower.LocalStart())
			leader.advanceAnchor(record.Offset(rapid.Int64Range(0, int64(leader.End())).Draw(rt, "anchor")), count)
			s, err := DecodeSnapshot(leader.ApproximateSnapshot().AppendTo(nil))
			if err == nil {
				err = other.Bootstrap(0, s)
			}
			if err != nil {
				rt.Fatal(err)
			}
			mustAppendAsFollower(other, local)
		})
		r.crash(simdisk.PowerLoss)
		for _, l := range []*Log{follower, other, r.mustOpen().Find(topic, 1)} {
			if got := describe(l); got != want {
				rt.Fatalf("got  %s\nwant %s", got, want)
			}
		}
	})
}

func TestBootstrapIsReportedOnlyOnceDurable(t *testing.T) {
	r, l := newTieredLog(t)
	r.evict(t, l, 1)
	r.step(func() {
		if err := l.Bootstrap(0, snapshotOfProducers(20)); err != nil || l.DurableEnd() != 8 {
			t.Errorf("before the commit: durable end %d and error %v, want 8", l.DurableEnd(), err)
		}
	})
	if r.advance(time.Second); l.DurableEnd() != 20 {
		t.Errorf("durable end: got %d, want 20", l.DurableEnd())
	}
	r.checkTiered(t, "start 0, local start 20, end 20, epochs [{0 0}], aborted [], 20 producers")
}

func TestBootstrapWithLargeSnapshots(t *testing.T) {
	sample.Skip(t)
	for _, c := range []struct {
		name      string
		producers int64
		configure func(*harness)
		want      error
	}{
		{"larger than a commit", 100_000, (*harness).useDefaultSizes, nil},
		{"larger than a segment", 4000, func(r *harness) { r.options.Journal.BytesMax, r.options.Journal.BatchBytesMax = 4<<20, 200<<10 }, nil},
		{"too large for the journal", 4000, func(*harness) {}, protocol.ErrMessageTooLarge},
	} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		c.configure(r)
		d := r.mustOpen()
		var l *Log
		r.step(func() { l = d.Create(topic, 0, "orders-0") })
		err := r.tryBootstrap(l, 0, snapshotOfProducers(c.producers))
		switch {
		case !errors.Is(err, c.want):
			t.Errorf("%s: got %v, want %v", c.name, err, c.want)
		case err == nil:
			if r.checkRecovers(t, nil); r.directory.ProducerEntries() != int(c.producers) {
				t.Errorf("%s: %d producers were recovered", c.name, r.directory.ProducerEntries())
			}
		case l.End() != 0 || !strings.Contains(err.Error(), "4000 producers") || !strings.Contains(err.Error(), "raise journal.max.bytes"):
			t.Errorf("%s: the log ends at %d after %v", c.name, l.End(), err)
		}
	}
}

// The later batches are kept, and the log is marked as corrupt so that a follower starts again.
func TestCorruptSnapshotInTheJournalIsReported(t *testing.T) {
	r, l := newTieredLog(t)
	r.evict(t, l, 1)
	r.checkpoint() // so that none follows the bootstrap
	s := snapshotOfProducers(20)
	payload := s.AppendTo(nil)
	r.bootstrap(t, l, 2, s)
	r.step(func() { mustAppendAsFollower(l, newBatch(20, 1, 3, "v")) })
	r.advance(time.Second)
	r.crash(simdisk.PowerLoss)
	for _, path := range r.machine.Files() {
		if p, _ := r.machine.Bytes(path); bytes.Contains(p, payload) {
			r.machine.Flip(path, int64(bytes.Index(p, payload)+len(payload)/2))
		}
	}
	if damaged := r.mustOpen().Recovered.Damaged; len(damaged) != 1 {
		t.Fatalf("corrupt commits: got %q, want one", damaged)
	}
	l = r.checkTiered(t, "start 2, local start 20, end 21, epochs [{0 19} {3 20}], aborted [], 0 producers")
	if r.evict(t, l, 21); fmt.Sprint(l.CorruptRanges()) != "[[2 20]]" || r.directory.NoLossDetected() {
		t.Errorf("corrupt ranges: got %v, want [[2 20]]", l.CorruptRanges())
	}
	if r.step(func() { l.AdvanceStart(20) }); len(l.CorruptRanges()) > 0 {
		t.Errorf("corrupt ranges below the log start offset: %v", l.CorruptRanges())
	}
}

func TestSnapshotTrim(t *testing.T) {
	s := NewSnapshot(0)
	for epoch, p := range [][]byte{newIdempotentBatch(1, 0, 0, 2), newTransactionalBatch(2, 0), newBatch(0, 1, 0, "v")} {
		applyAt(s, p, record.LeaderEpoch(epoch))
	}
	s.Trim(3, 10_000, time.Second)
	if got := s.producerCount(); got != 2 {
		t.Errorf("producers with old timestamps after the first trim: got %d, want 2", got)
	}
	s.Trim(3, 11_001, time.Second)
	s, err := DecodeSnapshot(s.AppendTo(nil))
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(s.Start(), s.End(), s.Epochs().Before(), s.Epochs().All(), s.producerCount())
	for open := range s.OpenTransactions {
		got += fmt.Sprint(open)
	}
	if want := "3 4 1 [{2 3}] 1{2 0 2}"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// sampleSnapshot has two leader epochs, an idempotent producer and an open transaction.
func sampleSnapshot() *Snapshot {
	s := NewSnapshot(0)
	applyAt(s, newIdempotentBatch(1, 0, 0, 2), 0)
	applyAt(s, newTransactionalBatch(2, 0), 3)
	return s
}

// checkDecodeSnapshot checks that whatever is accepted can be extended, encoded and decoded again.
func checkDecodeSnapshot(t *testing.T, p []byte) {
	s, err := DecodeSnapshot(p)
	if err != nil || s.End() > 1<<62 {
		return
	}
	applyAt(s, newMarker(2, false), max(s.Epochs().Latest(), 0))
	s.Trim(s.Start(), 0, time.Hour)
	var a assert.Audit
	s.producers.Audit(&a, "snapshot")
	encoded := s.AppendTo(nil)
	if again, err := DecodeSnapshot(encoded); err != nil || len(a.Found) > 0 || !bytes.Equal(again.AppendTo(nil), encoded) {
		t.Errorf("%x does not survive a round trip: %v %v", p, err, a.Found)
	}
}

func TestDecodeSnapshotOfDamagedInput(t *testing.T) {
	p := sampleSnapshot().AppendTo(nil)
	for i := range p {
		if _, err := DecodeSnapshot(p[:i]); err == nil {
			t.Errorf("%d of %d bytes are accepted", i, len(p))
		}
		for bit := range 8 {
			damaged := bytes.Clone(p)
			damaged[i] ^= 1 << bit
			checkDecodeSnapshot(t, damaged)
		}
	}
}

func FuzzDecodeSnapshot(f *testing.F) {
	f.Add(sampleSnapshot().AppendTo(nil))
	f.Add(NewSnapshot(7).AppendTo(nil))
	f.Fuzz(checkDecodeSnapshot)
}

// In the sample, orders-0 is the log of newTieredLog, evicted up to 4 before the last checkpoint and
// up to 6 after it. Then orders-1 was bootstrapped from sampleSnapshot at log start offset 1.
func TestDirectoryOfFormat5Opens(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.unpack(t, "testdata/format-5.tar.gz")
	var dump string
	for _, path := range r.machine.Files() {
		if name := strings.TrimPrefix(path, "data/"); strings.HasPrefix(name, "journal-") {
			p, _ := r.machine.Bytes(path)
			dump += dumpFile(name, map[string][]byte{name: p}).Text
		}
	}
	for _, want := range []string{"kind=evicted log=1 to=6", "kind=bootstrapped log=2 start=1 local start=3 epoch=3", " local start=4\n"} {
		if !strings.Contains(dump, want) {
			t.Errorf("no %q in:\n%s", want, dump)
		}
	}
	r.mustOpen()
	l := r.checkTiered(t, "start 0, local start 6, end 8, epochs [{0 0} {1 2}], aborted [{2 2 6 7}], 4 producers")
	if got := int64(len(readLogBytes(r, l))); got != l.Bytes() || got == 0 {
		t.Errorf("read %d bytes, want %d", got, l.Bytes())
	}
	const want = "start 1, local start 3, end 3, epochs [{0 1} {3 2}], aborted [], 2 producers"
	if l = r.directory.Find(topic, 1); describeTiered(l) != want || l.TransactionStart(2) != 2 {
		t.Errorf("got %s, want %s", describeTiered(l), want)
	}
}
