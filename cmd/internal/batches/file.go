package batches

import (
	"bufio"
	"io"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/record"
	"barnabas/core/storage"
)

// File is a segment or a quarantine file.
type File struct {
	Path, Topic string
	Partition   int32
	From        record.Offset // earlier records are not read
	MayBePadded bool          // zeros at the end do not count as skipped, as in a running broker's segment
}

// Read visits the records of the intact batches, including those of aborted and open transactions.
// It returns the number of bytes that are not intact batches.
func (f File) Read(visit func(*kgo.Record) error) (skipped int64, err error) {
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
	skipped, decompressor := info.Size(), new(Decompressor)
	err = storage.EachIntactBatch(info.Size(), read, func(_ *record.Header, batch []byte) error {
		decoded, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: int64(f.From)},
			&kmsg.FetchResponseTopicPartition{RecordBatches: batch}, decompressor, nil)
		if decoded.Err == nil {
			skipped -= int64(len(batch))
		}
		for _, r := range decoded.Records {
			r.Topic, r.Partition = f.Topic, f.Partition
			if err := visit(r); err != nil {
				return err
			}
		}
		return nil
	})
	if f.MayBePadded && isZero(io.NewSectionReader(file, info.Size()-skipped, skipped)) {
		skipped = 0
	}
	return skipped, err
}

func isZero(r io.Reader) bool {
	for in := bufio.NewReader(r); ; {
		c, err := in.ReadByte()
		if err != nil || c != 0 {
			return err == io.EOF
		}
	}
}
