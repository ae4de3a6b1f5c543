package httpguard

import (
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestHostIsCheckedOnLoopback(t *testing.T) {
	loopback, everywhere := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}, &net.TCPAddr{IP: net.IPv4zero}
	for _, c := range []struct {
		bound      net.Addr
		host, path string
		want       int
	}{
		{loopback, "page.example:9644", "/metrics", http.StatusForbidden},
		{loopback, "localhost.page.example", "/queues", http.StatusForbidden},
		{loopback, "page.example:9644", "/livez", http.StatusOK},
		{loopback, "LOCALHOST:9644", "/metrics", http.StatusOK},
		{loopback, "[::1]:9644", "/metrics", http.StatusOK},
		{loopback, "host.docker.internal:9644", "/metrics", http.StatusOK},
		{loopback, "configured.example:9644", "/metrics", http.StatusOK},
		{everywhere, "broker1.example.com:9644", "/metrics", http.StatusOK},
	} {
		w, served := httptest.NewRecorder(), http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
		CheckHost("configured.example:9644", c.bound, served).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://"+c.host+c.path, nil))
		if w.Code != c.want {
			t.Errorf("%s%s on %v: got %d, want %d", c.host, c.path, c.bound, w.Code, c.want)
		}
	}
}
