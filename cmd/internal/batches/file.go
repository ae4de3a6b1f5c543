package batches

import (
	"bufio"
	"io"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/record"
	"barnabas/core/storage"
)

// File is a segment or a quarantine file.
type File struct {
	Path, Topic string
	Partition   int32
	From        record.Offset // the batch with this offset is read only from there on
	MayBePadded bool          // zeros at the end do not count as skipped, as in a running broker's segment
}

// eachBatch visits the intact batches, and returns the number of other bytes.
func (f File) eachBatch(visit func(*record.Header, []byte) error) (skipped int64, err error) {
	file, err := os.Open(f.Path)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return 0, err
	}
	read := func(p []byte, at int64) error {
		_, err := file.ReadAt(p, at)
		return err
	}
	skipped = info.Size()
	err = storage.EachIntactBatch(info.Size(), read, func(h *record.Header, batch []byte) error {
		skipped -= int64(len(batch))
		return visit(h, batch)
	})
	if f.MayBePadded && isZero(io.NewSectionReader(file, info.Size()-skipped, skipped)) {
		skipped = 0
	}
	return skipped, err
}

// decode returns the records of a batch, with their exact timestamps. After an error it may return
// some of them.
func (f File) decode(h *record.Header, batch []byte, decompressor *Decompressor) ([]*kgo.Record, error) {
	// A batch below f.From has a corrupt base offset, or was displaced by foreign batches.
	from := int64(h.BaseOffset)
	if h.BaseOffset < f.From && f.From < h.EndOffset() {
		from = int64(f.From)
	}
	decoded, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: from},
		&kmsg.FetchResponseTopicPartition{RecordBatches: batch}, decompressor, nil)
	needsTimestamps := !FitsClient(h.BaseTimestamp) || !FitsClient(h.MaxTimestamp)
	for _, r := range decoded.Records {
		r.Topic, r.Partition = f.Topic, f.Partition
		needsTimestamps = needsTimestamps || MayHaveWrapped(r.Timestamp)
	}
	if decoded.Err != nil || !needsTimestamps {
		return decoded.Records, decoded.Err
	}
	left := decoded.Records
	_, err := Fetched{Offset: from, Batches: batch}.Scan(time.Now().Add(time.Hour), func(r *Record) bool {
		if len(left) > 0 && left[0].Offset == r.Offset {
			left[0].Timestamp, left = time.UnixMilli(r.Timestamp), left[1:]
		}
		return true
	})
	return decoded.Records, err
}

func isZero(r io.Reader) bool {
	for in := bufio.NewReader(r); ; {
		c, err := in.ReadByte()
		if err != nil || c != 0 {
			return err == io.EOF
		}
	}
}
