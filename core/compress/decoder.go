package compress

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Decoder decompresses one batch at a time. The zero value is ready to use.
type Decoder struct {
	in            bytes.Reader
	source        io.Reader // the current codec's reader
	remaining     int64     // bytes until the limit
	codec         Codec
	gzip          *gzip.Reader
	snappy        snappyReader
	lz4           *lz4.Reader
	zstd          *zstd.Decoder
	windowLimiter windowLimiter
}

// Open returns a stream of the decompressed bytes of p. Reads fail with ErrTooLarge beyond limit,
// and with ErrCorrupt for invalid data. The stream references p until Close or the next Open.
// Errors: ErrCodec, ErrCorrupt.
func (d *Decoder) Open(codec int, p []byte, limit int64) (io.Reader, error) {
	d.in.Reset(p)
	d.remaining, d.codec, d.source = limit, Codec(codec), nil
	var err error
	switch d.codec {
	case None:
		d.source = &d.in
	case Gzip:
		err = d.openGzip()
	case Snappy:
		d.snappy.reset(p, limit)
		d.source = &d.snappy
	case LZ4:
		if d.lz4 == nil {
			d.lz4 = lz4.NewReader(nil)
		}
		d.lz4.Reset(&d.in)
		d.source = d.lz4
	case Zstd:
		err = d.openZstd(p)
	default:
		return nil, fmt.Errorf("%w: %d", ErrCodec, codec)
	}
	if err != nil {
		return nil, d.corruptError(err)
	}
	return d, nil
}

func (d *Decoder) openGzip() error {
	if d.gzip != nil {
		d.source = d.gzip
		return d.gzip.Reset(&d.in)
	}
	opened, err := gzip.NewReader(&d.in)
	if err != nil {
		return err
	}
	d.gzip, d.source = opened, opened
	return nil
}

func (d *Decoder) openZstd(p []byte) error {
	if d.zstd == nil {
		opened, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
			zstd.WithDecoderMaxWindow(windowMax))
		if err != nil {
			return err
		}
		d.zstd = opened
	}
	d.source = d.zstd
	if d.windowLimiter.reset(p, &d.in) {
		return d.zstd.Reset(&d.windowLimiter)
	}
	return d.zstd.Reset(&d.in)
}

// Read reads decompressed bytes of the current batch.
func (d *Decoder) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	if d.source == nil {
		return 0, io.EOF
	}
	// Reading one byte beyond the limit distinguishes excess data from the end.
	n, err := d.source.Read(p[:min(int64(len(p)), d.remaining+1)])
	d.remaining -= int64(n)
	if d.remaining < 0 {
		return 0, ErrTooLarge
	}
	if err != nil && err != io.EOF {
		return n, d.corruptError(err)
	}
	return n, err
}

// Close releases the batch. The codecs' buffers are kept for the next one.
func (d *Decoder) Close() {
	d.in.Reset(nil)
	d.source = nil
	d.snappy.close()
}

func (d *Decoder) corruptError(err error) error {
	switch {
	case errors.Is(err, ErrTooLarge), errors.Is(err, ErrCorrupt):
		return err
	case errors.Is(err, io.EOF):
		err = io.ErrUnexpectedEOF // the codec's header is missing
	}
	return fmt.Errorf("%w: %v: %v", ErrCorrupt, d.codec, err)
}
