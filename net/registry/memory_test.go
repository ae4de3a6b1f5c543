package registry_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"barnabas/net/registry"
)

func TestUploadsShareTheBudget(t *testing.T) {
	n := startCluster(t).start(registry.Options{MemoryBudget: 128 << 20})
	body, upload := io.Pipe()
	var stalled sync.WaitGroup
	stalled.Go(func() {
		n.with(func(r *http.Request) { r.Body, r.ContentLength = body, 4<<20 }).run("POST /subjects/s/versions => 400")
	})
	padding := strings.Repeat(" ", 100_000)
	_, err := io.WriteString(upload, padding)
	must(t, err)

	n.with(withShortDeadline(t)).run("POST /subjects/s/versions %s => 503", schema(`"int"`+padding))
	n.run("POST /subjects/s/versions %s => 200", schema(`"int"`))
	must(t, upload.Close())
	stalled.Wait()
	n.with(func(r *http.Request) { r.ContentLength = -1 }).run("POST /subjects/s/versions %s => 200", schema(`"int"`+padding))
	n.run(`POST /subjects/s {"ruleSet":{"domainRules":[%s{}]}} => 42209 JSON values`, strings.Repeat("{},", 20_000))
}

// measuringRecorder notes the size of the largest write.
type measuringRecorder struct {
	*httptest.ResponseRecorder
	largest int
}

func (w *measuringRecorder) Write(p []byte) (int, error) {
	w.largest = max(w.largest, len(p))
	return w.ResponseRecorder.Write(p)
}

func TestResponsesAreSentInParts(t *testing.T) {
	n := startCluster(t).start(registry.Options{})
	text := `{"type":"int","x":"` + strings.Repeat(`é\"€<😀\\ab`, 10_000) + `"}`
	n.run("POST /subjects/a/versions %s => 200\nPOST /subjects/b/versions %[1]s => 200", schema(text))
	w := &measuringRecorder{ResponseRecorder: httptest.NewRecorder()}
	n.ServeHTTP(w, httptest.NewRequest("GET", "/schemas", nil))
	var got []struct{ Schema string }
	must(t, json.Unmarshal(w.Body.Bytes(), &got))
	if len(got) != 2 || got[0].Schema != text || got[1].Schema != text || w.largest > 32<<10 {
		t.Errorf("got %.200s, in parts of up to %d bytes", w.Body, w.largest)
	}
}
