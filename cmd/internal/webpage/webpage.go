// Package webpage has the protections and the files that the console and the simulation viewer share.
package webpage

import (
	"crypto/subtle"
	"embed"
	"io/fs"
	"net/http"
	"net/url"
)

//go:embed dom.js icon.svg
var shared embed.FS

// NewMux returns a mux that serves a page's files and the shared ones.
func NewMux(files fs.FS) *http.ServeMux {
	mux := http.NewServeMux()
	mux.Handle("GET /", http.FileServerFS(files))
	mux.Handle("GET /dom.js", http.FileServerFS(shared))
	mux.Handle("GET /icon.svg", http.FileServerFS(shared))
	return mux
}

// contentSecurityPolicy allows only the page's own files. Trusted Types make the browser reject
// any attempt to parse a string as HTML.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; " +
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
	"require-trusted-types-for 'script'; trusted-types 'none'"

// WithSecurityHeaders adds the content security policy and related headers to every response.
func WithSecurityHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", contentSecurityPolicy)
		w.Header().Set("Cross-Origin-Resource-Policy", "same-origin")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Referrer-Policy", "same-origin")
		w.Header().Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}

// IsCrossOrigin reports whether a browser has sent the request for another web page.
func IsCrossOrigin(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" && site != "same-origin" && site != "none" {
		return true
	}
	origin := r.Header.Get("Origin")
	from, err := url.Parse(origin)
	return origin != "" && (err != nil || from.Host != r.Host)
}

// HasToken reports whether the request has the bearer token.
func HasToken(r *http.Request, token string) bool {
	return subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+token)) == 1
}
