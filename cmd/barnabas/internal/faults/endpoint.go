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
)

// EndpointDir returns where a user's brokers say that they take faults.
func EndpointDir(environ []string) (string, error) {
	for _, from := range [][2]string{{"XDG_CACHE_HOME", "barnabas-faults"}, {"HOME", ".cache/barnabas-faults"}} {
		for _, pair := range slices.Backward(environ) { // the last one counts
			if value, found := strings.CutPrefix(pair, from[0]+"="); found && filepath.IsAbs(value) {
				return filepath.Join(value, from[1]), nil
			}
		}
	}
	return "", errors.New("HOME names no folder, so that there is no place for the token: set it")
}

// FindEndpoints returns where the user's brokers take faults.
func FindEndpoints(dir string) ([]Endpoint, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil {
		return nil, err
	}
	var all []Endpoint
	for _, file := range files {
		text, err := os.ReadFile(file)
		if errors.Is(err, os.ErrNotExist) {
			continue // its broker has just ended
		}
		var endpoint Endpoint
		if err == nil {
			err = json.Unmarshal(text, &endpoint)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		if endpoint.isListening() {
			all = append(all, endpoint)
		} else {
			_ = os.Remove(file) // its broker was killed
		}
	}
	return all, nil
}

// isListening says whether somebody listens there.
func (p Endpoint) isListening() bool {
	err := p.Request(http.MethodGet, nil, new([]any))
	return !errors.Is(err, syscall.ECONNREFUSED)
}

// httpClient goes to the broker, whatever proxy others are to take.
var httpClient = http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: requestTimeout}

// Request sends a request, and reads the answer into the place that it is given.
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
	text, err := io.ReadAll(response.Body)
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
