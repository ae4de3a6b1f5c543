package console

import (
	"net/http"
	"slices"
	"time"
)

// maxSearchedBytes is how much of a key, value or header is searched if memory allows.
const maxSearchedBytes = 16 << 20

// memoryLimits divide the console's working memory. One request at a time reads records. The limits
// do not cover the batch that it has fetched, nor the samples, which grow with the cluster.
type memoryLimits struct {
	searchedBytes int // of a key, value or header, of which a search holds several copies
	decodeBytes   int // for decoding one value, and for the cached schemas
	shownBytes    int // of one record on a page
	largeRequests int // that may hold records, schemas or a body at once
}

// newMemoryLimits takes a sixteenth of the process's budget, if it has one.
func newMemoryLimits(budget int64) memoryLimits {
	const minBytes, maxBytes, responseBytes = 8 << 20, 256 << 20, 4 << 20
	total := maxBytes
	if budget > 0 {
		total = int(max(minBytes, min(budget/16, maxBytes)))
	}
	return memoryLimits{
		searchedBytes: min(maxSearchedBytes, total/8>>20<<20),
		decodeBytes:   total / 2,
		shownBytes:    total / 2 / maxCandidates,
		largeRequests: total / responseBytes,
	}
}

// responseTimeout bounds how long a slow client can keep other large requests waiting.
const responseTimeout = 30 * time.Second

var largePaths = []string{"/api/records", "/api/record", "/api/download", "/api/search", "/api/subject", "/api/subjects"}

// admit waits until there is memory for a request and its response. It returns false if the client
// has disconnected meanwhile.
func (c *console) admit(r *http.Request) (release func(), ok bool) {
	switch path := r.URL.Path; {
	case r.Method == http.MethodPost && (r.ContentLength < 0 || r.ContentLength > maxValueBytes):
	case slices.Contains(largePaths, path):
	default:
		return func() {}, true
	}
	release = func() { <-c.largeRequests }
	select {
	case c.largeRequests <- struct{}{}:
		return release, true
	default:
	}
	select {
	case c.largeRequests <- struct{}{}:
		return release, true
	case <-r.Context().Done():
		return nil, false
	}
}
