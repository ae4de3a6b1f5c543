package api

import (
	"barnabas/core/compress"
	"barnabas/core/internal/recordstream"
	"barnabas/core/record"
)

// workerScratch holds the reusable codecs and buffers of one worker.
type workerScratch struct {
	decoder compress.Decoder
	encoder compress.Encoder
	scanner record.Scanner
	reader  recordstream.Reader
}

// scan calls visit for each record of a batch, decompressing it if necessary. The size needs no
// limit, because it was checked against decompressed.max.bytes when the batch was produced.
func (w *workerScratch) scan(batch []byte, h *record.Header, visit func(int32, record.Summary) error) error {
	records := batch[record.HeaderBytes:h.Length]
	if h.Attributes.Codec() == 0 {
		return w.scanner.Scan(records, h.Count, visit)
	}
	defer w.decoder.Close()
	stream, err := w.decoder.Open(h.Attributes.Codec(), records, compress.Unbounded)
	if err != nil {
		return err
	}
	return w.scanner.ScanStream(stream, h.Count, visit)
}
