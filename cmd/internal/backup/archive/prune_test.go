package archive

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"barnabas/core/env"
)

// slowStore delays each request by a random time, and lists one object per page. After every change,
// and so wherever a command might be killed, it checks that all restore points are complete.
type slowStore struct {
	t       *testing.T
	mu      sync.Mutex
	random  *rand.Rand
	objects map[string][]byte
	needed  map[string][]string // by restore point
}

func newSlowArchive(t *testing.T, seed uint64) (*Archive, *slowStore) {
	s := &slowStore{t: t, random: rand.New(rand.NewPCG(seed, 0)), objects: map[string][]byte{}, needed: map[string][]string{}}
	return &Archive{Store: s}, s
}

func (s *slowStore) begin() (end func()) {
	s.mu.Lock()
	delay := time.Duration(s.random.Int64N(int64(time.Millisecond)))
	if s.random.IntN(12) == 0 {
		delay *= 1000
	}
	s.mu.Unlock()
	time.Sleep(delay)
	s.mu.Lock()
	return s.mu.Unlock
}

func (s *slowStore) checkPoints() {
	for point, names := range s.needed {
		for _, name := range names {
			if s.objects[name] == nil && !s.t.Failed() {
				s.t.Errorf("%s lacks %s", point, name)
			}
		}
	}
}

// dataOf returns the data objects of a restore point.
func (s *slowStore) dataOf(name string) []string {
	a := &Archive{Store: &memoryStore{objects: s.objects}}
	e, _ := a.Find(path.Base(name))
	m, err := a.newScanner().scan(e)
	if err != nil {
		s.t.Error(err)
		return nil
	}
	names := e.copies()
	for _, ref := range m.Indexes {
		names = append(names, ref.copies()...)
	}
	for _, c := range m.Manifest.Logs[0].Chunks {
		names = append(names, c.pack.Name)
	}
	return names
}

func (s *slowStore) Close() {}

func (s *slowStore) Put(name string, p []byte) error {
	defer s.begin()()
	s.objects[name] = p
	if strings.HasPrefix(name, pointsPrefix) {
		s.needed[name] = s.dataOf(name)
		s.checkPoints()
	}
	return nil
}

func (s *slowStore) Delete(name string) error {
	defer s.begin()()
	delete(s.objects, name)
	delete(s.needed, name)
	s.checkPoints()
	return nil
}

func (s *slowStore) Get(name string, _ int64, p []byte, _ env.GetMode) (int, error) {
	defer s.begin()()
	if s.objects[name] == nil {
		return 0, env.ErrNotExist
	}
	return copy(p, s.objects[name]), nil
}

func (s *slowStore) List(prefix, after string, _ int) (page env.Listing, _ error) {
	defer s.begin()()
	for _, name := range slices.Sorted(maps.Keys(s.objects)) {
		if strings.HasPrefix(name, prefix) && name > after {
			return env.Listing{Objects: []env.ListedObject{{Name: name, Bytes: int64(len(s.objects[name]))}}, More: true}, nil
		}
	}
	return page, nil
}

// beginBackup adds enough chunks to the newest manifest's log that some backups store an index.
func beginBackup(a *Archive) (commit func() error) {
	w, logs, err := a.Begin("cluster", false)
	if err != nil {
		return func() error { return err }
	}
	l := append(logs, Log{LogID: testLogID(0)})[0]
	for range 10 {
		err = errors.Join(err, w.Append(&l, l.End+1, []byte("batch")))
	}
	err = errors.Join(err, w.Flush(), w.Checkpoint([]Log{l}))
	return func() error { return errors.Join(err, commitLogs(w, []Log{l})) }
}

func TestConcurrentCommandsKeepPointsComplete(t *testing.T) {
	for seed := range uint64(150) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runConcurrentCommands(t, seed) })
		})
	}
}

func runConcurrentCommands(t *testing.T, seed uint64) {
	a, store := newSlowArchive(t, seed)
	pruneAll := func() error {
		points, _ := a.Points()
		_, err := a.Prune(points)
		return err
	}
	backUp := func() error { return beginBackup(a)() }
	var commands sync.WaitGroup
	for _, command := range []func() error{pruneAll, pruneAll, backUp, backUp}[:3+seed%2] {
		commands.Go(func() {
			for range 6 {
				if err := command(); err != nil {
					t.Error(err)
				}
			}
		})
		synctest.Wait()
	}
	commands.Wait()
	if err := pruneAll(); err != nil || len(store.objects) > len(guardNames) {
		t.Errorf("the last prune leaves %d objects, with the error %v", len(store.objects), err)
	}
}

func TestAbandonedBackupCannotCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, store := newSlowArchive(t, 1)
		commit := beginBackup(a)
		time.Sleep(2 * abandonedAfter)
		backupErr := beginBackup(a)()
		points, _ := a.Points()
		if _, err := a.Prune(points); errors.Join(backupErr, err) != nil || len(store.objects) > len(guardNames) {
			t.Fatalf("%d objects are left, with the errors %v and %v", len(store.objects), backupErr, err)
		}
		if err := commit(); !errors.Is(err, errUnprotected) {
			t.Errorf("got %v, want %v", err, errUnprotected)
		}
	})
}
