package console

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/net/registry/serde"
)

// newSchemaFixture registers a schema with the id 1, and writes the records to the topic t.
func newSchemaFixture(t *testing.T, schema sr.Schema, records ...*kgo.Record) *fixture {
	b := startBroker(t)
	f := newFixture(t, b.Address())
	registry, err := serde.New(serde.Config{URL: b.SchemaRegistry()})
	f.must(err)
	t.Cleanup(registry.Close)
	f.console.options.Registry = registry
	_, err = registry.Registry().CreateSchema(t.Context(), "t-value", schema)
	f.must(err)
	f.createTopic("t", 1)
	producer := f.client(kgo.DefaultProduceTopic("t"), kgo.ProducerBatchMaxBytes(4<<20))
	f.must(producer.ProduceSync(t.Context(), records...).FirstErr())
	return f
}

func TestSearchIgnoresTheEncoding(t *testing.T) {
	t.Parallel()
	f := newSchemaFixture(t, sr.Schema{Schema: `{"type":"record","name":"db.Envelope","fields":[{"name":"after","type":["null",
		{"type":"record","name":"Value","fields":[{"name":"id","type":"long"},{"name":"day","type":{"type":"int","logicalType":"date"}}]}]}]}`},
		kgo.StringRecord("\x00\x00\x00\x00\x01\x02\x0e\x02"),
		kgo.StringRecord(`{"schema":{},"payload":{"after":{"id":7}}}`),
		kgo.StringRecord(`{"after":{"owner":{"id":7}}}`),
		kgo.KeyStringRecord(`"R\u0026D"`, `{"city":"Z\u00fcrich \ud83d\ude00 a\/b"}`),
		kgo.StringRecord(`["Z\\u00fcrich \ud83d \`))
	for query, want := range map[string][]int64{
		"in=json&field=after.id&text=7":          {0, 1},
		"in=json&field=after.db.Value.id&text=7": {0},
		"logical=text&text=1970-01-02":           {0},
		"text=ZÜRICH":                            {3},
		"text=😀+a/b":                             {3},
		"in=key&text=R%26D":                      {3},
		"text=u00fc":                             {3, 4},
	} {
		if got, w := f.search("name=t&" + query); !slices.Equal(offsetsOf(got.Records), want) || w != nil {
			t.Errorf("%s: got offsets %v and warnings %q, want %v", query, offsetsOf(got.Records), w, want)
		}
	}
}

func TestSchemaIDWithSeveralReadings(t *testing.T) {
	t.Parallel()
	f := newSchemaFixture(t, sr.Schema{Schema: `"int"`}, kgo.StringRecord("\x00\x00\x00\x00\x01\x00"))
	_, err := f.console.options.Registry.Registry().RegisterSchema(t.Context(), ":.dev:t-value", sr.Schema{Schema: `"boolean"`}, -1, -1)
	f.must(err)
	if got, w := f.search("name=t&text=false"); len(got.Records) != 0 || !strings.Contains(fmt.Sprint(w), `reading in [".dev"]`) {
		t.Errorf("without a context: got %d records and warnings %q", len(got.Records), w)
	}
	if got, w := f.search("name=t&text=false&context=.dev"); len(got.Records) != 1 || w != nil {
		t.Errorf("with a context: got %d records and warnings %q", len(got.Records), w)
	}
}

func TestMemoryBudget(t *testing.T) {
	t.Parallel()
	f := newSchemaFixture(t, sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message A { repeated A a = 1; }`},
		kgo.StringRecord("\x00\x00\x00\x00\x01\x00"+strings.Repeat("\x0a\x00", 20_000)),
		kgo.StringRecord(strings.Repeat("x", 2<<20)+"needle"),
		&kgo.Record{Headers: slices.Repeat([]kgo.RecordHeader{{Key: strings.Repeat("k", maxKeyBytes)}}, maxHeaders)})
	c := f.console
	c.limits = newMemoryLimits(256 << 20)
	_, w := f.search("name=t&text=needle")
	if got := fmt.Sprint(w); !strings.Contains(got, "could not be decoded") || !strings.Contains(got, "first 2 MiB") {
		t.Errorf("search: got warnings %q", w)
	}
	page := await[recordsView](f, "records?name=t", nil).Records
	if !strings.Contains(page[0].Value.DecodeError, "too large") || len(page[2].Headers) >= page[2].HeaderCount {
		t.Errorf("page: got error %q and %d headers", page[0].Value.DecodeError, len(page[2].Headers))
	}

	disconnected, cancel := context.WithCancel(t.Context())
	cancel()
	for i := range cap(c.largeRequests) + 1 {
		_, ok := c.admit(httptest.NewRequestWithContext(disconnected, http.MethodGet, "/api/records", nil))
		if want := i < cap(c.largeRequests); ok != want {
			t.Errorf("request %d is admitted: got %t, want %t", i, ok, want)
		}
	}
	await[clusterView](f, "cluster", nil)
}

func TestSearchProtobufAsDeclared(t *testing.T) {
	t.Parallel()
	f := newSchemaFixture(t, sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message A { int32 order_id = 1; bool paid = 2; }`},
		kgo.StringRecord("\x00\x00\x00\x00\x01\x00\x08\x07"), kgo.StringRecord("\x00\x00\x00\x00\x01\x00\x08\x08\x10\x01"))
	for query, want := range map[string][]int64{
		"in=json&field=order_id&text=7": {0}, "in=json&field=orderId&text=8": {1}, "in=json&field=paid&text=false": {0},
		`text="order_id":+8`: {1},
	} {
		if got, w := f.search("name=t&" + query); !slices.Equal(offsetsOf(got.Records), want) || w != nil {
			t.Errorf("%s: got offsets %v and warnings %q, want %v", query, offsetsOf(got.Records), w, want)
		}
	}
	f.console.options.Registry = nil
	if _, w := f.search("name=t&text=false"); !strings.Contains(fmt.Sprint(w), "no schema registry") {
		t.Errorf("without a registry: got warnings %q", w)
	}
}
