package client

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"

	"barnabas/net/registry/serde"
)

// OpenEmbeddedSchemaRegistry returns a client for a registry in this process. The registry
// authenticates and authorizes it like any other. Without credentials for a registry, it presents its
// SASL password, which this process already has.
func (f *ClusterFlags) OpenEmbeddedSchemaRegistry(registry http.Handler) (*serde.Client, error) {
	cfg, err := f.registryConfig()
	if err != nil {
		return nil, err
	}
	if login := f.Security.credentials; login != nil && cfg.Username+cfg.Token == "" {
		cfg.Username, cfg.Password = login.User, login.Password
	}
	cfg.URL, cfg.Transport = "http://localhost", handlerTransport{registry}
	return serde.New(cfg)
}

// HasRegistryIdentity reports whether the properties have credentials for a schema registry.
func (s *Security) HasRegistryIdentity() bool {
	for name := range s.Properties {
		if isRegistryConfig(name) && !strings.HasPrefix(name, registrySSLPrefix+"truststore.") {
			return true
		}
	}
	return false
}

// handlerTransport passes requests to a handler, as if they came from loopback.
type handlerTransport struct{ handler http.Handler }

func (t handlerTransport) RoundTrip(r *http.Request) (_ *http.Response, err error) {
	defer func() { // as an HTTP server does
		if cause := recover(); cause != nil {
			err = fmt.Errorf("internal error: %v", cause)
		}
	}()
	r = r.Clone(r.Context())
	if r.RemoteAddr = "127.0.0.1:0"; r.Body == nil {
		r.Body = http.NoBody
	}
	defer r.Body.Close()
	w := &bufferedResponse{header: make(http.Header), status: http.StatusOK}
	t.handler.ServeHTTP(w, r)
	return &http.Response{StatusCode: w.status, Header: w.header, Body: io.NopCloser(&w.Buffer), Request: r}, nil
}

type bufferedResponse struct {
	bytes.Buffer
	header http.Header
	status int
}

func (w *bufferedResponse) Header() http.Header    { return w.header }
func (w *bufferedResponse) WriteHeader(status int) { w.status = status }
