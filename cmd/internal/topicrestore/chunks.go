package topicrestore

import (
	"bytes"
	"sync"

	"barnabas/cmd/internal/backup/archive"
)

// Each backup adds a small chunk to every quiet partition, and those chunks share a few objects. So they
// are read for many partitions at once. Other chunks are read one by one, when they are needed.
const (
	smallChunkBytes = 128 << 10
	windowBytes     = 16 << 20 // the most that is read at once, in small chunks
)

// window reads the small chunks of consecutive partitions. Workers take partitions in their order, so
// few windows have data at any time.
type window struct {
	backup *backup
	logs   []*archive.Log // with only the small chunks
	bytes  int64

	mu      sync.Mutex
	pending map[archive.LogID]map[int64]archive.Piece // by base offset; read, but not yet taken
}

// take returns the small chunks of a log, and forgets them. So each pass reads the window once.
func (w *window) take(id archive.LogID) (map[int64]archive.Piece, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.pending[id] == nil {
		if err := w.load(); err != nil {
			return nil, err
		}
	}
	pieces := w.pending[id]
	delete(w.pending, id)
	return pieces, nil
}

func (w *window) load() error {
	loaded := map[archive.LogID]map[int64]archive.Piece{}
	for _, l := range w.logs {
		loaded[l.LogID] = map[int64]archive.Piece{}
	}
	for reader := w.backup.NewReader(w.logs); ; {
		pieces, err := reader.Next()
		if err != nil {
			return err
		}
		if len(pieces) == 0 {
			w.pending = loaded
			return nil
		}
		for _, p := range pieces {
			p.Batches = bytes.Clone(p.Batches) // the response may also have other topics' chunks
			loaded[p.Log.LogID][p.Base] = p
		}
	}
}

// smallChunksOf returns a log with only the chunks that a window reads.
func smallChunksOf(l *archive.Log) *archive.Log {
	small, sum := &archive.Log{LogID: l.LogID}, int64(0)
	for _, c := range l.Chunks {
		if c.Bytes <= smallChunkBytes && sum+c.Bytes <= windowBytes {
			small.Chunks, sum = append(small.Chunks, c), sum+c.Bytes
		}
	}
	return small
}

// openLog returns the function that begins a pass over a log, and the window for the next log.
func openLog(w *window, l *archive.Log) (open func() (chunkReader, error), next *window) {
	small := smallChunksOf(l)
	if w.bytes+small.Bytes() > windowBytes {
		w = &window{backup: w.backup}
	}
	w.logs, w.bytes = append(w.logs, small), w.bytes+small.Bytes()
	return func() (read chunkReader, err error) {
		var pieces map[int64]archive.Piece
		if len(small.Chunks) > 0 {
			pieces, err = w.take(l.LogID)
		}
		return func(i int) ([]part, error) {
			if p, isRead := pieces[l.Chunks[i].Base]; isRead {
				return partsOf(p), nil
			}
			one, err := w.backup.NewReader([]*archive.Log{{LogID: l.LogID, Chunks: l.Chunks[i : i+1]}}).Next()
			if err != nil {
				return nil, err
			}
			return partsOf(one[0]), nil
		}, err
	}, w
}

// partsOf divides a chunk into intact and lost parts.
func partsOf(p archive.Piece) []part {
	if p.Damage == nil {
		return []part{{offsetRange: offsetRange{p.Base, p.End}, batches: p.Batches}}
	}
	var parts []part
	for _, s := range p.Salvage() {
		next := part{offsetRange: offsetRange{s.Base, s.End}, batches: s.Batches, mayLackMarker: s.MayLackMarker}
		if s.IsLost() {
			next.damage = p.Damage
		}
		parts = append(parts, next)
	}
	return parts
}
