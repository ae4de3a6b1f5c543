package api

import (
	"barnabas/core/compress"
	"barnabas/core/record"
)

// workerScratch is what the handlers keep at a place of env.Work.
type workerScratch struct {
	decoder compress.Decoder
	encoder compress.Encoder
	scanner record.Scanner
}

// scan calls visit for each record of a batch, which it opens if it is compressed. The records were opened before, within
// decompressed.max.bytes.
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
