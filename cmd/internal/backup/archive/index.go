package archive

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// A log loses chunks only at its start, or all at once. So if a manifest's indexes are read in order,
// the last chunks that they list for a log are the ones that it has, and a count identifies them.

// maxPackBytes bounds what a corrupt archive can make a command allocate.
const maxPackBytes = 256 << 20

// pack is an object with one large chunk, or with small chunks of any logs.
type pack struct {
	Name  string `json:"name"`
	Bytes int64  `json:"bytes"`
	// Sequence orders the packs of a manifest such that each log's chunks are in order. In format 1 it is 0.
	Sequence int64 `json:"sequence,omitempty"`

	indexRun string // of the index object that lists its chunks, or ""
}

type storedIndex struct {
	Packs []pack         `json:"packs,omitempty"`
	Logs  []storedChunks `json:"logs,omitempty"`
}

// storedChunks lists adjacent chunks of a log.
type storedChunks struct {
	LogID
	Base int64 `json:"base"`
	// Chunks has five uvarints for each: its number of offsets, the position of its pack in Packs, its
	// position in the pack, its size, and its CRC-32C.
	Chunks []byte `json:"chunks"`
}

func (s *storedChunks) append(c Chunk, packAt int) {
	for _, n := range [...]int64{c.End - c.Base, int64(packAt), int64(c.position), c.Bytes, int64(c.checksum)} {
		s.Chunks = binary.AppendUvarint(s.Chunks, uint64(n))
	}
}

// indexRef is a manifest's reference to an index object.
type indexRef struct {
	Run    string `json:"run"`
	Bytes  int64  `json:"bytes"`
	Chunks int    `json:"chunks"`
}

func (r indexRef) copies() []string {
	return []string{dataPrefix + r.Run + "/index-1", dataPrefix + r.Run + "/index-2"}
}

// newStoredIndex lists the chunks that the given indexes do not have.
func newStoredIndex(logs []Log, indexes []indexRef) storedIndex {
	isIndexed := map[string]bool{}
	for _, ref := range indexes {
		isIndexed[ref.Run] = true
	}
	var s storedIndex
	positions := map[*pack]int{}
	for _, l := range logs {
		first := slices.IndexFunc(l.Chunks, func(c Chunk) bool { return !isIndexed[c.pack.indexRun] })
		if first < 0 {
			continue
		}
		listed := storedChunks{LogID: l.LogID, Base: l.Chunks[first].Base}
		for _, c := range l.Chunks[first:] {
			if _, ok := positions[c.pack]; !ok {
				positions[c.pack], s.Packs = len(s.Packs), append(s.Packs, *c.pack)
			}
			listed.append(c, positions[c.pack])
		}
		s.Logs = append(s.Logs, listed)
	}
	return s
}

// decode validates the index, and returns its chunks. run is that of its object, or "".
func (s *storedIndex) decode(run string) (map[LogID][]Chunk, error) {
	for i := range s.Packs {
		p := &s.Packs[i]
		if runOf(p.Name) == "" || p.Bytes <= 0 || p.Bytes > maxPackBytes {
			return nil, fmt.Errorf("invalid pack %q of %d bytes", p.Name, p.Bytes)
		}
		p.indexRun = run
	}
	all := make(map[LogID][]Chunk, len(s.Logs))
	var chunks []Chunk
	for _, l := range s.Logs {
		chunks = chunks[:0]
		for base, rest := l.Base, l.Chunks; len(rest) > 0; {
			c, size := s.decodeChunk(base, rest)
			if size == 0 {
				return nil, fmt.Errorf("partition %d of topic ID %q has an invalid chunk at offset %d", l.Partition, l.TopicID, base)
			}
			chunks, base, rest = append(chunks, c), c.End, rest[size:]
		}
		all[l.LogID] = slices.Clone(chunks)
	}
	return all, nil
}

// decodeChunk returns the first chunk in data and the size of its encoding, or 0 if it is invalid.
func (s *storedIndex) decodeChunk(base int64, data []byte) (c Chunk, size int) {
	var fields [5]int64
	for i := range fields {
		value, n := binary.Uvarint(data[size:])
		if n <= 0 || value >= 1<<62 {
			return Chunk{}, 0
		}
		fields[i], size = int64(value), size+n
	}
	end, packAt, position, bytes := base+fields[0], fields[1], fields[2], fields[3]
	if end <= base || bytes == 0 || packAt >= int64(len(s.Packs)) || position+bytes > s.Packs[packAt].Bytes {
		return Chunk{}, 0
	}
	return Chunk{base, end, bytes, &s.Packs[packAt], uint32(position), uint32(fields[4])}, size
}

// indexPlan divides the chunks of a manifest between existing index objects and a new index.
type indexPlan struct {
	kept []indexRef
	used map[string]int // the chunks that each kept index still provides, by its run
	rest int            // the chunks of the new index
}

// newIndexPlan keeps the indexes that provide any of the logs' chunks.
func newIndexPlan(logs []Log, indexes []indexRef) *indexPlan {
	p := &indexPlan{used: map[string]int{}}
	for _, l := range logs {
		p.rest += len(l.Chunks)
		for _, c := range l.Chunks {
			p.used[c.pack.indexRun]++
		}
	}
	for _, ref := range indexes {
		if p.used[ref.Run] > 0 {
			p.kept, p.rest = append(p.kept, ref), p.rest-p.used[ref.Run]
		}
	}
	return p
}

// mergeFactor is how many times larger a merged index is than the oldest of its parts, at least.
const mergeFactor = 8

// merge moves the chunks of the last indexes to the new one, and reports whether that then has more than
// limit chunks. It begins at the first index that is mostly unused, or is small beside those after it. So
// a restore point has a logarithmic number of indexes, and each chunk is listed that many times in all.
func (p *indexPlan) merge(limit int) (exceedsLimit bool) {
	first, merged, total := len(p.kept), p.rest, p.rest
	for i, ref := range slices.Backward(p.kept) {
		used := p.used[ref.Run]
		total += used
		if 2*used < ref.Chunks || p.rest > limit && total >= mergeFactor*used {
			first, merged = i, total
		}
	}
	p.kept, p.rest = p.kept[:first], merged
	return p.rest > limit
}
