package faults

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	realnet "barnabas/net"
	"barnabas/net/textfile"
)

// EndpointDir returns the directory in which the user's brokers publish their endpoint files.
func EndpointDir(environ []string) (string, error) {
	for _, from := range [][2]string{
		{"XDG_CACHE_HOME", "barnabas-faults"}, {"LOCALAPPDATA", "barnabas-faults"}, {"HOME", ".cache/barnabas-faults"},
	} {
		for _, pair := range slices.Backward(environ) { // the last definition wins
			if value, found := strings.CutPrefix(pair, from[0]+"="); found && filepath.IsAbs(value) {
				return filepath.Join(value, from[1]), nil
			}
		}
	}
	return "", errors.New("no directory for the fault API token: set HOME to an absolute path")
}

// FindEndpoints returns the endpoints of the user's running brokers, and removes stale files.
func FindEndpoints(dir string) ([]Endpoint, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil {
		return nil, err
	}
	var all []Endpoint
	for _, file := range files {
		endpoint, err := readEndpoint(file)
		if errors.Is(err, os.ErrNotExist) {
			continue // the broker has just exited
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		if endpoint.isListening() {
			all = append(all, endpoint)
		} else if endpoint.Network == currentNetwork() { // a broker elsewhere may still be running
			_ = os.Remove(file) // left behind by a killed broker
		}
	}
	return all, nil
}

func readEndpoint(file string) (endpoint Endpoint, err error) {
	text, err := textfile.ReadBytes(file, textfile.MaxBytes)
	if err == nil {
		err = json.Unmarshal(text, &endpoint)
	}
	return endpoint, err
}

// currentNetwork identifies the loopback interface of this process. Processes on other hosts or in
// other network namespaces may share its home directory.
func currentNetwork() string {
	host, _ := os.Hostname()
	namespace, _ := os.Readlink("/proc/self/ns/net") // only Linux has namespaces
	return host + "/" + namespace
}

// isListening reports whether the endpoint accepts connections.
func (p Endpoint) isListening() bool {
	err := p.Request(http.MethodGet, nil, new([]any))
	return !realnet.HasErrno(err, syscall.ECONNREFUSED)
}

// httpClient connects directly, ignoring proxy settings.
var httpClient = http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: requestTimeout}

// Request sends body as JSON and decodes the response into into.
func (p Endpoint) Request(method string, body, into any) error {
	var b bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&b).Encode(body); err != nil {
			return err
		}
	}
	r, err := http.NewRequest(method, "http://"+p.Address+"/faults", &b)
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+p.Token)
	response, err := httpClient.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(textfile.Limit(response.Body, "the response", textfile.MaxBytes))
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		var reason errorResponse
		if json.Unmarshal(text, &reason) != nil || reason.Error == "" {
			return errors.New(response.Status)
		}
		return errors.New(reason.Error)
	}
	return json.Unmarshal(text, into)
}
