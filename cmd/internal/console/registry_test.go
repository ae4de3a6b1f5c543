package console

import (
	"encoding/binary"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/net/registry"
	"barnabas/net/registry/serde"
)

func TestSchemaRegistry(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "")
	if v := await[subjectsView](f, "subjects", nil); v.HasRegistry {
		t.Errorf("without a registry: got %+v", v)
	}
	r, err := registry.Start(registry.Options{Brokers: []string{f.address}})
	f.must(err)
	defer r.Close()
	server := httptest.NewServer(r)
	defer server.Close()
	schemas, err := serde.New(serde.Config{URL: server.URL})
	f.must(err)
	defer schemas.Close()
	f.console.options.Registry = schemas

	f.createTopic("typed", 1)
	const avro = `{"type": "record", "name": "User", "fields": [{"name": "name", "type": "string"}%s]}`
	producer := f.client()
	produce := func(id int, data string) {
		value := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(id)), data...)
		f.must(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "typed", Value: value}).FirstErr())
	}
	for _, c := range []struct {
		subject string
		schema  sr.Schema
		data    string
	}{
		{"a/b c", sr.Schema{Schema: fmt.Sprintf(avro, "")}, "\x06Ada"},
		{"a/b c", sr.Schema{Schema: fmt.Sprintf(avro, `, {"name": "age", "type": "int", "default": 0}`)}, "\x06Bob\x54"},
		{"proto", sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message User { int32 age = 1; }`}, "\x00\x08\x2a"},
		{"json", sr.Schema{Type: sr.TypeJSON, Schema: `{"type": "object"}`}, `{"age":7}`},
	} {
		registered, err := schemas.Registry().CreateSchema(t.Context(), c.subject, c.schema)
		f.must(err)
		produce(registered.ID, c.data)
	}
	produce(999, "unknown schema")
	produce(1, "\x7f")

	var got []string
	for _, r := range await[recordsView](f, "records?name=typed", nil).Records {
		got = append(got, fmt.Sprint(r.Value.SchemaID, " ", r.Value.SchemaType, " ", r.Value.Text, " ", r.Value.DecodeError != ""))
	}
	if want := []string{
		`1 AVRO {"name":"Ada"} false`, `2 AVRO {"name":"Bob","age":42} false`, `3 PROTOBUF {"age":42} false`, `4 JSON {"age":7} false`,
		fmt.Sprintf("999  00 00 00 03 e7 % x true", "unknown schema"), "1  00 00 00 00 01 7f true",
	}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if found, w := f.search("name=typed&in=json&field=age&text=42"); !slices.Equal(offsetsOf(found.Records), []int64{1, 2}) ||
		!strings.Contains(fmt.Sprint(w), "could not be decoded") {
		t.Errorf("search: got offsets %v and warnings %q, want 1 and 2", offsetsOf(found.Records), w)
	}

	if v := await[subjectsView](f, "subjects", nil); !slices.Equal(v.Subjects, []string{"a/b c", "json", "proto"}) {
		t.Errorf("subjects: got %+v", v)
	}
	for query, want := range map[string]int{"": 2, "&version=1": 1} {
		v := await[subjectView](f, "subject?name=a%2Fb+c"+query, nil)
		if v.Version != want || len(v.Versions) != 2 || v.Compatibility != "BACKWARD" || strings.Contains(v.Schema, "age") != (want == 2) {
			t.Errorf("got %+v, want version %d of 2", v, want)
		}
	}
	f.expectError("subject?name=missing", "", "HTTP 404")
	checkSchemaContexts(t, f, schemas.Registry())

	server.Close()
	produce(1000, "while the registry is down")
	f.expectError("subjects", "", "cannot read the schema registry: connection refused")
	var page recordsView
	if r := f.call("records?name=typed", "", &page); len(page.Records) != 7 || !strings.Contains(fmt.Sprint(r.Warnings), "not decoded") {
		t.Errorf("while the registry is down: got %d records and warnings %q", len(page.Records), r.Warnings)
	}
}

// checkSchemaContexts expects that the default context has other schemas with the ids 1 and 2.
func checkSchemaContexts(t *testing.T, f *fixture, schemas *sr.Client) {
	_, err := schemas.RegisterSchema(t.Context(), ":.dev:city", sr.Schema{
		Schema: `{"type":"record","name":"City","fields":[{"name":"city","type":"string"}]}`,
	}, -1, -1)
	f.must(err)
	_, err = schemas.RegisterSchema(t.Context(), ":.dev:trips-value", sr.Schema{
		Schema:     `{"type":"record","name":"Trip","fields":[{"name":"to","type":"City"},{"name":"km","type":["null","int"]}]}`,
		References: []sr.SchemaReference{{Name: "City", Subject: "city", Version: 1}},
	}, -1, -1)
	f.must(err)
	f.must(schemas.SetCompatibility(t.Context(), sr.SetCompatibility{Level: sr.CompatFull}, ":.dev:")[0].Err)
	f.createTopic("trips", 1)
	f.must(f.client().ProduceSync(t.Context(), &kgo.Record{Topic: "trips", Value: []byte("\x00\x00\x00\x00\x02\x06Ulm\x00")}).FirstErr())

	const want = `{"to":{"city":"Ulm"},"km":null}`
	if got := await[recordsView](f, "records?name=trips&context=.dev", nil).Records[0].Value; got.Text != want {
		t.Errorf("record in a context: got %+v, want %s", got, want)
	}
	for query, want := range map[string]int{"to.city": 1, "name": 0} {
		if found, _ := f.search("name=trips&in=json&text=Ulm&field=" + query); len(found.Records) != want {
			t.Errorf("matches in the field %s: got %d, want %d", query, len(found.Records), want)
		}
	}
	if v := await[subjectsView](f, "subjects", nil); !slices.Contains(v.Subjects, ":.dev:trips-value") {
		t.Errorf("subjects: got %+v", v)
	}
	v := await[subjectView](f, "subject?name=:.dev:trips-value", nil)
	if v.ID != 2 || v.Compatibility != "FULL" || v.References[0].Subject != ":.dev:city" {
		t.Errorf("subject in a context: got %+v", v)
	}
}
