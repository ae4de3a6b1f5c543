package archive

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// memoryStore keeps objects in memory.
type memoryStore struct {
	mu      sync.Mutex
	objects map[string][]byte
	fault   func(method string) error // may be nil
}

func newMemoryArchive() (*Archive, *memoryStore) {
	s := &memoryStore{objects: map[string][]byte{}}
	return &Archive{Store: s}, s
}

func (s *memoryStore) do(method string, f func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fault != nil {
		if err := s.fault(method); err != nil {
			return err
		}
	}
	return f()
}

func (s *memoryStore) Close() {}

func (s *memoryStore) Put(name string, p []byte) error {
	return s.do("PUT", func() error { s.objects[name] = p; return nil })
}

func (s *memoryStore) Delete(name string) error {
	return s.do("DELETE", func() error { delete(s.objects, name); return nil })
}

func (s *memoryStore) Get(name string, offset int64, p []byte, _ env.GetMode) (n int, err error) {
	err = s.do("GET", func() error {
		data, ok := s.objects[name]
		if !ok {
			return env.ErrNotExist
		}
		n = copy(p, data[min(int(offset), len(data)):])
		return nil
	})
	return n, err
}

func (s *memoryStore) List(prefix, after string, _ int) (page env.Listing, err error) {
	err = s.do("LIST", func() error {
		for _, name := range slices.Sorted(maps.Keys(s.objects)) {
			if strings.HasPrefix(name, prefix) && name > after {
				page.Objects = append(page.Objects, env.ListedObject{Name: name, Bytes: int64(len(s.objects[name]))})
			}
		}
		return nil
	})
	return page, err
}

func testLogID(partition int) LogID { return LogID{protocol.UUID{1}.String(), int32(partition)} }

// commitLogs creates a restore point whose metadata has no topics.
func commitLogs(w *Writer, logs []Log) error { return commitLogsAt(w, logs, time.Now()) }

func commitLogsAt(w *Writer, logs []Log, cutTime time.Time) error {
	value, _ := protocol.AppendRecord(nil, protocol.Record{Message: &protocol.ProducerIdsRecord{}})
	batch := record.NewBuilder(nil, 0, 0)
	batch.Append(0, nil, value)
	_, err := w.Commit(&Manifest{ClusterID: "cluster", Time: cutTime, Metadata: batch.Finish(0), MetadataEnd: 1, Logs: logs})
	return err
}
