// Package simview serves the page of "barnabas sim view". The page in web/ draws the frames that
// package viewer computes. playground/ replaces the server with WebAssembly.
package simview

import (
	"crypto/rand"
	"embed"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"time"

	"barnabas/cmd/internal/httpguard"
	"barnabas/cmd/internal/webpage"
)

//go:embed web
var web embed.FS

// maxRequestBytes exceeds the plan of a seed that runs for an hour.
const maxRequestBytes = 32 << 20

// Server serves the page on the loopback interface.
type Server struct {
	URL    string // with the token
	server http.Server
}

// Start listens on the port, or on a free one if that is 0. respond is viewer.Viewer.Respond.
func Start(port uint16, respond func([]byte) []byte) (*Server, error) {
	l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return nil, err
	}
	// Without a token, a link on any web page could make this process run a plan.
	token := rand.Text()
	s := &Server{URL: fmt.Sprintf("http://%s/#token=%s", l.Addr(), token), server: http.Server{
		Handler: httpguard.CheckHost("", l.Addr(), routes(token, respond)), ConnState: httpguard.LimitConnections(),
		ReadHeaderTimeout: 5 * time.Second, ReadTimeout: 30 * time.Second, IdleTimeout: 30 * time.Second,
	}}
	go func() { _ = s.server.Serve(l) }() // returns on Close
	return s, nil
}

// Close stops the server. It does not wait for a simulation.
func (s *Server) Close() { _ = s.server.Close() }

func routes(token string, respond func([]byte) []byte) http.Handler {
	files, _ := fs.Sub(web, "web") // fails only for an invalid name
	mux := webpage.NewMux(files)
	mux.HandleFunc("POST /api", func(w http.ResponseWriter, r *http.Request) {
		if webpage.IsCrossOrigin(r) {
			http.Error(w, "requests from other web pages are not allowed", http.StatusForbidden)
			return
		}
		if !webpage.HasToken(r, token) {
			http.Error(w, "the token is missing or wrong: open the URL that the command printed", http.StatusUnauthorized)
			return
		}
		request, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequestBytes))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(respond(request)) // the page may be gone
	})
	return webpage.WithSecurityHeaders(mux)
}
