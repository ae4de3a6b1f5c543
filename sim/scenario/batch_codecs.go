package scenario

import (
	"bytes"
	"errors"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Codec is the compression codec of a batch.
type Codec int8

// The codecs, as Kafka numbers them.
const (
	Uncompressed Codec = iota
	Gzip
	Snappy
	LZ4
	Zstd
)

// String returns the codec's name in compression.type.
func (c Codec) String() string {
	return [codecBits + 1]string{"uncompressed", "gzip", "snappy", "lz4", "zstd", "5", "6", "7"}[c]
}

// All runs share the zstd encoder and decoder, because each takes megabytes. They keep no state
// between batches.
var (
	zstdEncoder = sync.OnceValue(func() *zstd.Encoder {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1)) // fails only for invalid options
		return e
	})
	zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
		d, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
		return d
	})
)

// compress compresses p. It ignores errors, because writes to memory cannot fail.
func (c Codec) compress(p []byte) []byte {
	var out bytes.Buffer
	var w io.WriteCloser
	switch c {
	case Gzip:
		w, _ = gzip.NewWriterLevel(&out, gzip.StatelessCompression)
	case Snappy: // Java clients use xerial framing, and others a single block
		if len(p)%2 == 0 {
			return xerial.Encode(nil, p)
		}
		return snappy.Encode(nil, p)
	case LZ4:
		l := lz4.NewWriter(&out)
		_ = l.Apply(lz4.BlockSizeOption(lz4.Block64Kb))
		w = l
	case Zstd:
		return zstdEncoder().EncodeAll(p, nil)
	default:
		return p
	}
	_, _ = w.Write(p)
	_ = w.Close()
	return out.Bytes()
}

func (c Codec) decompress(p []byte) ([]byte, error) {
	switch c {
	case Uncompressed:
		return p, nil
	case Gzip:
		r, err := gzip.NewReader(bytes.NewReader(p))
		if err != nil {
			return nil, err
		}
		return io.ReadAll(r)
	case Snappy:
		return xerial.Decode(p)
	case LZ4:
		return io.ReadAll(lz4.NewReader(bytes.NewReader(p)))
	case Zstd:
		return zstdDecoder().DecodeAll(p, nil)
	}
	return nil, errors.New("unknown codec")
}
