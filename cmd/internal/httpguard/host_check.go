package httpguard

import (
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"strings"
)

// CheckHost protects a port on the loopback interface from DNS rebinding: a web page whose name
// resolves to 127.0.0.1 could otherwise read topic names. A port that other machines reach is
// scraped under names that the broker cannot know, so it accepts any Host.
func CheckHost(configured string, bound net.Addr, next http.Handler) http.Handler {
	if tcp, ok := bound.(*net.TCPAddr); ok && !tcp.IP.IsLoopback() {
		return next
	}
	machine, _ := os.Hostname()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := hostOf(r.Host)
		if IsHealthCheck(r) || isLocalName(host) || host == hostOf(configured) || host == hostOf(machine) {
			next.ServeHTTP(w, r)
			return
		}
		http.Error(w, "this port is bound to the loopback interface: use localhost or an IP address as Host", http.StatusForbidden)
	})
}

func hostOf(address string) string {
	return strings.TrimSuffix(strings.ToLower((&url.URL{Host: address}).Hostname()), ".")
}

// isLocalName reports whether public DNS cannot serve the name, as with host.docker.internal.
func isLocalName(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil || host == "" || host == "localhost" ||
		strings.HasSuffix(host, ".localhost") || strings.HasSuffix(host, ".internal")
}

// IsHealthCheck reports whether a request is a probe, which needs neither a known Host nor a token.
func IsHealthCheck(r *http.Request) bool {
	return r.URL.Path == "/livez" || r.URL.Path == "/readyz" || r.URL.Path == "/readyz/caught-up"
}
