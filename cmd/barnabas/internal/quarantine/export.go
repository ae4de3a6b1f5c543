package quarantine

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/barnabas/internal/batches"
	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/record"
	"barnabas/core/storage"
)

const exportHelp = `  barnabas quarantine export NAME | barnabas produce recovered

NAME is from barnabas quarantine list. Prints one value per line, after its key with -K. For binary
data, --output json prints one object per record, with the offset, timestamp and producer, and with
the key, value and header values in base64. Records of aborted and open transactions are included.

Exit codes: 0 success, 1 failure, 2 usage error, 6 bytes that are not intact batches were skipped.
`

const exportPath = "barnabas quarantine export"

type exportedRecord struct {
	Offset        int64            `json:"offset"`
	Timestamp     int64            `json:"timestamp"`
	ProducerID    int64            `json:"producer_id"`
	Transactional bool             `json:"transactional"`
	Key           []byte           `json:"key"`
	Value         []byte           `json:"value"`
	Headers       []exportedHeader `json:"headers,omitempty"`
}

type exportedHeader struct {
	Key   string `json:"key"`
	Value []byte `json:"value"`
}

type exporter struct {
	out               *bufio.Writer
	output, separator string
}

func prepareExport(p *cli.Program, flags *pflag.FlagSet) func() int {
	var e exporter
	dir := dataFlag(flags)
	flags.StringVar(&e.output, "output", "table", "output `format`: table or json")
	flags.StringVarP(&e.separator, "key-separator", "K", "", "print the key and this `TEXT` before each value; \\t is a tab")
	return func() int {
		if err := cli.OneOf("output", e.output, "table", "json"); err != nil {
			return p.FailUsage(exportPath, err)
		}
		e.out, e.separator = bufio.NewWriter(p.Stdout), strings.ReplaceAll(e.separator, `\t`, "\t")
		return withItems(p, exportPath, *dir, flags.Args(), func(items []item) int { return e.export(p, items) })
	}
}

func (e *exporter) export(p *cli.Program, items []item) int {
	code := cli.ExitOK
	for _, q := range items {
		for _, path := range q.files {
			skipped, err := e.exportFile(path, q.Base)
			if err = cmp.Or(err, e.out.Flush()); err != nil {
				return p.Fail(exportPath, err)
			}
			if skipped > 0 {
				p.Logf("%s: %s: skipped %d bytes that are not intact batches", exportPath, path, skipped)
				code = cli.ExitViolation
			}
		}
	}
	return code
}

// exportFile prints the file's records from an offset on, and returns the number of invalid bytes.
func (e *exporter) exportFile(path string, from record.Offset) (skipped int64, err error) {
	file, err := os.Open(path)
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
	skipped, decompressor := info.Size(), new(batches.Decompressor)
	err = storage.EachIntactBatch(info.Size(), read, func(_ *record.Header, batch []byte) error {
		decoded, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: int64(from)},
			&kmsg.FetchResponseTopicPartition{RecordBatches: batch}, decompressor, nil)
		if decoded.Err == nil {
			skipped -= int64(len(batch))
		}
		for _, r := range decoded.Records {
			if err := e.print(r); err != nil {
				return err
			}
		}
		return nil
	})
	return skipped, err
}

func (e *exporter) print(r *kgo.Record) (err error) {
	switch {
	case e.output == "json":
		row := exportedRecord{r.Offset, r.Timestamp.UnixMilli(), r.ProducerID, r.Attrs.IsTransactional(), r.Key, r.Value, nil}
		for _, h := range r.Headers {
			row.Headers = append(row.Headers, exportedHeader(h))
		}
		err = json.NewEncoder(e.out).Encode(row)
	case e.separator != "" && r.Key != nil:
		_, err = fmt.Fprintf(e.out, "%s%s%s\n", r.Key, e.separator, r.Value)
	default:
		_, err = fmt.Fprintf(e.out, "%s\n", r.Value)
	}
	return err
}
