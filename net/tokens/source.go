package tokens

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// fetchTimeout bounds one request for a JWKS, from the dial to the last byte.
const fetchTimeout = 10 * time.Second

// source is where a JWKS comes from.
type source struct {
	address string
	name    string       // the address without credentials and query, for messages
	client  *http.Client // nil for a file
}

func newSource(s Settings) (source, error) {
	if strings.HasPrefix(s.JWKSURL, "file:") {
		return source{address: s.JWKSURL, name: s.JWKSURL}, nil
	}
	u, err := url.Parse(s.JWKSURL)
	if err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
		return source{}, errors.New("it is not a valid https://, http:// or file: URL")
	}
	var config *tls.Config
	if s.TLS != nil {
		config = s.TLS(u.Hostname())
	}
	name := url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}
	return source{address: s.JWKSURL, name: name.String(), client: &http.Client{
		Timeout: fetchTimeout,
		Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10,
		},
		// Keys come only from the host that the operator named.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

func (s *source) read(ctx context.Context) (string, error) {
	if s.client == nil {
		return ReadFile(s.address)
	}
	text, err := s.fetch(ctx)
	if withURL := (*url.Error)(nil); errors.As(err, &withURL) {
		err = withURL.Err
	}
	if err != nil {
		return "", fmt.Errorf("GET %s: %w", s.name, err)
	}
	return text, nil
}

func (s *source) fetch(ctx context.Context) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.address, nil)
	if err != nil {
		return "", err
	}
	request.Header.Set("Accept", "application/jwk-set+json, application/json")
	response, err := s.client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	switch code := response.StatusCode; {
	case code/100 == 3:
		return "", fmt.Errorf("status %d: redirects are not followed; configure the final URL", code)
	case code != http.StatusOK:
		return "", fmt.Errorf("status %d %s", code, http.StatusText(code))
	}
	return readLimited(response.Body)
}
