package compress

import (
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Encoder compresses one batch at a time. The zero value is ready. What a codec needs is made for each batch anew: few
// topics have a compression.type of their own, and levels differ.
type Encoder struct {
	chunk  []byte // on its way from a stream to the codec
	snappy snappyWriter
}

// chunkBytes is how much of a stream is compressed at once.
const chunkBytes = 32 << 10

// Append appends what the stream gives, compressed, to dst, as it comes: no more of it is held than a codec looks back. size is
// how long the stream is. level is the one of Kafka's setting for the codec (compression.gzip.level, …); snappy has none.
// Errors: ErrOutput when more than most bytes would be appended; ErrCodec; the stream's.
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
		_ = w.Close() // the first error counts
	}
	if out.full { // whatever the codec made of that
		err = ErrOutput
	}
	return out.buf, err
}

// ErrOutput is returned when compressed records do not fit.
var ErrOutput = errors.New("the records are larger than allowed when compressed")

// limitedWriter takes so many bytes and no more.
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

// Close does nothing: bounded is the writer of what is not compressed.
func (b *limitedWriter) Close() error { return nil }

func (e *Encoder) writer(out *limitedWriter, codec Codec, level int, size int64) (io.WriteCloser, error) {
	switch codec {
	case None:
		return out, nil
	case Gzip:
		return gzip.NewWriterLevel(out, level)
	case Snappy:
		e.snappy = snappyWriter{out: out, block: e.snappy.block[:0], compressed: e.snappy.compressed}
		return &e.snappy, nil
	case LZ4:
		return lz4Writer(out, level)
	case Zstd:
		return zstd.NewWriter(out, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.EncoderLevelFromZstd(level)),
			zstd.WithWindowSize(zstdWindow(size)), zstd.WithLowerEncoderMem(true), zstd.WithZeroFrames(true))
	default:
		return nil, ErrCodec
	}
}

// lz4Writer writes frames as Kafka's clients do: blocks of 64 KiB, each for itself, no checksums of contents.
func lz4Writer(out io.Writer, level int) (io.WriteCloser, error) {
	// Kafka's levels go to 17, as those of its library; this one has 9.
	levels := [...]lz4.CompressionLevel{
		lz4.Level1, lz4.Level2, lz4.Level3, lz4.Level4, lz4.Level5, lz4.Level6, lz4.Level7, lz4.Level8, lz4.Level9,
	}
	w := lz4.NewWriter(out)
	err := w.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false), lz4.ConcurrencyOption(1),
		lz4.CompressionLevelOption(levels[min(max(level, 1), len(levels))-1]))
	return w, err
}

// zstdWindow returns the least window that holds all of a batch.
func zstdWindow(size int64) int {
	window := zstd.MinWindowSize
	for int64(window) < size && window < windowMax/2 {
		window *= 2
	}
	return window
}
