// Package compress compresses and decompresses the records of a batch with gzip, snappy, lz4 and
// zstd, in the formats of Kafka's clients.
//
// A Decoder or an Encoder reuses its buffers between batches and is not safe for concurrent use.
// Both run on the calling goroutine and use no clock or global state, so their output is
// deterministic.
//
//	Decoder.Open    returns a stream that fails with ErrTooLarge beyond a limit
//	Encoder.Append  appends a compressed stream, or fails with ErrOutput beyond a limit
//
// All compressed input is untrusted. Output is counted as it is produced, so a decompression bomb
// costs no more than the limit, and the constants below bound each codec's memory regardless of the
// input.
//
// The package knows nothing about batches, records or configs. No other package of core imports the
// compression libraries.
package compress

import (
	"errors"
	"fmt"
)

// Codec is a compression codec's number in a batch's attributes.
type Codec int8

// Kafka's compression codecs.
const (
	None Codec = iota
	Gzip
	Snappy
	LZ4
	Zstd
	numCodecs
)

// Known reports whether c is a valid codec.
func (c Codec) Known() bool { return c >= None && c < numCodecs }

// String returns the codec's name in compression.type. None is "uncompressed".
func (c Codec) String() string {
	if !c.Known() {
		return fmt.Sprintf("codec %d", int8(c))
	}
	return [...]string{"uncompressed", "gzip", "snappy", "lz4", "zstd"}[c]
}

// ByName returns the codec for a value of compression.type.
func ByName(name string) (Codec, bool) {
	for c := None; c < numCodecs; c++ {
		if c.String() == name {
			return c, true
		}
	}
	return None, false
}

// Errors for invalid compressed data. They are wrapped with details.
var (
	ErrCodec    = errors.New("unknown compression codec")
	ErrCorrupt  = errors.New("cannot decompress the records")
	ErrTooLarge = errors.New("decompressed records exceed the size limit")
)

// Unbounded is the limit for stored batches, whose size was checked when they were produced.
const Unbounded int64 = 1 << 62

const (
	// windowMax is the largest zstd window, which determines the decoder's memory. See
	// zstd_window.go.
	windowMax = 8 << 20
	// maxRetainedBytes is the largest snappy buffer that is kept for the next batch.
	maxRetainedBytes = 256 << 10
)
