package s3

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// Keys are S3 credentials.
type Keys struct {
	ID, Secret   string
	SessionToken string // set for temporary keys
}

// refreshBackoff is the delay after a failed refresh of keys that are still valid. Requests wait for
// a refresh, so an unresponsive service must not be asked for each of them.
const refreshBackoff = 30 * time.Second

// keyProvider supplies the keys for signing, and remembers them so that errors can be redacted.
// minio-go serializes the calls of the Provider methods.
type keyProvider struct {
	credentials.Provider
	latest  atomic.Pointer[credentials.Value]
	now     func() time.Time
	retryAt time.Time // after a failed refresh

	isSourceDown bool // the last request for keys failed in a way that may pass
}

func newKeyProvider(options Options) *keyProvider {
	if !options.UseRole {
		return &keyProvider{Provider: &credentials.Static{Value: credentials.Value{
			AccessKeyID: options.Keys.ID, SecretAccessKey: options.Keys.Secret, SessionToken: options.Keys.SessionToken,
			SignerType: credentials.SignatureV4,
		}}, now: time.Now}
	}
	// Metadata services are local and use plain HTTP, so only requests to STS may use a proxy.
	proxy := func(r *http.Request) (*url.URL, error) {
		if r.URL.Scheme != "https" {
			return nil, nil
		}
		return http.ProxyFromEnvironment(r)
	}
	p := &keyProvider{now: time.Now}
	transport := roleTransport{&http.Transport{Proxy: proxy, DisableKeepAlives: true}, p}
	// minio-go does not pass a request's deadline on to the provider.
	role := &credentials.IAM{Client: &http.Client{Timeout: options.StallTimeout / 2, Transport: transport}, Region: options.Region}
	p.Provider = role
	role.CurrentTime = func() time.Time { return p.now() }
	return p
}

// roleTransport notes how a request for keys ends, because minio-go's errors do not tell.
type roleTransport struct {
	next http.RoundTripper
	keys *keyProvider
}

func (t roleTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(r)
	if err != nil {
		// EC2's metadata service is tried if no source is configured, and most machines have none.
		isGuess := "http://"+r.URL.Host == credentials.DefaultIAMRoleEndpoint && t.keys.latest.Load() == nil
		t.keys.isSourceDown = !isGuess
		return nil, err
	}
	status := response.StatusCode
	t.keys.isSourceDown = status >= 500 || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
	return response, nil
}

// isTransientAtSTS reports whether err is one of the transient errors that STS sends with status 400.
func isTransientAtSTS(err error) bool {
	response, _ := errors.AsType[credentials.ErrorResponse](err)
	return response.STSError.Code == "IDPCommunicationError" || response.STSError.Code == "Throttling"
}

// roleError means that no keys could be obtained, so the request was not sent.
type roleError struct {
	cause       error
	isTransient bool
}

func (e roleError) Error() string { return e.cause.Error() }

// IsExpired reports whether the keys are to be refreshed, which begins at 80% of their lifetime.
func (p *keyProvider) IsExpired() bool { return p.Provider.IsExpired() && !p.now().Before(p.retryAt) }

// RetrieveWithCredContext is called for the first request, and while IsExpired holds. If a refresh
// fails, the previous keys are used until they expire.
func (p *keyProvider) RetrieveWithCredContext(c *credentials.CredContext) (credentials.Value, error) {
	p.isSourceDown = false
	value, err := p.Provider.RetrieveWithCredContext(c)
	if err == nil {
		p.latest.Store(&value)
		return value, nil
	}
	previous, now := p.latest.Load(), p.now()
	if previous == nil || !now.Before(previous.Expiration) {
		return value, roleError{err, p.isSourceDown || isTransientAtSTS(err)}
	}
	p.retryAt = now.Add(min(refreshBackoff, previous.Expiration.Sub(now)))
	return *previous, nil
}

// redact removes the keys from a text, because a server may quote the request in an error.
func (p *keyProvider) redact(text string) string {
	if v := p.latest.Load(); v != nil {
		for _, secret := range []string{v.SessionToken, v.SecretAccessKey, v.AccessKeyID} {
			if secret != "" {
				text = strings.ReplaceAll(text, secret, "[hidden]")
			}
		}
	}
	return text
}
