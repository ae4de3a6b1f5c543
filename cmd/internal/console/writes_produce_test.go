package console

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/net/registry/serde"
)

func TestProduceUsesTheSchema(t *testing.T) {
	t.Parallel()
	f := newSchemaFixture(t, sr.Schema{Schema: `"int"`}, &kgo.Record{})
	for fields, want := range map[string]string{
		`"key": "k", "value": "7"`:                 "\x00\x00\x00\x00\x01\x0e",
		`"value": "seven", "value_schema": "none"`: "seven",
	} {
		var produced produceView
		if r := f.call("records", `{"topic": "t", `+fields+"}", &produced); r.Error != "" {
			t.Fatal(r.Error)
		}
		if got := f.download(fmt.Sprint("name=t&partition=0&part=value&offset=", produced.Offset)); string(got) != want {
			t.Errorf("%s: got %q, want %q", fields, got, want)
		}
	}
	f.expectError("records", `{"topic": "t", "value": "seven"}`, "does not match schema 1")
	f.expectError("records", `{"topic": "t", "key": "1", "key_schema": "topic"}`, `subject "t-key"`)

	broken, err := serde.New(serde.Config{URL: brokenRegistry(t)})
	f.must(err)
	defer broken.Close()
	f.console.options.Registry = broken
	f.expectError("records", `{"topic": "t", "value": "7"}`, "cannot tell whether subject t-value exists")
	f.console.options.Registry = nil
	f.expectError("records", `{"topic": "t", "value": "7"}`, "seem to have a schema")
	f.expectError("records", `{"topic": "t", "value": "7", "value_schema": "none"}`, "")
}

// brokenRegistry returns the URL of a server that is no registry.
func brokenRegistry(t *testing.T) string {
	server := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
	return server.URL
}

func TestProduceToACompactedTopic(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "")
	f.expectError("topics", `{"name": "state", "partitions": 3, "replicas": 1, "configs": {"cleanup.policy": "compact"}}`, "")
	await[topicDetail](f, "topic?name=state", nil)
	f.expectError("records", `{"topic": "state", "value": "v"}`, "is compacted, so a record needs a key")
	for partition := range int32(3) { // no one hash is likely to fit
		key := fmt.Sprint("key-", partition)
		f.must(f.client().ProduceSync(t.Context(), &kgo.Record{Topic: "state", Partition: partition, Key: []byte(key), Value: []byte("old")}).FirstErr())
		var produced produceView
		if r := f.call("records", `{"topic": "state", "key": "`+key+`"}`, &produced); r.Error != "" || produced.Partition != partition {
			t.Errorf("tombstone for %s: got partition %d and error %q", key, produced.Partition, r.Error)
		}
	}
}
