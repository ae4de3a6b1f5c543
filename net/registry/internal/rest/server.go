// Package rest serves Confluent's schema registry API from a schemalog.Log.
//
// Requests are parsed leniently, as clients send parameters and fields of many versions. A field that
// asks for an unsupported feature is rejected, because ignoring it would change what the client gets.
//
// Every response follows a barrier, except that a known id or GUID is served from memory: an id never
// names another schema, and deserializers keep working during an outage.
package rest

import (
	"net/http"
	"net/url"
	"strings"

	"barnabas/core/event"
	"barnabas/net/registry/internal/access"
	"barnabas/net/registry/internal/schemalog"
	"barnabas/net/registry/internal/state"
)

const contentType = "application/vnd.schemaregistry.v1+json"

// endpoint returns a response body for respond.
type endpoint func(*request) (any, error)

// routes has the endpoints by path and method.
var routes = map[string]map[string]endpoint{
	"/contexts": {"GET": listContexts},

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
	"/subjects/{subject}/metadata":                        {"GET": getVersionByMetadata},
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
}

func constant(body any) endpoint { return func(*request) (any, error) { return body, nil } }

// server is what all requests share.
type server struct {
	log                *schemalog.Log
	guard              *access.Guard
	transfers, parsing pool
	auditLog           event.Logger // may be nil
}

// contextPath may precede every route, and selects the context of the subjects that name none.
const contextPath = "/contexts/{context}"

// New returns the API's handler. A nil guard admits everyone.
func New(log *schemalog.Log, guard *access.Guard, budget state.Budget, auditLog event.Logger) http.Handler {
	s := &server{log, guard, newPool(budget.Transfers()), newPool(budget.Parsing()), auditLog}
	mux := http.NewServeMux() // it matches escaped paths, so a subject may contain slashes
	handle := func(pattern string, methods map[string]endpoint) {
		followsAlias := strings.Contains(pattern, "/subjects/{subject}")
		mux.HandleFunc(pattern, func(w http.ResponseWriter, in *http.Request) {
			r := &request{Request: in, server: s, control: http.NewResponseController(w), followsAlias: followsAlias}
			defer r.endTransfer()
			body, err := r.serve(methods)
			r.respond(w, body, err)
		})
	}
	for _, slash := range []string{"", "/{$}"} {
		for path, methods := range routes {
			handle(path+slash, methods)
			handle(contextPath+path+slash, methods)
		}
		handle(contextPath+slash, map[string]endpoint{"GET": constant(struct{}{}), "DELETE": deleteContext})
	}
	handle("/{$}", map[string]endpoint{"GET": constant(struct{}{})})
	handle("/", nil) // serializers first ask for /associations, and fail on any error but 404
	return mux
}

func (r *request) serve(methods map[string]endpoint) (body any, err error) {
	if isCrossOrigin(r.Request) {
		return nil, state.Errorf(http.StatusForbidden, "Requests from web pages are not allowed")
	}
	if r.caller, err = r.guard.Authenticate(r.Request); err != nil {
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
	if r.context, err = state.ParseContext(r.PathValue("context")); err != nil {
		return nil, err
	}
	r.subject = r.pathSubject()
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
