// Package serde converts records between Confluent's wire format and JSON, with the Avro, Protobuf
// and JSON schemas of any registry that serves Confluent's API.
package serde

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/net/registry/internal/format"
)

const (
	requestTimeout   = 10 * time.Second
	maxResponseBytes = 4 * format.MaxBytes
)

// Config says how to reach a registry.
type Config struct {
	// URL is the registry's address, or several separated by commas. The default scheme is http,
	// or https if TLS is set.
	URL string

	Username, Password string // for Basic authentication
	Token              string // for bearer authentication

	TLS *tls.Config // nil uses the system's CAs

	// RetryTimeout is how long a read is retried while the registry throttles or fails, or is
	// unreachable after it has responded once. With zero, each address gets one attempt.
	RetryTimeout time.Duration

	// Transport replaces the network, and TLS with it. It is optional.
	Transport http.RoundTripper
}

// Client encodes and decodes records. It caches schemas, and is safe for concurrent use.
type Client struct {
	registry *sr.Client
	http     *http.Client
	cache    cache

	candidates      cache // the contexts that records may belong to
	hasContextInURL bool
}

// New returns a client. It sends no request.
func New(cfg Config) (*Client, error) {
	var urls []string
	var lastHost string
	for address := range strings.SplitSeq(cfg.URL, ",") {
		if address = strings.TrimSpace(address); !strings.Contains(address, "://") {
			if cfg.TLS != nil {
				address = "https://" + address
			} else {
				address = "http://" + address
			}
		}
		// The error omits the address, which may contain a password.
		u, err := url.Parse(address)
		if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
			return nil, errors.New("invalid schema registry URL: want http://HOST:PORT or https://HOST:PORT")
		}
		urls, lastHost = append(urls, address), u.Host
	}
	transport := cfg.Transport
	if transport == nil {
		transport = &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: cfg.TLS, IdleConnTimeout: time.Minute}
	}
	c := &Client{http: &http.Client{
		Transport: limitedTransport{transport},
		Timeout:   requestTimeout,
		// Requests and credentials go only to the configured addresses.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	if cfg.RetryTimeout > 0 {
		retrying := &retryTransport{attempts: c.http, timeout: cfg.RetryTimeout, lastHost: lastHost}
		c.http = &http.Client{Transport: retrying, CheckRedirect: c.http.CheckRedirect}
	}
	c.hasContextInURL = strings.Contains(cfg.URL, "/contexts/")
	opts := []sr.ClientOpt{sr.URLs(urls...), sr.HTTPClient(c.http), sr.UserAgent("barnabas"), sr.BearerToken(cfg.Token)}
	if cfg.Username != "" {
		opts = append(opts, sr.BasicAuth(cfg.Username, cfg.Password))
	}
	var err error
	if c.registry, err = sr.NewClient(opts...); err != nil {
		return nil, err
	}
	return c, nil
}

// Registry returns the underlying client, for other requests with the same credentials and limits.
func (c *Client) Registry() *sr.Client { return c.registry }

// Close closes the client's idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// limitedTransport bounds the size of responses.
type limitedTransport struct{ next http.RoundTripper }

func (t limitedTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := t.next.RoundTrip(req)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxResponseBytes)
	}
	return resp, err
}

func (t limitedTransport) CloseIdleConnections() {
	(&http.Client{Transport: t.next}).CloseIdleConnections()
}

// ErrUnavailable matches the errors that say nothing about a record: the registry is unreachable,
// has failed, or rejects the credentials.
var ErrUnavailable = errors.New("schema registry unavailable")

// requestError describes a failed request, and classifies it.
func requestError(err error) error {
	response, ok := errors.AsType[*sr.ResponseError](err)
	if !ok {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	err = fmt.Errorf("HTTP %d: %.200q", response.StatusCode, response.Error())
	switch response.StatusCode {
	case http.StatusNotFound, http.StatusForbidden, http.StatusUnprocessableEntity:
		return err
	}
	return fmt.Errorf("%w: %w", ErrUnavailable, err)
}

// parse fetches a schema's references and parses it. maxBytes bounds the texts together.
func (c *Client) parse(ctx context.Context, schema *registered, maxBytes int) (*format.Schema, error) {
	r := resolver{client: c, sources: map[sr.SubjectVersion]*format.Source{}, maxBytes: maxBytes}
	var src format.Source
	if err := r.resolve(sr.WithParams(ctx, sr.ShowDeleted), schema, &src); err != nil {
		return nil, err
	}
	return format.Parse(src, format.Options{Lenient: true})
}

// resolver fetches each transitive reference of one schema once.
type resolver struct {
	client   *Client
	sources  map[sr.SubjectVersion]*format.Source
	bytes    int
	maxBytes int
}

func (r *resolver) resolve(ctx context.Context, schema *registered, into *format.Source) error {
	text := schema.Schema.Schema
	r.bytes += len(text)
	if r.bytes > r.maxBytes || len(r.sources) > format.MaxReferences {
		return fmt.Errorf("the schema and its references exceed %d schemas or %d bytes", format.MaxReferences, r.maxBytes)
	}
	into.Type, into.Text = format.Type(schema.Type.String()), text
	for _, ref := range schema.References {
		if contextPrefix(ref.Subject) == "" {
			ref.Subject = schema.context + ref.Subject
		}
		key := sr.SubjectVersion{Subject: ref.Subject, Version: ref.Version}
		if r.sources[key] == nil {
			r.sources[key] = new(format.Source)
			fetched, err := r.client.getVersion(ctx, ref.Subject, ref.Version)
			if err != nil {
				return fmt.Errorf("reference to subject %q version %d: %w", ref.Subject, ref.Version, err)
			}
			if err := r.resolve(ctx, fetched, r.sources[key]); err != nil {
				return err
			}
		}
		into.References = append(into.References, format.Reference{Name: ref.Name, Source: r.sources[key]})
	}
	return nil
}
