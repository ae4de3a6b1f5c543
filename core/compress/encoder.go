package compress

import (
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Encoder compresses one batch at a time. The zero value is ready to use. Its output does not
// depend on earlier batches.
type Encoder struct {
	chunk  []byte // copy buffer
	snappy snappyWriter
	// kept holds each codec's last writer for small batches, because creating one costs far more than
	// compressing such a batch.
	kept [Zstd + 1]keptWriter
}

type keptWriter struct {
	writer resettableWriter
	level  int
}

type resettableWriter interface {
	io.WriteCloser
	Reset(io.Writer)
}

// keptWindowBytes is the size up to which batches share a writer. It is one zstd block.
const keptWindowBytes = 128 << 10

// chunkBytes is the size of the copy buffer.
const chunkBytes = 32 << 10

// Append compresses a stream of size bytes and appends the result to dst, buffering no more than
// the codec's window. level is the value of Kafka's config for the codec, such as
// compression.gzip.level; snappy has none. Errors: ErrOutput if the output would exceed most bytes;
// ErrCodec; errors of the stream.
func (e *Encoder) Append(dst []byte, codec Codec, level int, from io.Reader, size int64, most int) ([]byte, error) {
	out := &limitedWriter{buf: dst, limit: len(dst) + most}
	w, err := e.writer(out, codec, level, size)
	if err != nil {
		return dst, fmt.Errorf("%v at level %d: %w", codec, level, err)
	}
	if e.chunk == nil {
		e.chunk = make([]byte, chunkBytes)
	}
	for err == nil {
		var n int
		n, err = from.Read(e.chunk)
		if n > 0 {
			if _, failed := w.Write(e.chunk[:n]); failed != nil {
				err = failed
			}
		}
	}
	if errors.Is(err, io.EOF) {
		err = w.Close()
	} else {
		_ = w.Close() // the first error wins
	}
	if out.full { // however the codec reported it
		err = ErrOutput
	}
	dst, out.buf = out.buf, nil // a kept writer still refers to out
	return dst, err
}

// ErrOutput is returned if the compressed records exceed the limit.
var ErrOutput = errors.New("compressed records exceed the size limit")

// limitedWriter accepts bytes up to a limit.
type limitedWriter struct {
	buf   []byte
	limit int
	full  bool
}

func (b *limitedWriter) Write(p []byte) (int, error) {
	if b.full = b.full || len(p) > b.limit-len(b.buf); b.full {
		return 0, ErrOutput
	}
	b.buf = append(b.buf, p...)
	return len(p), nil
}

// Close does nothing. It lets limitedWriter act as the writer for uncompressed output.
func (b *limitedWriter) Close() error { return nil }

func (e *Encoder) writer(out *limitedWriter, codec Codec, level int, size int64) (io.WriteCloser, error) {
	switch codec {
	case None:
		return out, nil
	case Snappy:
		e.snappy = snappyWriter{out: out, block: e.snappy.block[:0], compressed: e.snappy.compressed}
		return &e.snappy, nil
	case Gzip, LZ4, Zstd:
	default:
		return nil, ErrCodec
	}
	if size > keptWindowBytes {
		return newWriter(out, codec, level, size)
	}
	kept := &e.kept[codec]
	if kept.writer != nil && kept.level == level {
		kept.writer.Reset(out)
		return kept.writer, nil
	}
	w, err := newWriter(out, codec, level, keptWindowBytes)
	if err == nil {
		*kept = keptWriter{w, level}
	}
	return w, err
}

func newWriter(out io.Writer, codec Codec, level int, size int64) (resettableWriter, error) {
	switch codec {
	case Gzip:
		return gzip.NewWriterLevel(out, level)
	case LZ4:
		return lz4Writer(out, level)
	default:
		return zstd.NewWriter(out, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.EncoderLevelFromZstd(level)),
			zstd.WithWindowSize(zstdWindow(size)), zstd.WithLowerEncoderMem(true), zstd.WithZeroFrames(true))
	}
}

// lz4Writer writes frames as Kafka's clients do: independent 64 KiB blocks without content
// checksums.
func lz4Writer(out io.Writer, level int) (resettableWriter, error) {
	// Kafka's levels go up to 17, but this library's only to 9.
	levels := [...]lz4.CompressionLevel{
		lz4.Level1, lz4.Level2, lz4.Level3, lz4.Level4, lz4.Level5, lz4.Level6, lz4.Level7, lz4.Level8, lz4.Level9,
	}
	w := lz4.NewWriter(out)
	err := w.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false), lz4.ConcurrencyOption(1),
		lz4.CompressionLevelOption(levels[min(max(level, 1), len(levels))-1]))
	return w, err
}

// zstdWindow returns the smallest window that holds the whole batch.
func zstdWindow(size int64) int {
	window := zstd.MinWindowSize
	for int64(window) < size && window < windowMax/2 {
		window *= 2
	}
	return window
}
