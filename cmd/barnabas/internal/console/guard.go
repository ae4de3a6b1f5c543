package console

import (
	"crypto/subtle"
	"errors"
	"net/http"
	"net/url"
)

// contentSecurityPolicy allows only the console's own files. Trusted Types make the browser reject
// any attempt to parse a string as HTML.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; " +
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
	"require-trusted-types-for 'script'; trusted-types 'none'"

func withSecurityHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", contentSecurityPolicy)
		w.Header().Set("Cross-Origin-Resource-Policy", "same-origin")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Referrer-Policy", "same-origin")
		w.Header().Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}

// guard decides who may call the API. The page's files hold no data and are open to everyone.
//
// On loopback, a console without credentials can do only what any local user can do on the Kafka
// listener, so it needs no token. Fault injection always does, as in its own API.
type guard struct {
	token         string
	protectsViews bool // every API request needs the token
}

var (
	errCrossOrigin = statusError{http.StatusForbidden, errors.New("requests from other web pages are not allowed")}
	errNoToken     = statusError{http.StatusUnauthorized, errors.New(
		"the console's token is missing or wrong: open the URL that it printed at startup, or enter the token")}
)

// check returns the reason to reject an API request, or nil.
func (g guard) check(r *http.Request, needsToken bool) error {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" && site != "same-origin" && site != "none" {
		return errCrossOrigin
	}
	if origin := r.Header.Get("Origin"); origin != "" {
		if from, err := url.Parse(origin); err != nil || from.Host != r.Host {
			return errCrossOrigin
		}
	}
	hasToken := subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+g.token)) == 1
	if (needsToken || g.protectsViews) && !hasToken {
		return errNoToken
	}
	return nil
}
