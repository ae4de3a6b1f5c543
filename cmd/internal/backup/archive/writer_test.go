package archive

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"barnabas/core/env"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// contents has the chunks of each log of a restore point.
type contents map[LogID][]string

func readContents(a *Archive, e Entry) (contents, error) {
	point, err := a.ReadPoint(e)
	if err != nil {
		return nil, err
	}
	var logs []*Log
	for i := range point.Logs {
		logs = append(logs, &point.Logs[i])
	}
	got := contents{}
	reader := a.NewReader(logs)
	defer func() { // the caller may change the store next
		for _, read := range reader.ahead {
			<-read.result
		}
	}()
	for {
		pieces, err := reader.Next()
		if len(pieces) == 0 {
			return got, err
		}
		for _, p := range pieces {
			if p.Damage != nil {
				return nil, p.Damage
			}
			got[p.Log.LogID] = append(got[p.Log.LogID], string(p.Batches))
		}
	}
}

func (c contents) equals(other contents) bool { return maps.EqualFunc(c, other, slices.Equal) }

// backUpAtRandom extends, trims and restarts the logs of the last backup, which had these contents.
func backUpAtRandom(t *testing.T, a *Archive, random *rand.Rand, last contents, commits bool) contents {
	w, logs, err := a.Begin("cluster", false)
	must(t, err)
	next, copies := contents{}, make([]Log, 4)
	for i := range copies {
		copies[i].LogID = testLogID(i)
	}
	for _, l := range logs {
		copies[l.Partition], next[l.LogID] = l, slices.Clone(last[l.LogID])
	}
	for range random.IntN(30) {
		l := &copies[random.IntN(len(copies))]
		switch n := random.IntN(100); {
		case n < 2:
			*l, next[l.LogID] = Log{LogID: l.LogID}, nil
		case n < 6 && len(l.Chunks) > 0:
			first := random.IntN(len(l.Chunks))
			l.Start, l.Chunks, next[l.LogID] = l.Chunks[first].End-1, l.Chunks[first:], next[l.LogID][first:]
		default:
			chunk := fmt.Sprint(random.Int64())
			if random.IntN(300) == 0 {
				chunk += strings.Repeat("x", largeChunkBytes)
			}
			must(t, w.Append(l, l.End+2, []byte(chunk)))
			next[l.LogID] = append(next[l.LogID], chunk)
		}
	}
	maps.DeleteFunc(next, func(_ LogID, chunks []string) bool { return len(chunks) == 0 })
	if commits {
		must(t, commitLogs(w, copies))
	} else {
		must(t, errors.Join(w.Flush(), w.Checkpoint(copies)))
	}
	return next
}

func TestPointsKeepTheirChunks(t *testing.T) {
	for seed := range uint64(8) {
		synctest.Test(t, func(t *testing.T) {
			a, store := newMemoryArchive()
			random, wanted, last := rand.New(rand.NewPCG(seed, 0)), map[string]contents{}, contents{}
			for round := range 30 {
				time.Sleep(2 * abandonedAfter)
				commits := round == 0 || round == 29 || random.IntN(5) > 0
				last = backUpAtRandom(t, a, random, last, commits)
				points, err := a.Points()
				must(t, err)
				if commits {
					wanted[points[len(points)-1].ID] = last
				}
				if len(points) > 5 {
					_, err = a.Prune(points[random.IntN(5):][:1])
					must(t, err)
				}
				points, _ = a.Points()
				for _, e := range points {
					if got, err := readContents(a, e); err != nil || !got.equals(wanted[e.ID]) {
						t.Fatalf("seed %d, round %d: point %s has other chunks, with the error %v", seed, round, e.ID, err)
					}
				}
			}
			points, _ := a.Points()
			if _, err := a.Prune(points); err != nil || len(store.objects) != len(guardNames) {
				t.Errorf("seed %d: the last prune leaves %d objects, with the error %v", seed, len(store.objects), err)
			}
		})
	}
}

// extend appends one chunk of each size to the log of the same number.
func extend(t *testing.T, a *Archive, sizes ...int) (extended int) {
	w, logs, err := a.Begin("cluster", false)
	must(t, err)
	extended = len(logs)
	copies := make([]Log, len(sizes))
	for _, l := range logs {
		if int(l.Partition) < len(copies) {
			copies[l.Partition] = l
		}
	}
	for i, size := range sizes {
		copies[i].LogID = testLogID(i)
		must(t, w.Append(&copies[i], copies[i].End+1, bytes.Repeat([]byte{byte(copies[i].End)}, size)))
	}
	must(t, commitLogs(w, copies))
	return extended
}

func TestDamagedDocumentLosesNothing(t *testing.T) {
	a, store := newMemoryArchive()
	for range 20 {
		extend(t, a, 10)
	}
	latest, err := a.Find(Latest)
	must(t, err)
	want, err := readContents(a, latest)
	must(t, err)
	m, err := a.readManifest(latest, false)
	must(t, err)
	intact := store.objects
	for _, name := range append(latest.copies(), m.Indexes[0].copies()...) {
		data := intact[name]
		for kind, damaged := range map[string][]byte{
			"flipped":   append(slices.Clone(data[:len(data)-1]), ^data[len(data)-1]),
			"version":   bytes.Replace(data, []byte(" 2 "), []byte(" 3 "), 1),
			"truncated": data[:10], "missing": nil,
		} {
			store.objects = maps.Clone(intact)
			store.objects[name] = damaged
			if damaged == nil {
				delete(store.objects, name)
			}
			e, _ := a.Find(Latest)
			if problems, err := a.NewVerifier().Verify(e); err != nil || len(problems) != 1 || !strings.Contains(problems[0], name) {
				t.Errorf("%s, %s: verify finds %q, with the error %v", name, kind, problems, err)
			}
			_, err := a.Prune(nil)
			must(t, err)
			if got, err := readContents(a, e); err != nil || !got.equals(want) {
				t.Errorf("%s, %s: the restore point has other chunks, with the error %v", name, kind, err)
			}
			if extend(t, a, 10) != 1 {
				t.Errorf("%s, %s: the next backup starts over", name, kind)
			}
		}
	}

	store.objects = intact
	for _, name := range m.Indexes[0].copies() {
		delete(store.objects, name)
	}
	before := len(store.objects)
	if _, err := a.Prune(nil); !errors.Is(err, ErrCorrupt) || len(store.objects) != before {
		t.Errorf("without an index, prune leaves %d of %d objects, with the error %v", len(store.objects), before, err)
	}
}

// restorable returns the number of chunks of each restore point, and the problems that verify finds.
func restorable(t *testing.T, a *Archive) (chunks []int, problems []string) {
	t.Helper()
	points, err := a.Points()
	must(t, err)
	for _, e := range points {
		found, err := a.NewVerifier().Verify(e)
		must(t, err)
		got, _ := readContents(a, e)
		chunks, problems = append(chunks, len(got[testLogID(0)])), append(problems, found...)
	}
	return chunks, problems
}

func TestMissingObjectIsNoWorseThanADamagedOne(t *testing.T) {
	a, store := newMemoryArchive()
	for range 20 {
		extend(t, a, 10)
	}
	points, _ := a.Points()
	_, err := a.Prune(points[:18]) // the last two have an index
	must(t, err)
	intact := store.objects
	outcome := func(change func()) string {
		store.objects = maps.Clone(intact)
		change()
		_, err := a.Prune(nil)
		chunks, problems := restorable(t, a)
		return fmt.Sprintf("chunks %v, %d problems, prune error %v", chunks, len(problems), err)
	}
	for name := range intact {
		want := outcome(func() { store.objects[name] = []byte("damaged") })
		if got := outcome(func() { delete(store.objects, name) }); got != want {
			t.Errorf("without %s: got %s, want %s", name, got, want)
		}
	}
}

func TestLostManifestIsReported(t *testing.T) {
	a, store := newMemoryArchive()
	extend(t, a, 10)
	extend(t, a, 10)
	latest, err := a.Find(Latest)
	must(t, err)
	for _, name := range latest.copies() {
		delete(store.objects, name)
	}
	if _, err := a.Prune(nil); !errors.Is(err, ErrCorrupt) {
		t.Errorf("prune: got %v, want ErrCorrupt", err)
	}
	extend(t, a, 10)
	if chunks, problems := restorable(t, a); !slices.Equal(chunks, []int{1, 0, 2}) || len(problems) != 1 {
		t.Errorf("got %v chunks and the problems %q, want [1 0 2] and one problem", chunks, problems)
	}
	_, err = a.Prune([]Entry{latest})
	must(t, err)
	if chunks, problems := restorable(t, a); len(chunks) != 2 || len(problems) != 0 {
		t.Errorf("once pruned: got %v chunks and the problems %q, want two intact restore points", chunks, problems)
	}
}

func TestInterruptedCommandLeavesNoDamage(t *testing.T) {
	for name, command := range map[string]func(*Archive) error{
		"backup": func(a *Archive) error { return beginBackup(a)() },
		"prune": func(a *Archive) error {
			points, err := a.Points()
			if err == nil {
				_, err = a.Prune(points[1:])
			}
			return err
		},
	} {
		for allowed, isDone := 0, false; !isDone; allowed++ {
			a, store := newMemoryArchive()
			extend(t, a, 10)
			extend(t, a, 10)
			requests := 0
			store.fault = func(string) error {
				requests++
				return map[bool]error{true: errors.New("killed")}[requests > allowed]
			}
			isDone, store.fault = command(a) == nil, nil
			_, before := restorable(t, a)
			_, err := a.Prune(nil)
			if _, after := restorable(t, a); err != nil || len(before)+len(after) > 0 {
				t.Fatalf("%s, killed after %d requests: got %q, and after a prune %q and %v", name, allowed, before, after, err)
			}
		}
	}
}

// meteredStore takes a second for each request, and records the most bytes that were in transfer at once.
type meteredStore struct {
	*memoryStore
	bytes, peak int
}

func (s *meteredStore) transfer(bytes int) {
	_ = s.do("", func() error { s.bytes += bytes; s.peak = max(s.peak, s.bytes); return nil })
	time.Sleep(time.Second)
	_ = s.do("", func() error { s.bytes -= bytes; return nil })
}

func (s *meteredStore) Put(name string, p []byte) error {
	s.transfer(len(p))
	return s.memoryStore.Put(name, p)
}

func (s *meteredStore) Get(name string, offset int64, p []byte, mode env.GetMode) (int, error) {
	s.transfer(len(p))
	return s.memoryStore.Get(name, offset, p, mode)
}

func TestTransfersAreBoundedInBytes(t *testing.T) {
	for _, test := range []struct{ size, count, parallel int }{{4 << 20, 9, Parallelism}, {16 << 20, 4, 2}, {40 << 20, 2, 1}} {
		synctest.Test(t, func(t *testing.T) {
			a, memory := newMemoryArchive()
			store := &meteredStore{memoryStore: memory}
			a.Store = store
			w, _, err := a.Begin("cluster", false)
			must(t, err)
			l, chunk := Log{LogID: testLogID(0)}, make([]byte, test.size)
			for range test.count {
				must(t, w.Append(&l, l.End+1, chunk))
			}
			must(t, w.Flush())
			written, reader := store.peak/test.size, a.NewReader([]*Log{&l})
			store.peak = 0
			for range test.count {
				_, err := reader.Next()
				must(t, err)
			}
			if read := store.peak / test.size; written != test.parallel || read != test.parallel {
				t.Errorf("chunks of %d bytes at once: got %d written and %d read, want %d", test.size, written, read, test.parallel)
			}
		})
	}
}

func TestSmallLogDoesNotPinALargePack(t *testing.T) {
	a, _ := newMemoryArchive()
	extend(t, a, 10, 500_000)
	extend(t, a, 10) // the second partition is gone
	if extend(t, a, 10) != 0 {
		t.Error("the small log was extended, want it copied again")
	}
	points, _ := a.Points()
	if freed, err := a.Prune(points[:2]); err != nil || freed < 500_000 {
		t.Errorf("prune frees %d bytes, with the error %v", freed, err)
	}
}

func TestBackupWithoutPermissionToDelete(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, store := newMemoryArchive()
		store.fault = func(method string) error { return map[string]error{"DELETE": env.ErrStoreDenied}[method] }
		for want := range int64(3) {
			w, logs, err := a.Begin("cluster", false)
			must(t, err)
			l, cutTime := append(logs, Log{LogID: testLogID(0)})[0], time.Now()
			if l.End != want {
				t.Fatalf("end of the copy: got %d, want %d", l.End, want)
			}
			for range 10 {
				time.Sleep(time.Second)
				must(t, w.Checkpoint(logs))
			}
			must(t, w.Append(&l, l.End+1, []byte("batch")))
			must(t, commitLogsAt(w, []Log{l}, cutTime))
		}
		if entries, _, _ := a.listManifests([]string{partialPrefix}); len(entries) != 6 {
			t.Errorf("partial manifests: got %d, want two for each backup", len(entries))
		}
	})
}

func TestRetriesLastForTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, store := newMemoryArchive()
		a.Timeout = 5 * time.Minute
		end := time.Now().Add(a.Timeout - time.Second)
		store.fault = func(string) error { return map[bool]error{true: env.ErrStoreUnavailable}[time.Now().Before(end)] }
		extend(t, a, 10)

		began, stop := time.Now(), make(chan struct{})
		end, a.Stop = began.Add(time.Hour), stop
		if _, err := a.Points(); !errors.Is(err, env.ErrStoreUnavailable) || time.Since(began) != a.Timeout {
			t.Errorf("got %v after %v, want an error after %v", err, time.Since(began), a.Timeout)
		}
		close(stop)
		if _, err := a.Points(); err == nil || time.Since(began) != a.Timeout {
			t.Errorf("once stopped: got %v after %v, want an error at once", err, time.Since(began)-a.Timeout)
		}
	})
}

// Release 0.8 stops at the version of its newest manifest, whether or not that is a partial one.
func TestGuardsStopRelease08(t *testing.T) {
	a, store := newMemoryArchive()
	_, _, err := a.Begin("cluster", false)
	must(t, err)
	for _, prefix := range []string{"partial/", "points/"} {
		page, _ := store.List(prefix, "", listPageSize)
		if len(page.Objects) != 1 || !strings.HasPrefix(page.Objects[0].Name, prefix+"9999") ||
			string(store.objects[page.Objects[0].Name]) != "barnabas-backup 2\n" {
			t.Errorf("objects under %s: got %v, want one of the year 9999 with version 2", prefix, page.Objects)
		}
	}
}

func TestIndexesStayFew(t *testing.T) {
	var indexes []indexRef
	used, listed := map[string]int{}, 0
	const backups, chunksPerBackup = 4096, 100
	for i := range backups {
		plan := &indexPlan{kept: indexes, used: used, rest: chunksPerBackup}
		plan.merge(0)
		run := fmt.Sprint(i)
		indexes, used[run], listed = append(plan.kept, indexRef{Run: run, Chunks: plan.rest}), plan.rest, listed+plan.rest
		if len(indexes) > 28 {
			t.Fatalf("backup %d has %d indexes, want at most 28", i, len(indexes))
		}
	}
	if times := listed / (backups * chunksPerBackup); times > 5 {
		t.Errorf("each chunk is listed %d times, want at most 5", times)
	}
}
