package simview

import (
	"net/http"
	"strings"
	"testing"
)

func TestOnlyThePageMayCallTheViewer(t *testing.T) {
	s, err := Start(0, func(request []byte) []byte { return request })
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	base, token, _ := strings.Cut(s.URL, "#token=")
	for _, c := range []struct {
		method, path, header, value string
		bodyBytes, want             int
	}{
		{"GET", "", "Authorization", "", 0, 200},
		{"GET", "dom.js", "Authorization", "", 0, 200},
		{"POST", "api", "Sec-Fetch-Site", "same-origin", maxRequestBytes, 200},
		{"POST", "api", "Sec-Fetch-Site", "same-origin", maxRequestBytes + 1, 400},
		{"POST", "api", "Authorization", "Bearer wrong", 2, 401},
		{"POST", "api", "Sec-Fetch-Site", "cross-site", 2, 403},
		{"POST", "api", "Origin", "null", 2, 403},
		{"POST", "api", "Host", "other.example", 2, 403},
	} {
		request, _ := http.NewRequest(c.method, base+c.path, strings.NewReader(strings.Repeat(" ", c.bodyBytes)))
		request.Header.Set("Authorization", "Bearer "+token)
		request.Header.Set(c.header, c.value)
		request.Host = request.Header.Get("Host")
		response, err := new(http.Transport).RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if policy := response.Header.Get("Content-Security-Policy"); response.StatusCode != c.want || c.want == 200 && policy == "" {
			t.Errorf("%+v: got status %d with the policy %q", c, response.StatusCode, policy)
		}
	}
}
