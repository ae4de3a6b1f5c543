// Package faults lets a user tell a running broker what is to fail, over HTTP and JSON.
//
// A broker that may fail listens on a port of the loopback interface, or where else it is told to, and writes where that is into a file that only its
// own user can read.
// The file also has a token, without which nothing is answered. The command reads the file, so that nobody has to copy anything.
//
//	GET /faults                       lists the faults
//	POST /faults    {"fault": "…"}    adds one
//	DELETE /faults                    ends all
package faults

import (
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"barnabas/net/fault"
)

// Endpoint is where a broker takes faults, and what to show there. It is what stands in the file.
type Endpoint struct {
	Address string `json:"address"` // HOST:PORT
	Token   string `json:"token"`
	PID     int    `json:"process"`
}

// Server takes faults until it is closed.
type Server struct {
	Endpoint
	File   string // that has the place
	server http.Server
	done   chan struct{}
}

// requestTimeout is how long an answer may take: a broker that comes back recovers first.
const requestTimeout = 2 * time.Minute

// maxBodyBytes is how long a request may be.
const maxBodyBytes = 64 << 10

// Loopback is where faults are taken unless somebody wants them from elsewhere: any free port.
const Loopback = "127.0.0.1:0"

// Start takes faults for the set at an address, and writes where into the folder.
func Start(dir, listen string, set *fault.Set) (*Server, error) {
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return nil, err
	}
	at := l.Addr().(*net.TCPAddr)
	if at.IP.IsUnspecified() { // who reads the file is on this machine
		at.IP = net.IPv4(127, 0, 0, 1)
	}
	c := &Server{
		Endpoint: Endpoint{Address: at.String(), Token: rand.Text(), PID: os.Getpid()}, done: make(chan struct{}),
		File: filepath.Join(dir, strconv.Itoa(os.Getpid())+".json"),
	}
	if err := c.writeEndpointFile(dir); err != nil {
		_ = l.Close()
		return nil, err
	}
	c.server = http.Server{
		Handler: c.requireToken(handler(set)), ReadHeaderTimeout: 5 * time.Second, ReadTimeout: 5 * time.Second, WriteTimeout: requestTimeout,
		MaxHeaderBytes: 16 << 10,
	}
	go func() {
		defer close(c.done)
		_ = c.server.Serve(l) // ends by Close
	}()
	return c, nil
}

// writeEndpointFile leaves no moment in which others could read the file, or somebody half of it.
func (c *Server) writeEndpointFile(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	text, err := json.Marshal(c.Endpoint)
	if err != nil {
		return err
	}
	f, err := os.CreateTemp(dir, "new-*") // for its owner alone
	if err != nil {
		return err
	}
	_, err = f.Write(append(text, '\n'))
	if closed := f.Close(); err == nil {
		err = closed
	}
	if err == nil {
		err = os.Rename(f.Name(), c.File)
	}
	if err != nil {
		_ = os.Remove(f.Name())
	}
	return err
}

// Close ends it, and takes the file away.
func (c *Server) Close() {
	if c == nil {
		return
	}
	_ = os.Remove(c.File)
	_ = c.server.Close()
	<-c.done
}

// requireToken refuses who has not read the file. A browser says on behalf of which page it asks: no page has any business here.
func (c *Server) requireToken(next http.Handler) http.Handler {
	wanted := []byte("Bearer " + c.Token)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != "":
			respondError(w, http.StatusForbidden, "web pages are not served")
		case subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), wanted) != 1:
			respondError(w, http.StatusUnauthorized, "send the header Authorization: Bearer TOKEN, with the token of "+c.File)
		default:
			r.Body = http.MaxBytesReader(w, r.Body, maxBodyBytes)
			next.ServeHTTP(w, r)
		}
	})
}

// errorResponse is an answer that has an error.
type errorResponse struct {
	Error string `json:"error"`
}

func respondError(w http.ResponseWriter, code int, reason string) {
	respond(w, code, errorResponse{reason})
}

func respond(w http.ResponseWriter, code int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(body) // who has gone away gets nothing
}

// AddRequest is the body that asks for a fault, and Cleared the answer to who ends all.
type (
	AddRequest struct {
		Fault string `json:"fault"`
	}
	ClearResponse struct {
		Cleared int `json:"cleared"`
	}
)

func handler(set *fault.Set) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /faults", func(w http.ResponseWriter, _ *http.Request) { respond(w, http.StatusOK, set.List()) })
	mux.HandleFunc("DELETE /faults", func(w http.ResponseWriter, _ *http.Request) {
		n, err := set.End()
		if err != nil {
			respondError(w, http.StatusInternalServerError, err.Error())
			return
		}
		respond(w, http.StatusOK, ClearResponse{n})
	})
	mux.HandleFunc("POST /faults", func(w http.ResponseWriter, r *http.Request) {
		var request AddRequest
		if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
			respondError(w, http.StatusBadRequest, fmt.Sprintf(`a body like {"fault": "Produce lose=answer"} is wanted: %v`, err))
			return
		}
		done, err := set.Do(request.Fault)
		if err != nil {
			respondError(w, http.StatusBadRequest, err.Error())
			return
		}
		respond(w, http.StatusOK, done)
	})
	return mux
}
