package records

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/net/brokertest"
)

// registryFixture runs commands against a broker and its schema registry.
type registryFixture struct {
	*testing.T
	broker *brokertest.Broker
	url    string
}

func newRegistryFixture(t *testing.T) registryFixture {
	b := brokertest.Start(t, "num.partitions=1", "group.initial.rebalance.delay.ms=0")
	return registryFixture{t, b, b.SchemaRegistry()}
}

func (f registryFixture) register(subject string, schema sr.Schema) int {
	f.Helper()
	client, err := sr.NewClient(sr.URLs(f.url))
	if err != nil {
		f.Fatal(err)
	}
	id, err := client.RegisterSchema(f.Context(), subject, schema, -1, -1)
	if err != nil {
		f.Fatal(err)
	}
	return id
}

// run checks a command's exit code, its whole stdout, and parts of its stderr. REGISTRY in the
// command stands for the flag that selects the registry.
func (f registryFixture) run(command, stdin string, code int, stdout string, stderr ...string) {
	f.Helper()
	h := clitest.New(ProduceCommand(), ConsumeCommand())
	h.Stdin, h.Dial = strings.NewReader(stdin), cli.DialTCP
	words := strings.Fields(strings.Replace(command, "REGISTRY", "--schema-registry "+f.url, 1))
	got := h.Run(append(words, "-b", f.broker.Address()))
	if got != code || h.Out.String() != stdout || len(stderr) == 0 && h.Err.String() != "" {
		f.Errorf("%s: got exit code %d and %q, want %d and %q; stderr: %s", command, got, h.Out.String(), code, stdout, h.Err.String())
	}
	for _, want := range stderr {
		if !strings.Contains(h.Err.String(), want) {
			f.Errorf("%s: stderr lacks %q: %s", command, want, h.Err.String())
		}
	}
}

func TestRealSchemaFormats(t *testing.T) {
	f := newRegistryFixture(t)
	const user = `{"type":"record","name":"User","fields":[{"name":"name","type":"string"}%s]}`
	first := f.register("users-value", sr.Schema{Schema: fmt.Sprintf(user, "")})
	f.register("users-value", sr.Schema{Schema: fmt.Sprintf(user, `,{"name":"age","type":["null","int"],"default":null}`)})
	f.register("users-key", sr.Schema{Schema: `"long"`})

	f.run("produce users REGISTRY -K = -Z NULL --key-schema topic",
		"1={\"name\":\"ann\",\"age\":30}\n2={\"name\":5}\nx={\"name\":\"bo\"}\n1=NULL\n4={\"\\u001b\":1}\n", cli.ExitFailure,
		"users[0]@0\nusers[0]@1\n", "line 2: the value does not match schema 2: field name", "line 3: the key does not match schema 3",
		`line 5: the value does not match schema 2: record "User" has no field "\x1b"`, "3 of 5 records")
	for _, schema := range []string{"users-value:1", fmt.Sprint(first)} {
		f.run("produce users REGISTRY -q -K = --value-schema "+schema, `plain={"name":"cy"}`, cli.ExitOK, "")
	}
	f.run("consume users REGISTRY -e -K = -Z NULL", "", cli.ExitOK,
		`1={"name":"ann","age":{"int":30}}`+"\n1=NULL\n"+strings.Repeat(`plain={"name":"cy"}`+"\n", 2))
	f.run("consume users -n 1", "", cli.ExitOK, "\x00\x00\x00\x00\x02\x06ann\x02\x3c\n")
	f.run("consume users REGISTRY -n 1 -K = --decode key", "", cli.ExitOK, "1=\x00\x00\x00\x00\x02\x06ann\x02\x3c\n")

	f.register("id.proto", sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message Id { int32 n = 1; }`})
	f.register("orders-value", sr.Schema{
		Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; import "id.proto"; message Order { Id id = 1; } message Refund { string why = 1; }`,
		References: []sr.SchemaReference{{Name: "id.proto", Subject: "id.proto", Version: 1}},
	})
	f.register("a:b", sr.Schema{Type: sr.TypeJSON, Schema: `{"required":["n"]}`})
	f.run("produce orders REGISTRY -q", `{"id": {"n": 1}}`, cli.ExitOK, "")
	f.run("produce orders REGISTRY -q --value-message Refund", `{"why":"late"}`, cli.ExitOK, "")
	f.run("produce orders REGISTRY -q --value-schema a:b --input json",
		`{"value":"{\"n\": 2}","headers":[{"key":"__value_schema_id","value":"stale"}]}`+"\n"+`{"value":"{}"}`,
		cli.ExitFailure, "", "line 2: the value does not match schema 6: missing property 'n'")
	f.run("consume orders REGISTRY -e", "", cli.ExitOK, `{"id":{"n":1}}`+"\n"+`{"why":"late"}`+"\n"+`{"n":2}`+"\n")

	f.run("produce unknown REGISTRY", "{}", cli.ExitFailure, "", `value schema: subject "unknown-value": HTTP 404`)
	f.run("produce orders REGISTRY --value-message Nope", "{}", cli.ExitFailure, "", "only Order, Refund")
	for command, want := range map[string]string{
		"produce t --key-schema topic":                "--key-schema needs --schema-registry",
		"produce t --schema-registry=":                "is empty",
		"produce t --schema-registry ftp://localhost": "invalid schema registry URL",
		"produce t REGISTRY --value-schema none":      "no effect",
		"produce t REGISTRY --value-schema s:0":       "start at 1",
		"produce t REGISTRY --key-schema 99999999999": "start at 1",
		"produce t REGISTRY --key-message M":          "--key-message needs a --key-schema",
		"consume t --decode key":                      "--decode needs --schema-registry",
		"consume t REGISTRY --decode headers":         "key, value",
	} {
		f.run(command, "", cli.ExitUsage, "", want)
	}
}

func TestRealUndecodableRecords(t *testing.T) {
	f := newRegistryFixture(t)
	f.register("t-value", sr.Schema{Schema: `"string"`})
	const lines = "plain\n\x00\x00\x00\x00\x09x\n\x00\x00\x00\x00\x01\x08a\n"
	f.run("produce t -q --raw", lines, cli.ExitOK, "")
	f.run("produce t -q REGISTRY", `"ok"`, cli.ExitOK, "")
	f.run("consume t REGISTRY -e", "", cli.ExitFailure, lines+`"ok"`+"\n",
		"t[0]@0: cannot decode the value: not in the schema registry's wire format",
		"t[0]@1: cannot decode the value: schema 9: HTTP 404",
		"t[0]@2: cannot decode the value: the data does not match schema 1", "3 of 4 records could not be decoded")
}

// TestRealRegistryCredentials also checks that a record is not committed while the registry cannot
// be asked about it.
func TestRealRegistryCredentials(t *testing.T) {
	f := newRegistryFixture(t)
	f.register("t-value", sr.Schema{Schema: `"string"`})
	f.run("produce t -q REGISTRY -Z NULL", "NULL\n\"a\"\n\"b\"", cli.ExitOK, "")

	target, _ := url.Parse(f.url)
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Header.Del("Authorization")
	}}
	secured := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user+":"+password != "ann:a:b" && r.Header.Get("Authorization") != "Bearer token" {
			http.Error(w, "denied", http.StatusUnauthorized)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	defer secured.Close()
	f.url = secured.URL
	write := func(content string) string {
		path := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.ToSlash(path)
	}
	ca := write(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secured.Certificate().Raw})))
	consume := func(flags, properties string) string {
		return "consume t REGISTRY -Z NULL " + flags + " --command-config " +
			write("schema.registry.ssl.truststore.type=PEM\nschema.registry.ssl.truststore.location="+ca+"\n"+properties)
	}
	f.run(consume("-e -g g", ""), "", cli.ExitFailure, "NULL\n", "t[0]@1: cannot decode the value", "HTTP 401")
	f.run(consume("-n 1 -g g", "basic.auth.user.info=ann:a:b"), "", cli.ExitOK, "\"a\"\n", "")
	f.run(consume("-e", "schema.registry.bearer.auth.token=token"), "", cli.ExitOK, "NULL\n\"a\"\n\"b\"\n")
	f.run(consume("-e", "basic.auth.user.info=secret"), "", cli.ExitUsage, "", "is not USER:PASSWORD")
	f.run(consume("-e", "basic.auth.credentials.source=SASL_INHERIT"), "", cli.ExitUsage, "", "needs a SASL user")
	f.run("consume t REGISTRY -e", "", cli.ExitFailure, "<tombstone>\n", "certificate")
}

func TestRealOrdinaryInput(t *testing.T) {
	f := newRegistryFixture(t)
	f.register("t-value", sr.Schema{Schema: `{"type":"record","name":"R","fields":[
		{"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}}]}`})
	f.run("produce t -q REGISTRY", "\ufeff{\"price\":12.34}\r\n \r\n\r\n", cli.ExitOK, "")
	f.run("produce t -q REGISTRY", `{"price":"1.5"}`, cli.ExitFailure, "", "ambiguous")
	f.run("produce t -q REGISTRY --input json --logical-types text", `{"key":7,"value":{"price":"1.5"}}`, cli.ExitOK, "")
	f.run("consume t REGISTRY -e -K = --logical-types text", "", cli.ExitOK, "={\"price\":12.34}\n7={\"price\":1.50}\n")
	f.run("consume t REGISTRY -n 1", "", cli.ExitOK, `{"price":"\u0004\u00d2"}`+"\n")
	f.run("produce t -q REGISTRY", `{"price":"\u00bd"}`, cli.ExitOK, "", "looks like text, but was read as the bytes of the decimal -0.67")
	f.register("p-value", sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message M { bytes v = 1; }`})
	f.run("produce p -q REGISTRY", `{"v":"teapog=="}`+"\n"+`{"v":"-_8"}`, cli.ExitOK, "")
	f.run("produce p -q REGISTRY", `{"v":"teapot"}`, cli.ExitFailure, "", "base64")
	f.run("produce p -q --input json", `{"value_base64":"teapot=="}`, cli.ExitFailure, "", "base64")

	// These numbers start with the id 0, an unknown id, and the id 1 with invalid and with valid data.
	const longs = "\x00\x00\x00\x00\x00\x00\x00*=NULL\n\x00\x00\x01\x90abcd=NULL\n" +
		"\x00\x00\x00\x00\x01abc=NULL\n\x00\x00\x00\x00\x01\x04ab=NULL\n"
	f.run("produce longs -q -K = -Z NULL", longs, cli.ExitOK, "")
	f.run("consume longs REGISTRY -e -K = -Z NULL", "", cli.ExitOK, longs)
	f.register("longs-key", sr.Schema{Schema: `"long"`})
	f.run("consume longs REGISTRY -e -K = -Z NULL", "", cli.ExitFailure, longs, "longs[0]@2: cannot decode the key")
}

// A schema that declares the entry type of a map numbers its nested messages differently. It gets an
// id of its own, but until then a lookup finds the form that release 0.5 stored for it.
func TestRealDeclaredMapEntries(t *testing.T) {
	f := newRegistryFixture(t)
	schema := func(labels string) sr.Schema {
		return sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message M { ` + labels + ` message N {} }`}
	}
	declared := schema(`repeated AEntry a = 1; message AEntry { option map_entry = true; bool key = 1; bool value = 2; }`)
	client, err := sr.NewClient(sr.URLs(f.url))
	if err != nil {
		t.Fatal(err)
	}
	for _, registered := range []sr.Schema{schema(`map<bool, bool> a = 1;`), declared} {
		want := f.register("t-value", registered)
		if got, err := client.LookupSchema(t.Context(), "t-value", declared); got.ID != want {
			t.Errorf("lookup: got id %d and error %v, want %d", got.ID, err, want)
		}
		f.run("produce t -q REGISTRY --value-message M.N", "{}", cli.ExitOK, "")
	}
	f.run("consume t -e", "", cli.ExitOK, "\x00\x00\x00\x00\x01\x04\x00\x00\n\x00\x00\x00\x00\x02\x04\x00\x02\n")
}
