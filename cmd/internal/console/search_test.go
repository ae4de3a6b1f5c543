package console

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// search follows the cursor to the end.
func (f *fixture) search(query string) (all searchView, w warnings) {
	f.Helper()
	for {
		var slice searchView
		r := f.call("search?"+query+"&cursor="+all.Cursor, "", &slice)
		if r.Error != "" || len(slice.Records) > pageRecords || slice.Done < all.Done {
			f.Fatalf("%s: got error %q, %d records and progress %d after %d", query, r.Error, len(slice.Records), slice.Done, all.Done)
		}
		w.add(r.Warnings...)
		slice.Records, slice.Scanned = append(all.Records, slice.Records...), all.Scanned+slice.Scanned
		slice.HasField = slice.HasField || all.HasField
		if all = slice; all.Cursor == "" {
			return all, w
		}
	}
}

func offsetsOf(records []recordView) (all []int64) {
	for _, r := range records {
		all = append(all, r.Offset)
	}
	return all
}

func TestSearchScopes(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "")
	f.createTopic("scopes", 1)
	var records []*kgo.Record
	for _, r := range [][2]string{
		{"order-1", `{"id": 12345678901234567890, "customer": {"name": "Zo\u00eb"}, "items": [{"sku": "a"}, {"sku": "b"}]}`},
		{"order-10", `{"name": "Zoë", "a.b": null, "note": {"string": "union"}}`},
		{"ÄRGER", "\xff\x00 order-1 in binary"},
		{"framed", "\x00\x00\x00\x00\x07" + `{"id": 7}`},
		{"large", strings.Repeat("x", 2<<20) + "<b>needle</b>"},
		{"deep", strings.Repeat("[", 100_000)},
		{"huge", strings.Repeat("y", maxSearchedBytes) + "needle"},
	} {
		records = append(records, &kgo.Record{Topic: "scopes", Key: []byte(r[0]), Value: []byte(r[1])})
	}
	records[0].Headers = append(make([]kgo.RecordHeader, 2*maxHeaders), kgo.RecordHeader{Key: "trace", Value: []byte("Abc")})
	records[1].Headers = []kgo.RecordHeader{{Key: "other", Value: []byte("abc")}, {Key: "trace"}}
	producer := f.client(kgo.ProducerBatchMaxBytes(32<<20), kgo.ProducerBatchCompression(kgo.ZstdCompression()))
	f.must(producer.ProduceSync(t.Context(), records[:6]...).FirstErr())
	for query, want := range map[string][]int64{
		"text=ORDER-1":                           {0, 1, 2},
		"text=order-1&from=1":                    {1, 2},
		"in=key&text=order-1":                    {0, 1},
		"in=key&text=order-1&exact=true":         {0},
		"in=key&text=ärger":                      {2},
		`in=value&text=\xFF\x00`:                 {2},
		`in=key&text=order\x2d1&exact=true`:      {0},
		`in=key&text=\x4frder`:                   nil, // bytes have no case
		"in=value&text=order-1":                  {2},
		"in=header&text=abc":                     {0, 1},
		"in=header&field=trace":                  {0, 1},
		"in=header&field=trace&text=abc":         {0},
		"in=json&text=zoë":                       {0, 1},
		"in=json&field=customer.name&text=zoë":   {0},
		"in=json&field=customer":                 {0},
		"in=json&field=items.sku&text=b":         {0},
		"in=json&field=items.0.sku&text=b":       nil,
		"in=json&field=$.items[1].sku&text=b":    {0},
		"in=json&field=items[0].sku&text=b":      nil,
		`text="name":+"zoë"`:                     {0, 1},
		"in=json&field=a.b&text=null":            {1},
		"in=json&field=note&text=union":          {1},
		"in=json&field=id&text=7&exact=true":     {3},
		"in=json&field=id&text=2345678901234567": {0},
	} {
		if got, w := f.search("name=scopes&" + query); !slices.Equal(offsetsOf(got.Records), want) || w != nil {
			t.Errorf("%s: got offsets %v and warnings %q, want %v", query, offsetsOf(got.Records), w, want)
		}
	}
	for query, want := range map[string]bool{
		"in=json&field=customer.name": true, "in=json&field=Customer": false, "in=header&field=trace": true, "in=header&field=x": false,
	} {
		if got, _ := f.search("name=scopes&text=absent&" + query); got.HasField != want {
			t.Errorf("%s: a record has the field: got %t, want %t", query, got.HasField, want)
		}
	}
	f.must(producer.ProduceSync(t.Context(), records[6]).FirstErr())
	got, w := f.search("name=scopes&text=needle")
	if len(got.Records) != 1 || !strings.HasSuffix(got.Records[0].Excerpt, "x<b>needle</b>") || got.Records[0].Value.Shown != maxValueBytes ||
		!strings.Contains(fmt.Sprint(w), "only the first 16 MiB") {
		t.Errorf("large values: got offsets %v and warnings %q", offsetsOf(got.Records), w)
	}
	for query, want := range map[string]string{
		"": "specify what", "in=x&text=a": "cannot search in", "in=key&field=a": "takes a field", "text=a&cursor=1": "invalid cursor",
		"in=json&field=$..a": "not understood",
	} {
		if r := f.call("search?name=scopes&"+query, "", nil); !strings.Contains(r.Error, want) {
			t.Errorf("%s: got error %q, want %q", query, r.Error, want)
		}
	}
}

func TestSearchVisitsEachRecordOnce(t *testing.T) {
	t.Parallel()
	const partitions, total = maxBrowsedPartitions + 20, 600
	f := newFixture(t, "")
	f.createTopic("wide", partitions)
	var records []*kgo.Record
	for i := range total { // the first partition has more matches than one response
		records = append(records, &kgo.Record{Topic: "wide", Partition: int32(i % 2 * (i / 2 % partitions)), Value: fmt.Append(nil, "n", i)})
	}
	f.must(f.client().ProduceSync(t.Context(), records...).FirstErr())
	got, w := f.search("name=wide&text=n")
	distinct := make(map[string]bool)
	for _, r := range got.Records {
		distinct[r.Value.Text] = true
	}
	if len(distinct) != total || got.Scanned != total || got.Done != total || got.Total != total || w != nil {
		t.Errorf("got %d distinct records, %d scanned, progress %d of %d and warnings %q", len(distinct), got.Scanned, got.Done, got.Total, w)
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	response := httptest.NewRecorder()
	f.handler.ServeHTTP(response, httptest.NewRequestWithContext(canceled, http.MethodGet, "/api/search?name=wide&text=missing", nil))
	if !strings.Contains(response.Body.String(), `"scanned":1,`) {
		t.Errorf("a canceled request: got %s, want it to stop after one record", response.Body)
	}
}

func TestCorruption(t *testing.T) {
	t.Parallel()
	b := startBroker(t)
	f := newFixture(t, b.Address())
	f.createTopic("rotten", 2)
	producer := f.client(kgo.ProducerBatchCompression(kgo.NoCompression()))
	for i, value := range []string{"first", "second", strings.Repeat("third", 2000), "other"} {
		f.must(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "rotten", Partition: int32(i / 3), Value: []byte(value)}).FirstErr())
	}
	b.Stop()
	file := filepath.Join(b.DataDir(), "rotten-0", "00000000000000000000.log")
	data, err := os.ReadFile(file)
	f.must(err)
	f.must(os.WriteFile(file, bytes.Replace(data, []byte("second"), []byte("Second"), 1), 0o600))
	b.Restart()
	v := await(f, "cluster", func(v clusterView) bool { return v.Storage.Corrupt != nil })
	if want := []corruptRange{{1, "rotten", 0, 1, 2}}; !slices.Equal(v.Storage.Corrupt, want) {
		t.Errorf("corrupt ranges: got %+v, want %+v", v.Storage.Corrupt, want)
	}
	if got, w := f.search("name=rotten&text=r"); len(got.Records) != 2 || !strings.Contains(fmt.Sprint(w), "rotten-0 was not searched from offset 1") {
		t.Errorf("search: got offsets %v and warnings %q, want the records around the gap", offsetsOf(got.Records), w)
	}
	b.Kill()
	if r := f.call("cluster", "", &v); len(v.Storage.Corrupt) != 1 || r.Outage == nil || r.Outage.Since == 0 || v.Topics[0].Offline != 2 {
		t.Errorf("while the broker is down: got %+v, outage %+v and topics %+v", v.Storage, r.Outage, v.Topics)
	}
	var storage []string
	for _, e := range v.Events {
		if e.Kind == kindStorage {
			storage = append(storage, e.Text)
		}
	}
	if want := []string{"Broker 1 has corrupt records in 1 partition: rotten-0"}; !slices.Equal(storage, want) {
		t.Errorf("events: got %q, want %q", storage, want)
	}
}
