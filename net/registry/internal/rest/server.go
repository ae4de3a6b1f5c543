// Package rest serves Confluent's schema registry API from a schemalog.Log.
//
// Requests are parsed leniently, as clients send parameters and fields of many versions. A field that
// asks for an unsupported feature is rejected, because ignoring it would change what the client gets.
//
// Every response follows a barrier, except that a known id or GUID is served from memory: an id never
// names another schema, and deserializers keep working during an outage.
package rest

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"barnabas/net/registry/internal/access"
	"barnabas/net/registry/internal/schemalog"
	"barnabas/net/registry/internal/state"
)

const contentType = "application/vnd.schemaregistry.v1+json"

// endpoint returns a response body, which is encoded as JSON unless it is a schemaText.
type endpoint func(*request) (any, error)

// schemaText is a response body that is sent as it is.
type schemaText string

// routes has the endpoints by path and method.
var routes = map[string]map[string]endpoint{
	"/{$}":      {"GET": constant(struct{}{})},
	"/contexts": {"GET": constant([]string{"."})},

	"/schemas":                   {"GET": listSchemas},
	"/schemas/types":             {"GET": constant([]string{"JSON", "PROTOBUF", "AVRO"})},
	"/schemas/ids/{id}":          {"GET": getSchema},
	"/schemas/ids/{id}/schema":   {"GET": textOf(getSchema)},
	"/schemas/ids/{id}/subjects": {"GET": listSubjectsOfID},
	"/schemas/ids/{id}/versions": {"GET": listVersionsOfID},
	"/schemas/guids/{guid}":      {"GET": getSchemaByGUID},
	"/schemas/guids/{guid}/ids":  {"GET": listIDsOfGUID},

	"/subjects":                                           {"GET": listSubjects},
	"/subjects/{subject}":                                 {"POST": lookUp, "DELETE": deleteSubject},
	"/subjects/{subject}/versions":                        {"GET": listVersions, "POST": register},
	"/subjects/{subject}/versions/{version}":              {"GET": getVersion, "DELETE": deleteVersion},
	"/subjects/{subject}/versions/{version}/schema":       {"GET": textOf(getVersion)},
	"/subjects/{subject}/versions/{version}/referencedby": {"GET": listReferrers},

	"/compatibility/subjects/{subject}/versions":           {"POST": testCompatibility},
	"/compatibility/subjects/{subject}/versions/{version}": {"POST": testCompatibility},

	"/config":           {"GET": getConfig, "PUT": putConfig, "DELETE": deleteConfig},
	"/config/{subject}": {"GET": getConfig, "PUT": putConfig, "DELETE": deleteConfig},
	"/mode":             {"GET": getMode, "PUT": putMode, "DELETE": deleteMode},
	"/mode/{subject}":   {"GET": getMode, "PUT": putMode, "DELETE": deleteMode},

	// Serializers first ask for /associations, and fail on any error but 404.
	"/": nil,
}

func constant(body any) endpoint { return func(*request) (any, error) { return body, nil } }

// New returns the API's handler. A nil guard admits everyone.
func New(log *schemalog.Log, guard *access.Guard) http.Handler {
	mux := http.NewServeMux() // it matches escaped paths, so a subject may contain slashes
	for path, methods := range routes {
		handler := func(w http.ResponseWriter, r *http.Request) {
			body, err := serve(&request{Request: r, log: log}, guard, methods)
			respond(w, body, err)
		}
		if mux.HandleFunc(path, handler); path != "/" && path != "/{$}" {
			mux.HandleFunc(path+"/{$}", handler)
		}
	}
	return mux
}

func serve(r *request, guard *access.Guard, methods map[string]endpoint) (body any, err error) {
	if isCrossOrigin(r.Request) {
		return nil, state.Errorf(http.StatusForbidden, "Requests from web pages are not allowed")
	}
	if r.caller, err = guard.Authenticate(r.Request); err != nil {
		return nil, err
	}
	handle := methods[r.Method]
	switch {
	case methods == nil:
		return nil, state.Errorf(http.StatusNotFound, "HTTP 404 Not Found")
	case handle == nil:
		return nil, state.Errorf(http.StatusMethodNotAllowed, "HTTP 405 Method Not Allowed")
	}
	if r.URL.RawQuery != "" {
		r.query = r.URL.Query()
	}
	if r.subject, err = state.Unqualify(r.PathValue("subject")); err != nil {
		return nil, err
	}
	return handle(r)
}

// isCrossOrigin reports whether a browser sends the request for another site's page.
func isCrossOrigin(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" && site != "same-origin" && site != "none" {
		return true
	}
	origin := r.Header.Get("Origin")
	if origin == "" {
		return false
	}
	from, err := url.Parse(origin)
	return err != nil || from.Host != r.Host
}

// The values of the headers of every response, which are shared to save allocations.
var (
	contentTypeHeader = []string{contentType}
	noSniffHeader     = []string{"nosniff"}
)

func respond(w http.ResponseWriter, body any, err error) {
	header := w.Header()
	header["Content-Type"], header["X-Content-Type-Options"] = contentTypeHeader, noSniffHeader
	if err != nil {
		e := asError(err)
		status := int(e.Code)
		if status >= 1000 {
			status /= 100
		}
		if status == http.StatusUnauthorized {
			header.Set("WWW-Authenticate", `Basic realm="schema registry"`)
		}
		w.WriteHeader(status)
		body = e
	}
	// A failed write means that the client has gone.
	if text, isText := body.(schemaText); isText {
		_, _ = w.Write([]byte(text))
		return
	}
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(body)
}

func asError(err error) *state.Error {
	if e, isResponse := errors.AsType[*state.Error](err); isResponse {
		return e
	}
	message := strings.ReplaceAll(err.Error(), "\n", "; ")
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return &state.Error{Code: state.Timeout, Message: "Operation timed out: " + message}
	}
	return &state.Error{Code: state.StoreFailure, Message: "Error in the backend data store: " + message}
}
