package archive

import (
	"errors"
	"fmt"
	"slices"
)

var errIndexMissing = fmt.Errorf("%w: an index is lost", ErrCorrupt)

// scanner resolves the chunks of manifests. Given several in order, it does the work for an index that
// they share only once.
type scanner struct {
	archive        *Archive
	readsAllCopies bool
	indexes        map[string]*index // of the last manifest, by run
}

type index struct {
	chunks   map[LogID][]Chunk
	returned map[LogID]int // how many of the last chunks scan has returned
	damage   []error
}

func (a *Archive) newScanner() *scanner { return &scanner{archive: a} }

// scan reads and validates a manifest and its indexes. Its logs get their chunks, except for those that
// an earlier call has returned from the same index. It returns ErrMissing only if the manifest has been
// deleted.
func (s *scanner) scan(e Entry) (*storedManifest, error) {
	m, err := s.archive.readManifest(e, s.readsAllCopies)
	if err != nil {
		return nil, err
	}
	indexes, err := s.readIndexes(m)
	if errors.Is(err, ErrMissing) {
		if err := s.archive.checkExists(e); err != nil {
			return nil, err
		}
		return nil, fmt.Errorf("object %s: %w: %v", e.object.Name, errIndexMissing, err)
	}
	if err != nil {
		return nil, err
	}
	newest, err := newIndex(&m.Newest, "")
	indexes = append(indexes, newest)
	for i := 0; i < len(m.Logs) && err == nil; i++ {
		err = m.Manifest.Logs[i].takeChunks(indexes, m.Logs[i].Count)
	}
	if err != nil {
		s.indexes = nil // some chunks count as returned
		return nil, fmt.Errorf("object %s: %w: %w", e.object.Name, ErrCorrupt, err)
	}
	return m, nil
}

func newIndex(stored *storedIndex, run string) (*index, error) {
	chunks, err := stored.decode(run)
	return &index{chunks: chunks, returned: map[LogID]int{}}, err
}

func (s *scanner) readIndexes(m *storedManifest) (indexes []*index, err error) {
	byRun := map[string]*index{}
	for _, ref := range m.Indexes {
		x := s.indexes[ref.Run]
		if x == nil {
			x, err = s.readIndex(ref)
		}
		if err != nil {
			return nil, err
		}
		byRun[ref.Run], indexes, m.damage = x, append(indexes, x), append(m.damage, x.damage...)
	}
	s.indexes = byRun
	return indexes, nil
}

func (s *scanner) readIndex(ref indexRef) (*index, error) {
	names := ref.copies()
	if runOf(names[0]) == "" {
		return nil, fmt.Errorf("%w: invalid index %q", ErrCorrupt, names[0])
	}
	var stored storedIndex
	damage, err := s.archive.readCopies(names, ref.Bytes, s.readsAllCopies, &stored)
	if err != nil {
		return nil, err
	}
	x, err := newIndex(&stored, ref.Run)
	if err != nil {
		return nil, fmt.Errorf("object %s: %w: %w", names[0], ErrCorrupt, err)
	}
	x.damage = damage
	return x, nil
}

// takeChunks validates the last count chunks that the indexes list for the log, and sets Chunks to
// those that have not been returned yet.
func (l *Log) takeChunks(indexes []*index, count int) error {
	const usualIndexes = 32 // a constant capacity avoids allocations for each log of each manifest
	spans, unreturned := make([][]Chunk, 0, usualIndexes), make([][]Chunk, 0, usualIndexes)
	for _, x := range slices.Backward(indexes) {
		listed := x.chunks[l.LogID]
		n := min(count, len(listed))
		if n <= 0 {
			continue
		}
		span, returned := listed[len(listed)-n:], x.returned[l.LogID]
		spans, unreturned = append(spans, span), append(unreturned, span[:max(n-returned, 0)])
		x.returned[l.LogID], count = max(returned, n), count-n
	}
	slices.Reverse(spans)
	slices.Reverse(unreturned)
	l.Chunks = slices.Concat(unreturned...)
	return l.checkSpans(spans)
}
