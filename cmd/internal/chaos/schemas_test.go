package chaos

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/cmd/internal/cli"
	"barnabas/net/brokertest"
	"barnabas/net/registry/serde"
)

func TestSchemasOfAnotherContext(t *testing.T) {
	t.Parallel()
	url := brokertest.Start(t).SchemaRegistry()
	schemas, err := serde.New(serde.Config{URL: url})
	if err != nil {
		t.Fatal(err)
	}
	defer schemas.Close()
	for subject, schema := range map[string]string{"out-value": `"bytes"`, ":.dev:in-value": `"string"`} { // both get the id 1
		if _, err := schemas.Registry().RegisterSchema(t.Context(), subject, sr.Schema{Schema: schema}, -1, -1); err != nil {
			t.Fatal(err)
		}
	}
	const input, output = "\x00\x00\x00\x00\x01\x02a", "\x00\x00\x00\x00\x01a"
	run := &seedRun{experiment: new(experiment), ctx: t.Context(), schemas: schemas}
	run.inputs = []string{"in"}
	all, err := run.loadEncoders()
	if err != nil {
		t.Fatal(err)
	}
	record := &kgo.Record{Topic: "in", Value: []byte(`"a"`)}
	if err := all.encode(record); string(record.Value) != input {
		t.Errorf("encoded input: got %q and error %v, want %q", record.Value, err, input)
	}

	f := newVerifyFixture(t)
	f.produce("in", input)
	f.produce("out", output)
	f.expect("--match value --schema-registry "+url, cli.ExitOK, "holds")
}
