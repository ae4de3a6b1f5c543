package archive

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"barnabas/core/record"
)

// Piece is a chunk that has been read.
type Piece struct {
	Log *Log
	Chunk
	Batches []byte
	Damage  error // if not nil, Batches is what was found in the chunk's place; see Salvage
}

type chunkRef struct {
	log   *Log
	chunk *Chunk
}

// spanBytes returns the size of the range of a pack that holds the chunks.
func spanBytes(refs []chunkRef) int64 {
	first, last := refs[0].chunk, refs[len(refs)-1].chunk
	return int64(last.position-first.position) + last.Bytes
}

// readPack reads chunks of one pack, in the order of their positions, with one request.
func (a *Archive) readPack(refs []chunkRef) ([]Piece, error) {
	first := refs[0].chunk
	data, err := a.get(first.pack.Name, int64(first.position), spanBytes(refs))
	if err != nil && !errors.Is(err, ErrMissing) {
		return nil, err
	}
	pieces := make([]Piece, len(refs))
	for i, ref := range refs {
		c := *ref.chunk
		batches := data[min(int(c.position-first.position), len(data)):]
		batches = slices.Clip(batches[:min(int(c.Bytes), len(batches))])
		pieces[i] = Piece{Log: ref.log, Chunk: c, Batches: batches, Damage: err}
		if err == nil && (int64(len(batches)) != c.Bytes || record.Checksum(batches) != c.checksum) {
			pieces[i].Damage = fmt.Errorf("object %s: %w: wrong size or checksum", c.pack.Name, ErrCorrupt)
		}
	}
	return pieces, nil
}

// Reader reads the chunks of several logs with one request for each pack, and reads ahead. It returns
// each log's chunks in order.
type Reader struct {
	archive    *Archive
	unread     []chunkRef
	ahead      []packRead
	aheadBytes int64
}

// packRead is a request that Next has started, and whose result it has not returned yet.
type packRead struct {
	bytes  int64
	result chan packResult
}

type packResult struct {
	pieces []Piece
	err    error
}

// NewReader returns a Reader for logs of one restore point.
func (a *Archive) NewReader(logs []*Log) *Reader {
	r := &Reader{archive: a}
	for _, l := range logs {
		for i := range l.Chunks {
			r.unread = append(r.unread, chunkRef{l, &l.Chunks[i]})
		}
	}
	slices.SortStableFunc(r.unread, func(a, b chunkRef) int { // stable for the packs of format 1
		return cmp.Or(cmp.Compare(a.chunk.pack.Sequence, b.chunk.pack.Sequence), cmp.Compare(a.chunk.position, b.chunk.position))
	})
	return r
}

// Next returns the chunks of the next pack, or none at the end. Damage is not an error.
func (r *Reader) Next() ([]Piece, error) {
	for len(r.unread) > 0 && len(r.ahead) < Parallelism {
		n := 1
		for n < len(r.unread) && r.unread[n].chunk.pack == r.unread[0].chunk.pack {
			n++
		}
		refs, result := r.unread[:n], make(chan packResult, 1)
		bytes := spanBytes(refs)
		if len(r.ahead) > 0 && r.aheadBytes+bytes > maxTransferBytes {
			break
		}
		r.unread, r.ahead, r.aheadBytes = r.unread[n:], append(r.ahead, packRead{bytes, result}), r.aheadBytes+bytes
		go func() {
			pieces, err := r.archive.readPack(refs)
			result <- packResult{pieces, err}
		}()
	}
	if len(r.ahead) == 0 {
		return nil, nil
	}
	result := <-r.ahead[0].result
	r.ahead, r.aheadBytes = r.ahead[1:], r.aheadBytes-r.ahead[0].bytes
	return result.pieces, result.err
}
