package faults

import (
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"barnabas/net/fault"
)

// Requests need the token, and requests from web pages are rejected.
func TestRequestsNeedTheTokenAndNoBrowserOrigin(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "faults")
	c, err := Start(dir, Loopback, &fault.Set{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if info, err := os.Stat(c.File); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
		t.Errorf("the file with the token: %v, %v", info, err)
	}
	for _, tt := range []struct {
		header [][2]string
		want   int
	}{
		{nil, http.StatusUnauthorized},
		{[][2]string{{"Authorization", "Bearer "}}, http.StatusUnauthorized},
		{[][2]string{{"Authorization", "Bearer " + c.Token[1:]}}, http.StatusUnauthorized},
		{[][2]string{{"Authorization", "Bearer " + c.Token}, {"Origin", "http://localhost"}}, http.StatusForbidden},
		{[][2]string{{"Authorization", "Bearer " + c.Token}}, http.StatusOK},
	} {
		r, err := http.NewRequest(http.MethodGet, "http://"+c.Address+"/faults", nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, h := range tt.header {
			r.Header.Set(h[0], h[1])
		}
		response, err := httpClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		if response.Body.Close(); response.StatusCode != tt.want {
			t.Errorf("%v: %s, want %d", tt.header, response.Status, tt.want)
		}
	}
}

// A running broker is found, and the endpoint file of a killed one is removed.
func TestFind(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "faults")
	c, err := Start(dir, Loopback, &fault.Set{})
	if err != nil {
		t.Fatal(err)
	}
	all, err := FindEndpoints(dir)
	if err != nil || len(all) != 1 || all[0] != c.Endpoint {
		t.Fatalf("%v, %v", all, err)
	}
	var added fault.Status
	if err := all[0].Request(http.MethodPost, AddRequest{"Produce lose=answer"}, &added); err != nil || added.Number != 1 {
		t.Errorf("%v, %v", added, err)
	}
	if err := all[0].Request(http.MethodPost, AddRequest{"Produce"}, &added); err == nil || !strings.Contains(err.Error(), "the fault has no effect") {
		t.Errorf("invalid fault: got error %v", err)
	}
	text, err := os.ReadFile(c.File)
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
	if _, err := os.Stat(c.File); err == nil {
		t.Error("Close did not remove the endpoint file")
	}
	if err := os.WriteFile(c.File, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if all, err := FindEndpoints(dir); err != nil || len(all) != 0 {
		t.Errorf("%v, %v", all, err)
	}
	if _, err := os.Stat(c.File); err == nil {
		t.Error("the stale endpoint file was not removed")
	}
}

// A server on all interfaces is found locally and still requires the token.
func TestFaultsFromElsewhere(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "faults")
	c, err := Start(dir, "0.0.0.0:0", &fault.Set{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if !strings.HasPrefix(c.Address, "127.0.0.1:") {
		t.Errorf("published address: got %s, want loopback", c.Address)
	}
	if all, err := FindEndpoints(dir); err != nil || len(all) != 1 {
		t.Errorf("%v, %v", all, err)
	}
	unauthorized := c.Endpoint
	unauthorized.Token = "guessed"
	if err := unauthorized.Request(http.MethodGet, nil, new([]any)); err == nil || !strings.Contains(err.Error(), "Authorization") {
		t.Errorf("without the token: %v", err)
	}
}
