package console

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
)

func (f *fixture) download(query string) []byte {
	f.Helper()
	w := httptest.NewRecorder()
	f.handler.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/api/download?"+query, nil))
	if w.Code != http.StatusOK {
		f.Fatalf("%s: got status %d: %s", query, w.Code, w.Body)
	}
	return w.Body.Bytes()
}

func TestWholeRecord(t *testing.T) {
	t.Parallel()
	const at = "name=t&partition=0&offset="
	large := &kgo.Record{Key: bytes.Repeat([]byte{0xff}, 5000), Value: bytes.Repeat([]byte("v"), 3<<20)}
	large.Headers = append(make([]kgo.RecordHeader, maxHeaders), kgo.RecordHeader{Key: "last", Value: bytes.Repeat([]byte("h"), 5000)})
	f := newSchemaFixture(t, sr.Schema{Schema: `"int"`}, large, kgo.StringRecord("\x00\x00\x00\x00\x01\x0e"))
	r := await[recordView](f, "record?"+at+"0", nil)
	if r.Key.Shown != 5000 || r.Value.Shown != maxWholeBytes || len(r.Headers) != maxHeaders+1 || r.Headers[maxHeaders][1].Shown != 5000 {
		t.Errorf("got %d bytes of the key, %d of the value, and %d headers", r.Key.Shown, r.Value.Shown, len(r.Headers))
	}
	for query, want := range map[string][]byte{
		"0&part=key": large.Key, "0&part=value": large.Value, "0&part=header-32": large.Headers[maxHeaders].Value,
		"1&part=value&decoded=true": []byte("7"),
	} {
		if got := f.download(at + query); !bytes.Equal(got, want) {
			t.Errorf("%s: got %d bytes that start with %.20q, want %d", query, len(got), got, len(want))
		}
	}
	for path, want := range map[string]string{
		"record?" + at + "2": "no record at offset 2", "record?name=t&offset=0": "needs a partition",
		"download?" + at + "1&part=key": "null or absent", "download?" + at + "0&part=header-33": "null or absent",
		"download?" + at + "0&part=all": "cannot download", "download?" + at + "0&part=value&decoded=true": "names no schema",
	} {
		f.expectError(path, "", want)
	}
}
