//go:build e2e

package e2e

import (
	"crypto/rand"
	"flag"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"sync/atomic"
	"testing"

	"barnabas/net/objectstore/s3test"
)

var tieredAll = flag.Bool("tiered.all", false, "run the long tests of tiered storage, against a fake S3 server unless $"+
	s3test.EndpointVariable+" names a real one")

// skipUnlessTieredAll skips a test that takes too long for go test ./...
func skipUnlessTieredAll(t *testing.T) {
	t.Helper()
	if !*tieredAll && os.Getenv(s3test.EndpointVariable) == "" {
		t.Skip("needs -tiered.all; .ci/parts/56-tiered runs it")
	}
}

// storeProxy is a loopback proxy in front of a new prefix on the real S3 server, or on a fake.
type storeProxy struct {
	server *httptest.Server
	url    string
	// intercept, if set, may handle a request instead of the store, and reports whether it did.
	intercept atomic.Pointer[func(http.ResponseWriter, *http.Request) bool]
	// largestPut is the size of the largest object that was forwarded.
	largestPut atomic.Int64
	// objectPuts counts the forwarded PUTs that have content, which writer objects and markers lack.
	objectPuts atomic.Int64
}

func newStoreProxy(t *testing.T) *storeProxy {
	t.Helper()
	store := s3test.Handler(t.TempDir())
	if endpoint := os.Getenv(s3test.EndpointVariable); endpoint != "" {
		target, err := url.Parse(endpoint)
		must(t, err)
		proxy := httputil.NewSingleHostReverseProxy(target) // keeps the Host header, which is signed
		proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
		store = proxy
	}
	p := &storeProxy{url: "s3://" + s3test.Bucket + "/e2e/" + rand.Text()}
	p.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if intercept := p.intercept.Load(); intercept != nil && (*intercept)(w, r) {
			return
		}
		for largest := p.largestPut.Load(); r.ContentLength > largest; largest = p.largestPut.Load() {
			p.largestPut.CompareAndSwap(largest, r.ContentLength)
		}
		if r.ContentLength > 0 {
			p.objectPuts.Add(1)
		}
		store.ServeHTTP(w, r)
	}))
	t.Cleanup(p.server.Close)
	return p
}

// configs returns the broker configs for the store, as key=value.
func (p *storeProxy) configs() []string {
	return append(tieredConfigs(p.url), "remote.log.storage.s3.endpoint="+p.server.URL,
		"remote.log.storage.s3.access.key.id="+s3test.AccessKey, "remote.log.storage.s3.secret.access.key="+s3test.SecretKey)
}

func tieredConfigs(url string) []string {
	return []string{
		"remote.log.storage.system.enable=true", "remote.log.storage.url=" + url,
		"remote.log.manager.task.interval.ms=100", "log.segment.delete.delay.ms=0",
	}
}

// setFlags converts configs to --set flags.
func setFlags(configs ...string) (flags []string) {
	for _, c := range configs {
		flags = append(flags, "--set", c)
	}
	return flags
}
