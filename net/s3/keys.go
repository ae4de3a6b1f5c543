package s3

import (
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// Keys are S3 credentials.
type Keys struct {
	ID, Secret   string
	SessionToken string // set for temporary keys
}

// keyProvider supplies the keys for signing, and remembers them so that errors can be redacted.
type keyProvider struct {
	credentials.Provider
	latest atomic.Pointer[credentials.Value]
}

func newKeyProvider(options Options) *keyProvider {
	if !options.UseRole {
		return &keyProvider{Provider: &credentials.Static{Value: credentials.Value{
			AccessKeyID: options.Keys.ID, SecretAccessKey: options.Keys.Secret, SessionToken: options.Keys.SessionToken,
			SignerType: credentials.SignatureV4,
		}}}
	}
	// Metadata services are local and use plain HTTP, so only requests to STS may use a proxy.
	proxy := func(r *http.Request) (*url.URL, error) {
		if r.URL.Scheme != "https" {
			return nil, nil
		}
		return http.ProxyFromEnvironment(r)
	}
	// minio-go does not pass a request's deadline on to the provider.
	client := &http.Client{Timeout: options.StallTimeout / 2, Transport: &http.Transport{Proxy: proxy, DisableKeepAlives: true}}
	return &keyProvider{Provider: &credentials.IAM{Client: client, Region: options.Region}}
}

// roleError means that no keys could be obtained, so the request was not sent.
type roleError struct{ cause error }

func (e roleError) Error() string { return e.cause.Error() }

// RetrieveWithCredContext is called for the first request, and when the keys are about to expire.
func (p *keyProvider) RetrieveWithCredContext(c *credentials.CredContext) (credentials.Value, error) {
	value, err := p.Provider.RetrieveWithCredContext(c)
	if err != nil {
		return value, roleError{err}
	}
	p.latest.Store(&value)
	return value, nil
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
