package monitor

import (
	"crypto/subtle"
	"crypto/tls"
	"net/http"
	"strings"
)

// Auth keeps strangers from metrics, which name topics and groups. Health is for everybody: whoever asks for it, as Kubernetes does, can't
// always keep a secret.
type Auth struct {
	TLS   *tls.Config
	Token string // that Prometheus sends as its credentials
}

// requireToken lets in who has the token.
func (d *Auth) requireToken(next http.Handler) http.Handler {
	if d == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token, isToken := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
		authenticated := isToken && subtle.ConstantTimeCompare([]byte(token), []byte(d.Token)) == 1
		if authenticated || isHealthCheck(r) {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("WWW-Authenticate", "Bearer")
		http.Error(w, "this takes the token that metrics.token.file has: Authorization: Bearer TOKEN", http.StatusUnauthorized)
	})
}
