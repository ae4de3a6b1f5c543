package monitor

import (
	"crypto/subtle"
	"crypto/tls"
	"net/http"
	"strings"

	"barnabas/cmd/internal/httpguard"
)

// Auth protects the metrics, which contain topic and group names, with TLS and a bearer token.
// Health checks need no token, because probes such as Kubernetes' cannot always keep a secret.
type Auth struct {
	TLS   *tls.Config
	Token string // bearer token that Prometheus sends
}

// requireToken rejects requests without the token, except health checks. A nil Auth allows all
// requests.
func (d *Auth) requireToken(next http.Handler) http.Handler {
	if d == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token, isToken := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
		authenticated := isToken && subtle.ConstantTimeCompare([]byte(token), []byte(d.Token)) == 1
		if authenticated || httpguard.IsHealthCheck(r) {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("WWW-Authenticate", "Bearer")
		http.Error(w, "send the token from metrics.token.file in the header Authorization: Bearer TOKEN", http.StatusUnauthorized)
	})
}
