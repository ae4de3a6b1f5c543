package quarantine

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/text"
)

const exportHelp = `  barnabas quarantine export NAME --output records | barnabas produce recovered --input json

NAME is from barnabas quarantine list. Only committed records are printed. A record is undecided if
the item does not show how its transaction ended.

--output records prints whole records as consume --output json does. --output json also has each
record's producer, and has all keys and values in base64. produce --input json reads both.

The default output is for reading: one value per line, after its key with -K. A warning counts the
records that those lines cannot restore.

Exit codes: 0 success, 1 failure, 2 usage error, 6 bytes that are not intact batches or undecided
records were omitted.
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
	Partition     int32            `json:"partition"`
}

type exportedHeader struct {
	Key       string `json:"key"`
	KeyBase64 []byte `json:"key_base64,omitempty"` // if Key is not valid UTF-8
	Value     []byte `json:"value"`
}

type exporter struct {
	files             *batches.Export
	out               *bufio.Writer
	output, separator string
	incomplete        int // the records that their lines cannot restore
}

func prepareExport(p *cli.Program, flags *pflag.FlagSet) func() int {
	var e exporter
	dir := dataFlag(flags)
	e.files = batches.NewExport(flags)
	flags.StringVar(&e.output, "output", "table", "output `format`: table, json or records")
	flags.StringVarP(&e.separator, "key-separator", "K", "", "print the key and this `TEXT` before each value; \\t is a tab")
	return func() int {
		if err := cli.OneOf("output", e.output, "table", "json", "records"); err != nil {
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
			skipped, err := e.files.Read(batches.File{Path: path, Topic: q.Topic, Partition: q.Partition, From: q.Base}, e.print)
			if err = cmp.Or(err, e.out.Flush()); err != nil {
				return p.Fail(exportPath, err)
			}
			if skipped > 0 {
				p.Logf("%s: %s: skipped %d bytes that are not intact batches", exportPath, path, skipped)
				code = cli.ExitViolation
			}
		}
	}
	if e.incomplete > 0 {
		p.Logf("%s: warning: these lines cannot restore %s with keys, headers, line breaks or null values; "+
			"use --output records", exportPath, cli.Pluralize(e.incomplete, "record"))
	}
	return max(code, e.files.ReportOmitted(p, exportPath))
}

// fitsLine reports whether produce would read the record's key, value and headers from its line.
func (e *exporter) fitsLine(r *kgo.Record) bool {
	if r.Value == nil || len(r.Headers) > 0 || bytes.ContainsAny(r.Key, "\r\n") || bytes.ContainsAny(r.Value, "\r\n") {
		return false
	}
	if r.Key == nil {
		return e.separator == "" || !bytes.Contains(r.Value, []byte(e.separator))
	}
	return e.separator != "" && !bytes.Contains(r.Key, []byte(e.separator))
}

func (e *exporter) print(r *kgo.Record) (err error) {
	if e.output == "table" && !e.fitsLine(r) {
		e.incomplete++
	}
	switch {
	case e.output == "records":
		_, err = e.out.Write(text.AppendJSON(e.out.AvailableBuffer(), r))
	case e.output == "json":
		row := exportedRecord{r.Offset, r.Timestamp.UnixMilli(), r.ProducerID, r.Attrs.IsTransactional(), r.Key, r.Value, nil, r.Partition}
		for _, h := range r.Headers {
			header := exportedHeader{Key: h.Key, Value: h.Value}
			if !utf8.ValidString(h.Key) {
				header.KeyBase64 = []byte(h.Key)
			}
			row.Headers = append(row.Headers, header)
		}
		err = json.NewEncoder(e.out).Encode(row)
	case e.separator != "" && r.Key != nil:
		_, err = fmt.Fprintf(e.out, "%s%s%s\n", r.Key, e.separator, r.Value)
	default:
		_, err = fmt.Fprintf(e.out, "%s\n", r.Value)
	}
	return err
}
