package serde

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"
)

const (
	minBackoff = 100 * time.Millisecond
	maxBackoff = 2 * time.Second
)

// retryTransport repeats a GET while it fails in a way that may pass. Package sr tries the addresses
// in order until one responds, so only the last one is retried, and the others are passed over.
type retryTransport struct {
	attempts *http.Client // bounds the time of each attempt
	timeout  time.Duration
	lastHost string

	// Until a first response, a connection error more likely means a wrong address than an outage.
	hasResponded atomic.Bool
}

func (t *retryTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	deadline := time.Now().Add(t.timeout)
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		resp, err := t.attempt(req)
		isTransient := err != nil && t.hasResponded.Load() || err == nil && isTransientStatus(resp.StatusCode)
		switch {
		case !isTransient || req.Method != http.MethodGet || !time.Now().Before(deadline):
			return resp, err
		case req.URL.Host != t.lastHost:
			return nil, errors.New("unavailable")
		}
		select {
		case <-time.After(min(backoff, time.Until(deadline))):
		case <-req.Context().Done():
			return resp, err
		}
	}
}

// attempt reads the whole response, so that a connection that breaks in its body is retried too.
func (t *retryTransport) attempt(req *http.Request) (*http.Response, error) {
	resp, err := t.attempts.Do(req)
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		return nil, wrapped.Err // the outer client adds the URL again
	} else if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	t.hasResponded.Store(true)
	body, err := io.ReadAll(resp.Body)
	if errors.As(err, new(*http.MaxBytesError)) { // permanent, so the caller's read gets the same error
		resp.Body = http.MaxBytesReader(nil, io.NopCloser(bytes.NewReader(append(body, 0))), maxResponseBytes)
		return resp, nil
	} else if err != nil {
		return nil, err
	}
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return resp, nil
}

func (t *retryTransport) CloseIdleConnections() { t.attempts.CloseIdleConnections() }

func isTransientStatus(status int) bool {
	switch status {
	case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusInternalServerError,
		http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return false
}
