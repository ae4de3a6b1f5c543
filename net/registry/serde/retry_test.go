package serde_test

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"barnabas/net/registry/serde"
)

// scriptedStatuses responds with one status after another, and repeats the last. 0 is a connection error.
type scriptedStatuses struct {
	statuses []int
	hosts    []string
}

func (s *scriptedStatuses) RoundTrip(r *http.Request) (*http.Response, error) {
	status := s.statuses[min(len(s.hosts), len(s.statuses)-1)]
	s.hosts = append(s.hosts, r.URL.Host)
	if status == 0 {
		return nil, errors.New("connection refused")
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader("[]"))}, nil
}

func TestTransientErrorsAreRetriedForTheTimeout(t *testing.T) {
	for _, c := range []struct {
		url      string
		statuses []int
		isOK     bool
		hosts    string // "" if the attempts last for the timeout
	}{
		{"a", []int{429, 503, 0, 200}, true, "aaaa"},
		{"a", []int{429}, false, ""},
		{"a", []int{401}, false, "a"},
		{"a", []int{0}, false, "a"},
		{"a,b", []int{503, 429, 200}, true, "abb"},
	} {
		synctest.Test(t, func(t *testing.T) {
			script, began := &scriptedStatuses{statuses: c.statuses}, time.Now()
			client, err := serde.New(serde.Config{URL: c.url, RetryTimeout: time.Minute, Transport: script})
			if err != nil {
				t.Fatal(err)
			}
			_, err = client.Registry().Subjects(t.Context())
			hosts := strings.Join(script.hosts, "")
			if time.Since(began) == time.Minute {
				hosts = ""
			}
			if (err == nil) != c.isOK || hosts != c.hosts {
				t.Errorf("%+v: got error %v after %v and requests to %q", c, err, time.Since(began), hosts)
			}
		})
	}
}
