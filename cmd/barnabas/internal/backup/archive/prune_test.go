package archive

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// slowStore delays each request by a random time, and lists one object per page. After every change,
// and so wherever a command might be killed, it checks that all restore points are complete.
type slowStore struct {
	t       *testing.T
	mu      sync.Mutex
	random  *rand.Rand
	objects map[string][]byte
	needed  map[string][]Log // by restore point
}

func newSlowArchive(t *testing.T, seed uint64) (*Archive, *slowStore) {
	s := &slowStore{t: t, random: rand.New(rand.NewPCG(seed, 0)), objects: map[string][]byte{}, needed: map[string][]Log{}}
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
	for point, logs := range s.needed {
		for _, c := range logs[0].Chunks {
			if s.objects[logs[0].chunkName(c)] == nil && !s.t.Failed() {
				s.t.Errorf("%s lacks %s", point, logs[0].chunkName(c))
			}
		}
	}
}

func (s *slowStore) Close() {}

func (s *slowStore) Put(name string, p []byte) error {
	defer s.begin()()
	s.objects[name] = p
	if strings.HasPrefix(name, pointsPrefix) {
		m, _ := decodeManifest(p)
		s.needed[name] = m.Logs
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

// beginBackup adds a chunk to the newest manifest's log.
func beginBackup(a *Archive) (commit func() error) {
	w, logs, err := a.Begin("cluster", func(error) {})
	if err != nil {
		return func() error { return err }
	}
	l := append(logs, Log{LogID: LogID{TopicID: protocol.UUID{1}.String()}})[0]
	c := w.NewChunk(l.End, l.End+1, []byte("batch"))
	l.Chunks, l.End = append(l.Chunks, c), c.End
	err = errors.Join(w.PutChunk(l.LogID, c, []byte("batch")), w.Checkpoint([]Log{l}))
	return func() error {
		value, _ := protocol.AppendRecord(nil, protocol.Record{Message: &protocol.ProducerIdsRecord{}})
		batch := record.NewBuilder(nil, 0, 0)
		batch.Append(0, nil, value)
		_, commitErr := w.Commit(&Manifest{ClusterID: "cluster", Time: time.Now(), Metadata: batch.Finish(0), MetadataEnd: 1, Logs: []Log{l}})
		return errors.Join(err, commitErr)
	}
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
	if err := pruneAll(); err != nil || len(store.objects) > 0 {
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
		if _, err := a.Prune(points); errors.Join(backupErr, err) != nil || len(store.objects) > 0 {
			t.Fatalf("%d objects are left, with the errors %v and %v", len(store.objects), backupErr, err)
		}
		if err := commit(); !errors.Is(err, errUnprotected) {
			t.Errorf("got %v, want %v", err, errUnprotected)
		}
	})
}
