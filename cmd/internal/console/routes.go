package console

import (
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"slices"
	"time"

	"barnabas/cmd/internal/webpage"
)

//go:embed web
var web embed.FS

// response is the body of every API response.
type response struct {
	Data        any      `json:"data,omitempty"`
	Error       string   `json:"error,omitempty"`
	Warnings    warnings `json:"warnings,omitempty"` // what is missing from Data, and why
	RefreshMs   int64    `json:"refresh_ms"`         // when to poll again
	Now         int64    `json:"now"`                // Unix milliseconds, like all times in the API
	CanWrite    bool     `json:"can_write"`
	HasRegistry bool     `json:"has_registry,omitempty"`
	Outage      *outage  `json:"outage,omitempty"`
}

// view is the result of a GET request.
type view struct {
	data     any
	warnings warnings
	refresh  time.Duration
}

// statusError is an error with its HTTP status. Any other error is the cluster's: 502.
type statusError struct {
	status int
	error
}

func badRequestf(format string, args ...any) error {
	return statusError{http.StatusBadRequest, fmt.Errorf(format, args...)}
}

// warnings are the distinct reasons why a view is incomplete.
type warnings []string

const maxWarnings = 5

func (w *warnings) addf(format string, args ...any) { w.add(fmt.Sprintf(format, args...)) }

func (w *warnings) add(all ...string) {
	for _, text := range all {
		if len(*w) < maxWarnings && !slices.Contains(*w, text) {
			*w = append(slices.Clip(*w), text) // copies, because cached samples share their warnings
		}
	}
}

func (c *console) routes(g guard) http.Handler {
	files, _ := fs.Sub(web, "web") // fails only for an invalid name
	mux := webpage.NewMux(files)
	handle := func(pattern string, needsToken bool, serve func(*http.Request) (view, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			r.Body = http.MaxBytesReader(w, r.Body, maxBodyBytes)
			var o *outage
			v, err := view{}, g.check(r, needsToken)
			if err == nil {
				release, ok := c.admit(r)
				if !ok {
					return
				}
				defer release()
				c.recordVisit()
				v, err = serve(r)
				o = c.currentOutage()
			}
			if d, isDownload := v.data.(download); isDownload {
				v, err = view{}, d.serve(w)
				if err == nil {
					return
				}
			}
			c.respond(w, v, o, err)
		})
	}
	// withTopology adapts a view that has nothing to show while the cluster is unreachable.
	withTopology := func(serve func(*topology, url.Values) (view, error)) func(*http.Request) (view, error) {
		return func(r *http.Request) (view, error) {
			t := c.topology.get()
			if t.err != nil {
				return view{}, t.err
			}
			return serve(t, r.URL.Query())
		}
	}
	handle("GET /api/cluster", false, c.clusterView)
	handle("GET /api/events", false, c.eventsView)
	handle("GET /api/topics", false, withTopology(c.topicsView))
	handle("GET /api/topic", false, withTopology(c.topicView))
	handle("GET /api/configs", false, withTopology(c.configsView))
	handle("GET /api/records", false, withTopology(c.recordsView))
	handle("GET /api/record", false, withTopology(c.wholeRecordView))
	handle("GET /api/download", false, withTopology(c.downloadView))
	handle("GET /api/outcomes", false, withTopology(c.outcomesView))
	handle("GET /api/clients", false, withTopology(c.clientsView))
	handle("GET /api/groups", false, withTopology(c.groupsView))
	handle("GET /api/group", false, withTopology(c.groupView))
	handle("GET /api/transactions", false, withTopology(c.transactionsView))
	handle("GET /api/consumers", false, withTopology(c.consumersView))
	handle("GET /api/broker", false, withTopology(c.brokerConfigsView))
	handle("GET /api/acls", false, withTopology(c.aclsView))
	handle("GET /api/search", false, c.searchView)
	handle("GET /api/subjects", false, c.withRegistry(listSubjects))
	handle("GET /api/subject", false, c.withRegistry(describeSubject))
	handle("POST /api/offsets", false, c.resetOffsets)
	handle("POST /api/configs", false, c.alterConfig)
	handle("POST /api/elections", false, c.electPreferred)
	handle("POST /api/topics", false, c.createTopic)
	handle("POST /api/records", false, c.produce)
	handle("POST /api/faults", c.options.Faults != nil, c.injectFault)
	return webpage.WithSecurityHeaders(mux)
}

func (c *console) respond(w http.ResponseWriter, v view, o *outage, err error) {
	body := response{
		Data: v.data, Warnings: v.warnings, RefreshMs: max(v.refresh, c.interval).Milliseconds(),
		Now: time.Now().UnixMilli(), Outage: o,
	}
	if !errors.Is(err, errNoToken) {
		body.CanWrite, body.HasRegistry = c.options.AllowsWrites, c.options.Registry != nil
	}
	w.Header().Set("Content-Type", "application/json")
	if err != nil {
		failure := statusError{status: http.StatusBadGateway}
		errors.As(err, &failure)
		body.Error = err.Error()
		w.WriteHeader(failure.status)
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(responseTimeout)) // a test's recorder has none
	_ = json.NewEncoder(w).Encode(body)                                                 // fails only if the browser has disconnected
}
