package group

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/monitor"
	"barnabas/net/textfile"
)

// monitorTimeout bounds a request to a broker's metrics endpoint.
const monitorTimeout = 10 * time.Second

// maxMonitorBytes limits its response.
const maxMonitorBytes = 256 << 20

// monitorClient queries brokers at their metrics.listen addresses.
type monitorClient struct {
	security client.Security // provides the trusted CAs; without TLS, the system's are used
	token    string          // sent only over HTTPS
}

func newMonitorClient(security client.Security, tokenFile string) (monitorClient, error) {
	a := monitorClient{security: security}
	if tokenFile == "" {
		return a, nil
	}
	token, err := textfile.FirstLine(tokenFile)
	if err != nil {
		return a, fmt.Errorf("--token-file: %w", err)
	}
	if a.token = strings.TrimSpace(token); a.token == "" {
		return a, fmt.Errorf("--token-file: %s is empty", tokenFile)
	}
	return a, nil
}

// queryAll returns a group's share partitions on the brokers that respond, and the others' errors.
func (a *monitorClient) queryAll(addresses []string, group string) (all []monitor.SharePartition, errs error) {
	for _, address := range addresses {
		partitions, err := a.sharePartitions(address, group)
		all, errs = append(all, partitions...), errors.Join(errs, err)
	}
	return all, errs
}

// sharePartitions returns a group's share partitions on one broker. address may start with
// https://.
func (a *monitorClient) sharePartitions(address, group string) (all []monitor.SharePartition, err error) {
	host, isSecured := strings.CutPrefix(address, "https://")
	at := url.URL{Scheme: "http", Host: host, Path: "/queues", RawQuery: url.Values{"group": {group}}.Encode()}
	request := &http.Request{Method: http.MethodGet, URL: &at, Header: http.Header{}}
	transport := &http.Transport{}
	defer transport.CloseIdleConnections()
	if isSecured {
		at.Scheme = "https"
		if a.token != "" {
			request.Header.Set("Authorization", "Bearer "+a.token)
		}
		if a.security.TLS != nil {
			name, _, _ := net.SplitHostPort(host)
			transport.TLSClientConfig = a.security.TLS.Client(name)
		}
	}
	client := http.Client{Timeout: monitorTimeout, Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error {
		return http.ErrUseLastResponse // do not send the token to another address
	}}
	response, err := client.Do(request)
	if errors.Is(err, io.EOF) && !isSecured {
		return nil, fmt.Errorf("%s closed the connection; if it uses HTTPS, specify https://%s", address, address)
	}
	if err != nil {
		return nil, fmt.Errorf("%w; is the broker running with --metrics-listen %s?", err, host)
	}
	defer response.Body.Close()
	switch {
	case response.StatusCode == http.StatusUnauthorized:
		return nil, fmt.Errorf("%s requires a token: pass the broker's metrics.token.file with --token-file", address)
	case response.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("%s responded with %s", address, response.Status)
	}
	for lines := json.NewDecoder(textfile.Limit(response.Body, "the response", maxMonitorBytes)); ; {
		var q monitor.SharePartition
		if err := lines.Decode(&q); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return all, fmt.Errorf("%s: %w", address, err)
		}
		all = append(all, q)
	}
}
