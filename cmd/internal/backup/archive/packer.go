package archive

import (
	"context"
	"fmt"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"barnabas/core/record"
)

const (
	// Chunks below largeChunkBytes share packs of up to packBytes.
	largeChunkBytes = 1 << 20
	packBytes       = 4 << 20

	// wasteSlackBytes keeps small logs from being copied again for a small gain.
	wasteSlackBytes = 64 << 10
)

// packer stores the chunks of a run. Its methods must not be called concurrently.
type packer struct {
	archive  *Archive
	run      string
	sequence int64 // of the last pack

	open     *pack // collects small chunks, and has no name yet; may be nil
	contents []byte

	uploads     errgroup.Group
	uploadBytes *semaphore.Weighted   // of maxTransferBytes
	failure     atomic.Pointer[error] // after it, logs may name missing packs
}

// Append extends the log up to end with a chunk, which is durable after the next Flush. The batches
// must not be changed afterwards. It returns the error of any earlier upload.
func (w *packer) Append(l *Log, end int64, batches []byte) error {
	c := Chunk{Base: l.End, End: end, Bytes: int64(len(batches)), checksum: record.Checksum(batches)}
	if len(batches) >= largeChunkBytes {
		if len(l.Chunks) > 0 && l.Chunks[len(l.Chunks)-1].pack == w.open {
			w.seal() // so that the log's chunks are in the order of their packs
		}
		c.pack = &pack{}
		w.upload(c.pack, batches)
	} else {
		if len(w.contents)+len(batches) > packBytes {
			w.seal()
		}
		if w.open == nil {
			w.open = &pack{}
		}
		c.pack, c.position, w.contents = w.open, uint32(len(w.contents)), append(w.contents, batches...)
	}
	l.Chunks, l.End = append(l.Chunks, c), end
	if err := w.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// Flush waits until all chunks are durable.
func (w *packer) Flush() error {
	w.seal()
	return w.uploads.Wait()
}

func (w *packer) seal() {
	if w.open != nil {
		w.upload(w.open, w.contents)
		w.open, w.contents = nil, nil
	}
}

// upload names a pack, and starts to store it. It blocks while Parallelism uploads are in progress, or
// while they and this one would exceed maxTransferBytes.
func (w *packer) upload(p *pack, contents []byte) {
	w.sequence++
	*p = pack{Name: fmt.Sprintf("%s%s/%d", dataPrefix, w.run, w.sequence), Bytes: int64(len(contents)), Sequence: w.sequence}
	weight := min(p.Bytes, maxTransferBytes)
	_ = w.uploadBytes.Acquire(context.Background(), weight) // it fails only if its context ends
	w.uploads.Go(func() error {
		defer w.uploadBytes.Release(weight)
		if err := w.failure.Load(); err != nil {
			return *err
		}
		err := w.archive.put(p.Name, contents)
		if err != nil {
			w.failure.Store(&err)
		}
		return err
	})
}

// wasteTest returns a function that reports whether one of the logs should be copied again, because it
// keeps packs from being pruned that consist mostly of chunks which no log has anymore. Copying a log then
// costs less than it frees.
func wasteTest(logs []Log) func(Log) bool {
	used := map[*pack]int64{}
	for _, l := range logs {
		for _, c := range l.Chunks {
			used[c.pack] += c.Bytes
		}
	}
	return func(l Log) bool {
		share := int64(0)
		for _, c := range l.Chunks {
			share += c.Bytes * c.pack.Bytes / used[c.pack]
		}
		return share > 2*l.Bytes()+wasteSlackBytes
	}
}
