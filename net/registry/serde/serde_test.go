package serde

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/sr"
)

// fakeRegistry serves fixed responses by escaped path and query.
type fakeRegistry struct {
	responses map[string]any // an int is a status code
	requests  atomic.Int32
}

func (f *fakeRegistry) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.requests.Add(1)
	switch response := f.responses[r.URL.RequestURI()].(type) {
	case nil:
		http.Error(w, `{"error_code":40403,"message":"Schema not found"}`, http.StatusNotFound)
	case int:
		w.Header().Set("Location", "/schemas/ids/1")
		w.WriteHeader(response)
	default:
		_ = json.NewEncoder(w).Encode(response)
	}
}

const guid = "00010203-0405-0607-0809-0a0b0c0d0e0f"

func newFakeRegistry() *fakeRegistry {
	order := sr.Schema{
		Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; import "x/id.proto"; message First {} message Order { Id id = 1; }`,
		References: []sr.SchemaReference{{Name: "x/id.proto", Subject: "x/id.proto", Version: 1}},
	}
	loop := sr.Schema{Schema: `"int"`, References: []sr.SchemaReference{{Name: "a", Subject: "loop", Version: 1}}}
	return &fakeRegistry{responses: map[string]any{
		"/schemas/ids/1":         sr.Schema{Schema: `"string"`},
		"/schemas/guids/" + guid: sr.Schema{Schema: `"string"`},
		"/schemas/ids/2":         order,
		"/schemas/ids/3":         sr.Schema{Type: sr.TypeJSON, Schema: `{"type":"array"}`},
		"/schemas/ids/4":         loop,
		"/schemas/ids/5":         http.StatusServiceUnavailable,
		"/schemas/ids/6":         http.StatusFound,
		"/schemas/ids/7": json.RawMessage(
			`{"schema":"\"string\"","ruleSet":{"domainRules":[{"name":"pii","kind":"TRANSFORM","mode":"WRITEREAD","type":"ENCRYPT"}]}}`),
		"/schemas/ids/8":                                 json.RawMessage(`{"schema":"\"bytes\"","ruleSet":{"encodingRules":[{"type":"ENCRYPT_PAYLOAD"}]}}`),
		"/subjects/orders/versions/latest":               sr.SubjectSchema{ID: 2, Schema: order},
		"/subjects/lists/versions/4":                     sr.SubjectSchema{ID: 3, Schema: sr.Schema{Type: sr.TypeJSON, Schema: `{}`}},
		"/subjects/x%2Fid.proto/versions/1?deleted=true": sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message Id { int32 n = 1; }`},
		"/subjects/loop/versions/1?deleted=true":         loop,
	}}
}

func newClient(t *testing.T, cfg Config) *Client {
	t.Helper()
	c, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func start(t *testing.T) (*Client, *fakeRegistry) {
	registry := newFakeRegistry()
	server := httptest.NewServer(registry)
	t.Cleanup(server.Close)
	return newClient(t, Config{URL: strings.TrimPrefix(server.URL, "http://")}), registry
}

func TestRoundTrip(t *testing.T) {
	c, _ := start(t)
	for _, tc := range []struct {
		sel                 Selector
		document, data, typ string
	}{
		{Selector{ID: 1}, `"hi"`, "\x00\x00\x00\x00\x01\x04hi", "AVRO"},
		{Selector{Subject: "orders", Message: "Order"}, `{"id":{"n":7}}`, "\x00\x00\x00\x00\x02\x02\x02\x0a\x02\x08\x07", "PROTOBUF"},
		{Selector{Subject: "lists", Version: 4}, `[1]`, "\x00\x00\x00\x00\x03[1]", "JSON"},
	} {
		e, err := c.Encoder(t.Context(), tc.sel)
		if err != nil {
			t.Fatal(err)
		}
		if data, err := e.Encode([]byte(tc.document)); string(data) != tc.data {
			t.Errorf("%+v: got %q and error %v, want %q", tc.sel, data, err, tc.data)
		}
		got, err := c.Decode(t.Context(), []byte(tc.data), nil, DecodeOptions{})
		if string(got.JSON) != tc.document || got.Type != tc.typ || got.ID != int(tc.data[4]) {
			t.Errorf("%+v: got %+v and error %v", tc.sel, got, err)
		}
	}
	header := []byte("\x01\x00\x01\x02\x03\x04\x05\x06\x07\x08\x09\x0a\x0b\x0c\x0d\x0e\x0f")
	if got, err := c.Decode(t.Context(), []byte("\x04hi"), header, DecodeOptions{}); string(got.JSON) != `"hi"` || got.GUID != guid {
		t.Errorf("GUID header: got %+v and error %v", got, err)
	}
}

func TestErrors(t *testing.T) {
	c, _ := start(t)
	for _, tc := range []struct {
		data, want string
		is         error
	}{
		{"", "wire format", ErrNotEncoded},
		{"plain text", "wire format", ErrNotEncoded},
		{"\x00\x00\x00\x01", "wire format", ErrNotEncoded},
		{"\x00\xff\x00\x00\x01", "wire format", ErrNotEncoded},
		{"\x00\x00\x00\x00\x01\x08hi", "does not match schema 1", nil},
		{"\x00\x00\x00\x00\x04", "circular", nil},
		{"\x00\x00\x00\x00\x05", "HTTP 503", ErrUnavailable},
		{"\x00\x00\x00\x00\x06\x00", "HTTP 302", ErrUnavailable},
		{"\x00\x00\x00\x00\x08ciphertext", "encoding rules", nil},
		{"\x00\x00\x00\x00\x63", `schema 99: HTTP 404: "Schema not found"`, nil},
	} {
		_, err := c.Decode(t.Context(), []byte(tc.data), nil, DecodeOptions{})
		if err == nil || !strings.Contains(err.Error(), tc.want) ||
			errors.Is(err, ErrNotEncoded) != (tc.is == ErrNotEncoded) || errors.Is(err, ErrUnavailable) != (tc.is == ErrUnavailable) {
			t.Errorf("%q: got error %v, want %q", tc.data, err, tc.want)
		}
	}
	for want, sel := range map[string]Selector{
		"data contract rules":              {ID: 7},
		"such as for encryption":           {ID: 8},
		"not a valid name":                 {Subject: ".."},
		"only to Protobuf":                 {ID: 1, Message: "M"},
		`subject "no" version 2: HTTP 404`: {Subject: "no", Version: 2},
	} {
		if _, err := c.Encoder(t.Context(), sel); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got error %v, want %q", sel, err, want)
		}
	}
	for _, address := range []string{"", "file:///registry", "http://user:secret@", "localhost:port"} {
		if _, err := New(Config{URL: address}); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("URL %q: got error %v", address, err)
		}
	}
}

func TestCache(t *testing.T) {
	c, registry := start(t)
	known, unknown := []byte("\x00\x00\x00\x00\x01\x00"), []byte("\x00\x00\x00\x00\x63\x00")
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	_, _ = c.Decode(canceled, known, nil, DecodeOptions{}) // this failure must not be remembered
	for range 3 {
		_, errKnown := c.Decode(t.Context(), known, nil, DecodeOptions{})
		if _, errUnknown := c.Decode(t.Context(), unknown, nil, DecodeOptions{}); errKnown != nil || errUnknown == nil {
			t.Fatalf("got errors %v and %v", errKnown, errUnknown)
		}
	}
	if n := registry.requests.Load(); n != 2 {
		t.Errorf("requests: got %d, want 2", n)
	}
	c.cache.put(schemaKey{id: 1}, entry{err: ErrUnavailable, expires: time.Now().Add(-time.Second)}, maxCacheBytes)
	if _, err := c.Decode(t.Context(), known, nil, DecodeOptions{}); err != nil {
		t.Errorf("after a failure has expired: %v", err)
	}
	const capacity = maxCacheBytes / entryBytes
	for id := range 2 * capacity {
		c.cache.put(schemaKey{id: id}, entry{}, maxCacheBytes)
	}
	if _, ok := c.cache.get(schemaKey{id: 2*capacity - 1}); !ok || len(c.cache.entries) != capacity {
		t.Errorf("entries: got %d, want %d with the newest", len(c.cache.entries), capacity)
	}
}

func TestCredentialsAndTLS(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "Basic YTpi" && got != "Bearer token" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		fmt.Fprint(w, `{"schema":"\"null\""}`)
	}))
	defer server.Close()
	trusted := &tls.Config{RootCAs: x509.NewCertPool()}
	trusted.RootCAs.AddCert(server.Certificate())
	address := strings.TrimPrefix(server.URL, "https://")
	for _, tc := range []struct {
		cfg  Config
		want string
	}{
		{Config{URL: address, TLS: trusted, Username: "a", Password: "b"}, "<nil>"},
		{Config{URL: "https://a:b@" + address, TLS: trusted}, "<nil>"},
		{Config{URL: server.URL, TLS: trusted, Token: "token"}, "<nil>"},
		{Config{URL: server.URL, TLS: trusted}, "HTTP 401"},
		{Config{URL: "https://a:secret@" + address}, "certificate"},
	} {
		_, err := newClient(t, tc.cfg).Decode(t.Context(), []byte("\x00\x00\x00\x00\x01"), nil, DecodeOptions{})
		if got := fmt.Sprint(err); !strings.Contains(got, tc.want) || strings.Contains(got, "secret") {
			t.Errorf("%s: got error %s, want %s", tc.cfg.URL, got, tc.want)
		}
	}
}
