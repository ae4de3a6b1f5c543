package console

import (
	"bytes"
	"encoding/binary"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/batches"
	"barnabas/core/compress"
	"barnabas/core/record"
)

func scanViews(p []byte, offset int64) (views []recordView, next int64, err error) {
	var b recordBuffer
	next, err = batches.Fetched{Offset: offset, Batches: p}.Scan(time.Now().Add(time.Hour), func(r *batches.Record) bool {
		b.read(r, maxFieldBytes, nil)
		views = append(views, b.view(0, r, false, newMemoryLimits(0).shownBytes))
		return true
	})
	return views, next, err
}

func TestScanMemoryDoesNotDependOnTheRecords(t *testing.T) {
	for _, headers := range []int{1 << 20, 10 << 20} {
		const valueBytes = 8 << 20
		body := binary.AppendVarint([]byte{0, 0, 0, 1}, valueBytes) // a null key
		body = binary.AppendVarint(append(body, bytes.Repeat([]byte("a"), valueBytes)...), int64(headers))
		body = append(body, make([]byte, 2*headers)...)
		records := slices.Concat(binary.AppendVarint(nil, int64(len(body))), body, []byte{14, 0, 0, 2, 1, 2, 'b', 0})
		packed, err := new(compress.Encoder).Append(nil, compress.Gzip, 1, bytes.NewReader(records), int64(len(records)), 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		h := record.Header{Attributes: record.Attributes(compress.Gzip), LastOffsetDelta: 1, Count: 2}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		views, next, err := scanViews(h.Append(nil, packed), 0)
		runtime.ReadMemStats(&after)
		if err != nil || next != 2 || len(views) != 2 {
			t.Fatalf("got %d records, next offset %d, error %v", len(views), next, err)
		}
		if v := views[0]; v.HeaderCount != headers || len(v.Headers) != maxHeaders || v.Value.Bytes != valueBytes || views[1].Value.Text != "b" {
			t.Errorf("got %d of %d headers, %d value bytes, and then %+v", len(v.Headers), v.HeaderCount, v.Value.Bytes, views[1].Value)
		}
		if allocated := after.TotalAlloc - before.TotalAlloc; allocated > valueBytes {
			t.Errorf("%d headers: allocated %d bytes, want at most %d", headers, allocated, valueBytes)
		}
	}
}

func TestLargeJSONKeepsItsFormat(t *testing.T) {
	long := strings.Repeat("1,", maxFieldBytes)
	for value, want := range map[string]string{"[" + long + "1]": "json", "[INFO] " + long: "text", "[1] " + long: "text"} {
		body := binary.AppendVarint([]byte{0, 0, 0, 1}, int64(len(value))) // a null key
		body = append(append(body, value...), 0)
		h := record.Header{Count: 1}
		views, _, err := scanViews(h.Append(nil, append(binary.AppendVarint(nil, int64(len(body))), body...)), 0)
		if err != nil {
			t.Fatal(err)
		}
		if v := views[0].Value; v.Format != want || v.Bytes != len(value) || v.Shown != maxValueBytes {
			t.Errorf("%.10s: got %s with %d of %d bytes, want %s", value, v.Format, v.Shown, v.Bytes, want)
		}
	}
}

func TestScanRejectsMalformedRecords(t *testing.T) {
	for _, records := range [][]byte{
		{14, 0, 0, 0, 1, 100, 'b', 0}, // the value is longer than the record
		{100, 0, 0, 0, 1, 20, 'b', 0}, // the record is longer than the batch
		{1, 0, 0, 0, 1, 2, 'b', 0},    // a negative length
	} {
		h := record.Header{Count: 1}
		if views, _, err := scanViews(h.Append(nil, records), 0); err == nil {
			t.Errorf("%v: got %+v, want an error", records, views)
		}
	}
}

// 70 committed records are followed by 500 aborted ones, which are an hour old.
func TestViewSkipsAbortedRecords(t *testing.T) {
	t.Parallel()
	const topic = "console-aborted"
	f := newFixture(t, "")
	f.createTopic(topic, 1)
	producer := f.client(kgo.TransactionalID(topic))
	for _, count := range []int{70, 500} {
		var records []*kgo.Record
		for i := range count {
			records = append(records, &kgo.Record{Topic: topic, Value: []byte(strconv.Itoa(i)), Timestamp: time.Now().Add(-time.Hour)})
		}
		f.must(producer.BeginTransaction())
		f.must(producer.ProduceSync(t.Context(), records...).FirstErr())
		f.must(producer.EndTransaction(t.Context(), count == 70))
	}
	path := "records?committed=true&name=" + topic
	page := await(f, path, func(v recordsView) bool { return strings.HasSuffix(v.Newer, ":572") })
	if len(page.Records) != pageRecords || page.Records[0].Value.Text != "20" || page.Records[pageRecords-1].Value.Text != "69" {
		t.Fatalf("newest page: got %+v, want the values 20 to 69", page)
	}
	if page = await[recordsView](f, path+"&before="+page.Older, nil); len(page.Records) != 20 || page.HasOlder {
		t.Errorf("older page: got %+v, want the first 20 records", page)
	}
	if page = await[recordsView](f, path+"&from=-3", nil); len(page.Records) != 3 || page.Records[0].Value.Text != "67" {
		t.Errorf("from=-3: got %+v, want the values 67 to 69", page)
	}
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, 70, -1)
	f.must(f.admin().CommitAllOffsets(t.Context(), topic, offsets))
	if g := await(f, "group?name="+topic, func(g groupView) bool { return g.Records > 0 && g.Seconds >= 0 }); g.Seconds != 0 {
		t.Errorf("time lag before aborted records: got %v s, want 0", g.Seconds)
	}
}
