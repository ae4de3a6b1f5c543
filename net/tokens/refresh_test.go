package tokens_test

import (
	"context"
	"crypto/rsa"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"barnabas/core/event"
	"barnabas/net/tokens"
)

// endpoint is a JWKS endpoint on the loopback interface.
type endpoint struct {
	settings tokens.Settings
	handler  atomic.Value // http.HandlerFunc
	requests atomic.Int32
}

func newEndpoint(t *testing.T, i *issuer) *endpoint {
	t.Helper()
	e := &endpoint{settings: i.settings()}
	e.serve(encodeJWKS(encodeJWK("e", i.ec.Public())))
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e.requests.Add(1)
		e.handler.Load().(http.HandlerFunc)(w, r)
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	e.settings.JWKSURL, e.settings.Refresh = server.URL+"/certs?key=hunter2", time.Hour
	e.settings.TLS = func(string) *tls.Config { return server.Client().Transport.(*http.Transport).TLSClientConfig }
	return e
}

func (e *endpoint) serve(body string) {
	e.handler.Store(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }))
}

// watched returns a validator that refreshes in the background, and its log.
func (e *endpoint) watched(t *testing.T) (*tokens.Validator, <-chan string) {
	t.Helper()
	k, err := tokens.New(t.Context(), e.settings)
	if err != nil {
		t.Fatal(err)
	}
	lines := make(chan string, 100)
	go k.Watch(t.Context(), event.Func(func(line string) { lines <- line }))
	return k, lines
}

func TestUnknownKeyIDRefreshesOnce(t *testing.T) {
	i, next := newIssuer(t), newIssuer(t)
	e := newEndpoint(t, i)
	k, lines := e.watched(t)
	old, rotated := sign(t, jwt.SigningMethodES256, "e", i.ec, claims(nil)), sign(t, jwt.SigningMethodES256, "f", next.ec, claims(nil))
	if _, _, err := k.Check(old); err != nil || e.requests.Load() != 1 {
		t.Fatalf("a known key: %v after %d requests", err, e.requests.Load())
	}
	e.serve(encodeJWKS(encodeJWK("f", next.ec.Public())))
	_, _, _ = k.Check(rotated) // succeeds unless the machine is slow
	<-lines
	if _, _, err := k.Check(rotated); err != nil {
		t.Error(err)
	}
	for range 20 {
		if _, _, err := k.Check(old); err == nil {
			t.Fatal("a withdrawn key is accepted")
		}
	}
	if got := e.requests.Load(); got != 2 {
		t.Errorf("requests: got %d, want 2", got)
	}
}

func TestKeysAreRefreshedPeriodically(t *testing.T) {
	i := newIssuer(t)
	e := newEndpoint(t, i)
	e.settings.Refresh = 0
	k, lines := e.watched(t)
	e.serve(encodeJWKS())
	if line := <-lines; !strings.Contains(line, "0 keys") {
		t.Errorf("log: got %q", line)
	}
	if _, _, err := k.Check(sign(t, jwt.SigningMethodES256, "e", i.ec, claims(nil))); err == nil {
		t.Error("an empty JWKS did not revoke the key")
	}
}

func TestKeysSurviveEndpointFailures(t *testing.T) {
	i := newIssuer(t)
	e := newEndpoint(t, i)
	k, _ := e.watched(t)
	for want, handler := range map[string]http.HandlerFunc{
		"status 503":        func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) },
		"redirects":         func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/other", http.StatusFound) },
		"not a valid JWKS":  func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "<html>") },
		"jwks_uri":          func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"issuer":"a"}`) },
		"exceeds the limit": func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(make([]byte, 1<<20+1)) },
		"deadline exceeded": func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
	} {
		e.handler.Store(handler)
		timeout := time.Minute
		if want == "deadline exceeded" {
			timeout = 50 * time.Millisecond
		}
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		_, err := k.Reload(ctx)
		cancel()
		if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, "hunter2") {
			t.Errorf("got %v, want %q without the query", err, want)
		}
		if _, _, err := k.Check(sign(t, jwt.SigningMethodES256, "e", i.ec, claims(nil))); err != nil {
			t.Errorf("after %q: %v", want, err)
		}
	}
}

func TestEndpointCertificateIsVerified(t *testing.T) {
	e := newEndpoint(t, newIssuer(t))
	e.settings.TLS = nil
	if _, err := tokens.New(t.Context(), e.settings); !errors.As(err, new(*tls.CertificateVerificationError)) {
		t.Errorf("got %v", err)
	}
}

func TestUnusableKeysAreSkipped(t *testing.T) {
	i := newIssuer(t)
	short := encodeJWK("short", &rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), 1023), E: 65537})
	padded := fmt.Sprintf(`{"kty":"RSA","kid":"r","e":"AQAB","n":%q}`, base64.StdEncoding.EncodeToString(i.rsa.N.Bytes()))
	i.publish(t, "\uFEFF"+encodeJWKS(short, `{"kty":7}`, padded))
	k, err := tokens.New(t.Context(), i.settings())
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := k.Check(sign(t, jwt.SigningMethodRS256, "r", i.rsa, claims(nil))); err != nil || len(k.Warnings()) != 2 {
		t.Errorf("got %v and warnings %q, want two warnings", err, k.Warnings())
	}
}
