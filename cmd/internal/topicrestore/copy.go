package topicrestore

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"barnabas/core/compress"
	"barnabas/core/record"
)

const (
	// batchBytes is the uncompressed size up to which records are merged into one batch. A partition has
	// one batch in flight, so the source's batches, which may have one record each, would be too slow.
	batchBytes = 512 << 10
	// recordOverhead is at least the size of a record without its key, value and headers.
	recordOverhead = 32
)

// compressionLevels are the codecs' fast or default levels.
var compressionLevels = map[compress.Codec]int{compress.Gzip: -1, compress.LZ4: 1, compress.Zstd: 3}

// worker holds the memory that one goroutine reuses for its partitions.
type worker struct {
	decoder
	encoder compress.Encoder
	plain   []byte // the uncompressed batch
}

// copier writes the selected records of one partition.
type copier struct {
	*worker
	to       *partition
	maxBytes int // batchBytes, unless the cluster accepts less
	// store returns once the batch is stored at these offsets.
	store func(at offsetRange, data []byte) error

	pending offsetRange     // the target's offsets for the next batch
	bytes   int             // an upper bound of its size
	codec   compress.Codec  // the highest among its source batches, so mixed batches stay compressed
	builder *record.Builder // nil if the batch is empty or already stored
}

// copy writes the records that the partition lacks, and translates the positions.
func (c *copier) copy(ctx context.Context, from *selection, positions []*position, onRead func(bytes int64)) error {
	slices.SortFunc(positions, func(a, b *position) int { return cmp.Compare(a.source, b.source) })
	c.pending = offsetRange{c.to.restored.start, c.to.restored.start}
	// Stored records are read again, because they determine the positions and the batch boundaries.
	err := from.forEach(ctx, &c.decoder, onRead, func(r sourceRecord) error {
		for ; len(positions) > 0 && positions[0].source <= r.offset; positions = positions[1:] {
			positions[0].translated = c.pending.end
		}
		return c.add(r)
	})
	if err != nil {
		return err
	}
	for _, p := range positions {
		p.translated = c.pending.end
	}
	if c.pending.end != c.to.restored.end {
		return fmt.Errorf("partition %s: records: got %d, want %d as in the first pass",
			from.name, c.pending.end-c.to.restored.start, from.records)
	}
	return c.flush()
}

func (c *copier) add(r sourceRecord) error {
	size := r.size()
	if c.bytes+size > c.maxBytes {
		if err := c.flush(); err != nil {
			return err
		}
	}
	if c.bytes == 0 && c.pending.start >= c.to.stored {
		c.builder = record.NewBuilder(c.plain[:0], 0, -1)
		c.builder.SetProducer(c.to.stamp.producerID(c.to.restored.start), 0, sequenceOf(c.pending.start))
	}
	if c.builder != nil {
		c.builder.AppendWith(r.timestamp, r.Key, r.Value, r.Headers)
	}
	c.pending.end++
	c.bytes, c.codec = c.bytes+size, max(c.codec, r.codec)
	return nil
}

func (c *copier) flush() error {
	at, builder, codec := c.pending, c.builder, c.codec
	c.pending.start, c.bytes, c.codec, c.builder = at.end, 0, compress.None, nil
	if builder == nil {
		return nil
	}
	c.plain = builder.Finish(0)
	data, err := c.compress(c.plain, codec)
	if err != nil {
		return err
	}
	return c.store(at, data)
}

// compress returns a copy of a batch with this codec. The client may still read a request after it
// has timed out, so the copy is never reused.
func (w *worker) compress(plain []byte, codec compress.Codec) ([]byte, error) {
	h, err := record.ParseHeader(plain)
	if err != nil || codec == compress.None {
		return bytes.Clone(plain), err
	}
	records := plain[record.HeaderBytes:]
	data, err := w.encoder.Append(bytes.Clone(plain[:record.HeaderBytes]), codec, compressionLevels[codec],
		bytes.NewReader(records), int64(len(records)), math.MaxInt32)
	if err != nil {
		return nil, err
	}
	record.Repack(data, &h, int(codec))
	return data, nil
}
