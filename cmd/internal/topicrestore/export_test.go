package topicrestore

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/cmd/internal/client"
	"barnabas/core/env"
)

// countingStore counts the reads of records and indexes.
type countingStore struct {
	archive.Store
	gets atomic.Int64
}

func (s *countingStore) Get(name string, offset int64, p []byte, mode env.GetMode) (int, error) {
	if strings.Contains(name, "/data/") {
		s.gets.Add(1)
	}
	return s.Store.Get(name, offset, p, mode)
}

// CountReads returns the records of a topic in a backup, and the requests of one pass over them.
func CountReads(t *testing.T, directory, topic string) (records, requests int64) {
	b, err := (&location{Path: directory}).Open(func(string) string { return "" })
	if err != nil {
		t.Fatal(err)
	}
	defer b.Store.Close()
	store := &countingStore{Store: b.Store}
	b.Store = store
	s, err := findSource(t.Context(), b, latest, topic, noLimit, noStamp)
	if err != nil {
		t.Fatal(err)
	}
	store.gets.Store(0)
	var sum atomic.Int64
	err = forEachIndex(t.Context(), len(s.logs), func(ctx context.Context, w *worker, i int) error {
		selected, err := selectRecords(ctx, s.logs[i], noLimit, &w.decoder, func(int64) {})
		if err == nil {
			sum.Add(selected.records)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return sum.Load(), store.gets.Load()
}

// CheckSpace checks the room for a new topic with one replica and partitions of these sizes.
func CheckSpace(t *testing.T, s *client.Session, bytes ...int64) error {
	return (&target{session: s}).checkSpace(t.Context(), layout{}, 1, bytes, t.Errorf)
}
