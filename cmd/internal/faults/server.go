// Package faults implements "barnabas fault" and the HTTP API through which it injects faults into
// a running broker.
//
// A broker started with --faults listens on a loopback port by default. It writes the address and a
// bearer token, which every request needs, to a file that only its user can read. The command reads
// that file, so nothing has to be configured.
//
//	GET /faults                       lists the faults
//	POST /faults    {"fault": "…"}    adds one
//	DELETE /faults                    clears all
//	GET /faults/NUMBER                returns one
//	POST /topics    {"topic": "…"}    creates a topic
//	GET /leader?topic=…&partition=…   returns the leader of a partition
package faults

import (
	"cmp"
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

// Endpoint is the address and token of a broker's fault API, as stored in its endpoint file.
type Endpoint struct {
	Address string `json:"address"` // HOST:PORT
	Token   string `json:"token"`
	PID     int    `json:"process"`
	// Network identifies the host and network namespace in which Address is valid.
	Network string `json:"network,omitempty"`
}

// Server serves the fault API until it is closed.
type Server struct {
	Endpoint
	File   string // path of the endpoint file; "" until Publish
	server http.Server
	done   chan struct{}
}

// requestTimeout is long, because restarting a broker includes its recovery.
const requestTimeout = 2 * time.Minute

// maxBodyBytes limits the size of a request body.
const maxBodyBytes = 64 << 10

// Loopback is the default listen address: a free port on the loopback interface.
const Loopback = "127.0.0.1:0"

// Start serves the fault API for set on listen, with a random token, and writes the endpoint file
// to dir.
func Start(dir, listen string, set *fault.Set) (*Server, error) {
	c, err := Listen(listen, "", set)
	if err != nil {
		return nil, err
	}
	if err := c.Publish(dir); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Listen serves the fault API for set, without an endpoint file. An empty token means a random one.
func Listen(listen, token string, set *fault.Set) (*Server, error) {
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return nil, err
	}
	at := l.Addr().(*net.TCPAddr)
	if at.IP.IsUnspecified() { // readers of the file are on this machine
		at.IP = net.IPv4(127, 0, 0, 1)
	}
	c := &Server{
		Endpoint: Endpoint{Address: at.String(), Token: cmp.Or(token, rand.Text()), PID: os.Getpid(), Network: currentNetwork()},
		done:     make(chan struct{}),
	}
	c.server = http.Server{
		Handler: c.requireToken(handler(set)), ReadHeaderTimeout: 5 * time.Second, ReadTimeout: 5 * time.Second, WriteTimeout: requestTimeout,
		MaxHeaderBytes: 16 << 10,
	}
	go func() {
		defer close(c.done)
		_ = c.server.Serve(l) // returns on Close
	}()
	return c, nil
}

// Publish writes the endpoint file to dir, atomically. It is never readable by other users.
func (c *Server) Publish(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	text, err := json.Marshal(c.Endpoint)
	if err != nil {
		return err
	}
	f, err := os.CreateTemp(dir, "new-*") // mode 0600
	if err != nil {
		return err
	}
	_, err = f.Write(append(text, '\n'))
	if closed := f.Close(); err == nil {
		err = closed
	}
	file := filepath.Join(dir, strconv.Itoa(c.PID)+".json")
	if err == nil {
		err = os.Rename(f.Name(), file)
	}
	if err != nil {
		_ = os.Remove(f.Name())
		return err
	}
	c.File = file
	return nil
}

// Close stops the server and removes the endpoint file.
func (c *Server) Close() {
	if c == nil {
		return
	}
	// A broker in another PID namespace may have published under the same name since.
	if published, err := readEndpoint(c.File); err == nil && published == c.Endpoint {
		_ = os.Remove(c.File)
	}
	_ = c.server.Close()
	<-c.done
}

// requireToken rejects requests without the token. It also rejects all requests from web pages,
// which browsers mark with Origin or Sec-Fetch-Site.
func (c *Server) requireToken(next http.Handler) http.Handler {
	wanted := []byte("Bearer " + c.Token)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != "":
			respondError(w, http.StatusForbidden, "requests from web pages are not allowed")
		case subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), wanted) != 1:
			respondError(w, http.StatusUnauthorized,
				"send the header Authorization: Bearer TOKEN, with the token from "+TokenEnv+" or barnabas fault where")
		default:
			r.Body = http.MaxBytesReader(w, r.Body, maxBodyBytes)
			next.ServeHTTP(w, r)
		}
	})
}

// errorResponse is the body of a failed request's response.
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
	_ = encoder.Encode(body) // fails only if the client has disconnected
}

// AddRequest is the body of POST /faults, and ClearResponse is the response to DELETE /faults.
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
			respondError(w, http.StatusBadRequest, fmt.Sprintf(`invalid body, want JSON such as {"fault": "Produce lose=response"}: %v`, err))
			return
		}
		done, err := set.Do(request.Fault)
		if err != nil {
			respondError(w, http.StatusBadRequest, err.Error())
			return
		}
		respond(w, http.StatusOK, done)
	})
	mux.HandleFunc("GET /faults/{number}", func(w http.ResponseWriter, r *http.Request) {
		number := r.PathValue("number")
		for _, status := range set.List() {
			if strconv.Itoa(status.Number) == number {
				respond(w, http.StatusOK, status)
				return
			}
		}
		respondError(w, http.StatusNotFound, fmt.Sprintf("fault %s does not exist or was cleared", number))
	})
	if machines, ok := set.Target.(*fault.Machines); ok {
		handleTopics(mux, machines)
	}
	return mux
}
