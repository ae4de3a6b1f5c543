package console

import (
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"strings"
	"time"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/cli"
)

// visitRecord calls visit for the record at a query's name, partition and offset.
func (b *browser) visitRecord(query url.Values, visit func(id partitionID, r *batches.Record, isUnstable bool)) error {
	_, ids, err := b.console.selectPartitions(b.topology, query)
	if err != nil {
		return err
	}
	offset, err := cli.ParseInt(query.Get("offset"), 0, math.MaxInt64-1)
	if err != nil || query.Get("partition") == "" {
		return badRequestf("a record needs a partition and an offset: got %q and %q", query.Get("partition"), query.Get("offset"))
	}
	if err := b.seek(ids, nil); err != nil {
		return err
	}
	p, isFound := b.windows[0], false
	reason := fmt.Sprintf("the partition starts at offset %d and ends before %d", p.start, p.end)
	if p.start <= offset && offset < p.end {
		reason = "it is a transaction marker, or was compacted away"
		_, err = b.scanRange(p.id, offset, offset+1, 1, browseFetchBytes, time.Now().Add(responseTimeout),
			func(r *batches.Record, isUnstable bool) {
				isFound = true
				visit(p.id, r, isUnstable)
			})
	}
	if err == nil && !isFound {
		return statusError{http.StatusNotFound, fmt.Errorf("%v has no record at offset %d: %s", p.id, offset, reason)}
	}
	return err
}

// wholeRecordView returns one record with wholeLimits. The query has name, partition, offset, and
// the parameters logical and context of recordsView.
func (c *console) wholeRecordView(t *topology, query url.Values) (view, error) {
	b, found := c.newBrowser(t, query), make([]recordView, 1)
	b.record.isWhole = true
	c.browsing.Lock()
	defer c.browsing.Unlock()
	err := b.visitRecord(query, func(id partitionID, r *batches.Record, isUnstable bool) {
		b.record.read(r, c.limits.searchedBytes, nil)
		b.decodeRecord(id.topic)
		found[0] = b.record.view(id.index, r, isUnstable, math.MaxInt32)
	})
	if err != nil {
		return view{}, err
	}
	b.resolveOutcomes(query.Get("name"), found)
	return view{data: found[0], warnings: b.warnings}, nil
}

// download is the data of a view whose response is bytes instead of JSON. If it fails before its
// first write, the response is an error as usual.
type download func(w io.Writer) error

// downloadView returns the stored bytes of a part of a record, whatever their size. The query has
// the parameters of wholeRecordView, and:
//
//	part=PART     key, value, or header-N for the value of a header, counted from 0
//	decoded=true  the key or value as JSON, decoded with its schema
func (c *console) downloadView(t *topology, query url.Values) (view, error) {
	part, isDecoded := query.Get("part"), query.Get("decoded") == "true"
	number, isHeader := strings.CutPrefix(part, "header-")
	header, err := cli.ParseID(number)
	isValid := part == "key" || part == "value" || isHeader && err == nil && !isDecoded
	if !isValid {
		return view{}, badRequestf("cannot download %q; want key, value, or header-N without decoding", part)
	}
	b := c.newBrowser(t, query)
	return view{data: download(func(w io.Writer) error {
		var failure error
		err := b.visitRecord(query, func(id partitionID, r *batches.Record, _ bool) {
			if isDecoded {
				failure = b.writeDecoded(w, id.topic, r, part)
			} else if !seekPart(r, part, int(header)) || r.CopyField(w) < 0 {
				failure = statusError{http.StatusNotFound, fmt.Errorf("the record's %s is null or absent", part)}
			}
		})
		if err != nil {
			return err
		}
		return failure
	})}, nil
}

// seekPart skips the fields before a part, and reports whether the record has that part.
func seekPart(r *batches.Record, part string, header int) bool {
	if part == "key" {
		return true
	}
	r.Field(0)
	if part == "value" {
		return true
	}
	r.Field(0)
	if header >= r.HeaderCount() {
		return false
	}
	for i := 0; i < 2*header+1 && r.IsValid(); i++ {
		r.Field(0)
	}
	return true
}

func (b *browser) writeDecoded(w io.Writer, topic string, r *batches.Record, part string) error {
	b.console.browsing.Lock()
	b.record.read(r, b.console.limits.searchedBytes, nil)
	b.decodeRecord(topic)
	b.console.browsing.Unlock() // a slow browser must not hold up other pages
	f := &b.record.value
	if part == "key" {
		f = &b.record.key
	}
	if f.decodeErr != nil {
		return fmt.Errorf("cannot decode the %s: %w", part, f.decodeErr)
	}
	if f.decoded.JSON == nil {
		return badRequestf("the %s names no schema, or the console has no schema registry", part)
	}
	_, err := w.Write(f.decoded.JSON)
	return err
}

// attachment is the body of a download.
type attachment struct {
	http.ResponseWriter
	hasStarted bool
}

func (a *attachment) Write(p []byte) (int, error) {
	if !a.hasStarted {
		a.hasStarted = true
		a.Header().Set("Content-Type", "application/octet-stream")
		a.Header().Set("Content-Disposition", "attachment")
		_ = http.NewResponseController(a.ResponseWriter).SetWriteDeadline(time.Now().Add(responseTimeout)) // a test's recorder has none
	}
	return a.ResponseWriter.Write(p)
}

// serve writes the download, or returns an error that the caller can still respond with.
func (d download) serve(w http.ResponseWriter) error {
	body := &attachment{ResponseWriter: w}
	err := d(body)
	if err != nil && body.hasStarted {
		panic(http.ErrAbortHandler) // keeps the browser from saving a part as the whole
	}
	return err
}
