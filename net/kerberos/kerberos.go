// Package kerberos authenticates a franz-go client with SASL/GSSAPI. It finds its files as Kafka's
// Java tools do, and requests tickets for SERVICE/HOST without canonicalizing the host through DNS.
package kerberos

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"regexp"
	"strings"
	"sync"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/types"
	"github.com/twmb/franz-go/pkg/sasl"

	"barnabas/net/internal/krb5"
)

// Login holds a client's credentials. A valid ticket cache takes precedence over the keytab.
type Login struct {
	Service        string // the first component of the brokers' principals
	Principal      string // may lack the realm, and may be empty with a ticket cache
	Keytab         string // a path, or "" for none
	UseTicketCache bool
	TicketCache    string // a path, or "" for the default
}

// NewMechanism returns the mechanism, which reads its files on first use. It takes KAFKA_OPTS,
// KRB5_CONFIG and KRB5CCNAME from environ.
func NewMechanism(login Login, environ []string) sasl.Mechanism {
	return &mechanism{login: login, environ: environ}
}

type mechanism struct {
	login   Login
	environ []string

	mu     sync.Mutex
	client *client.Client // caches tickets; nil until the first login
}

func (*mechanism) Name() string { return "GSSAPI" }

// Authenticate returns the first token. If the previous login no longer works, it reads the files
// again, so that a long-running command survives kinit and key rotation.
func (m *mechanism) Authenticate(_ context.Context, address string) (s sasl.Session, token []byte, err error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, nil, err
	}
	service := m.login.Service + "/" + strings.ToLower(host)
	m.mu.Lock()
	defer m.mu.Unlock()
	err = krb5.Guard(func() (err error) {
		if m.client != nil {
			s, token, err = m.initiate(service)
			if err == nil {
				return nil
			}
			m.client.Destroy()
		}
		m.client, err = m.logIn()
		if err == nil {
			s, token, err = m.initiate(service)
		}
		return err
	})
	return s, token, err
}

func (m *mechanism) initiate(service string) (sasl.Session, []byte, error) {
	ticket, key, err := m.client.GetServiceTicket(service)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot get a Kerberos ticket for %q: %s", service, rootCause(err))
	}
	authenticator, err := types.NewAuthenticator(m.client.Credentials.Domain(), m.client.Credentials.CName())
	if err != nil {
		return nil, nil, err
	}
	context, token, err := krb5.Initiate(authenticator, ticket, key)
	return session{context}, token, err
}

// errorChain matches the layers that gokrb5 puts before the cause of an error.
var errorChain = regexp.MustCompile(`^.*(KRB Error|Exchange Error|_Error): `)

func rootCause(err error) string { return errorChain.ReplaceAllString(err.Error(), "") }

func (m *mechanism) logIn() (*client.Client, error) {
	config, err := krb5.LoadConfig(m.environ)
	if err != nil {
		return nil, err
	}
	if m.login.UseTicketCache {
		c, err := m.logInFromCache(config)
		if err == nil || m.login.Keytab == "" {
			return c, err
		}
	}
	principal, err := config.ParsePrincipal(m.login.Principal)
	if err != nil {
		return nil, err
	}
	keys, err := config.ReadKeytab(m.login.Keytab, principal)
	if err != nil {
		return nil, err
	}
	var enctypes []int32 // the KDC may have types that the keytab lacks
	for _, e := range keys.Entries {
		enctypes = append(enctypes, e.Key.KeyType)
	}
	config.LibDefaults.DefaultTktEnctypeIDs = enctypes
	c := client.NewWithKeytab(principal.Name(), principal.Realm, keys, config.Config, client.DisablePAFXFAST(true))
	if err := c.Login(); err != nil {
		return nil, fmt.Errorf("cannot log in to Kerberos as %q: %s", principal, rootCause(err))
	}
	return c, nil
}

// otherCacheType matches the ticket caches that need a system library.
var otherCacheType = regexp.MustCompile(`^(API|DIR|KCM|KEYRING|MEMORY|MSLSA):`)

func (m *mechanism) logInFromCache(config *krb5.Config) (*client.Client, error) {
	path, cache := cmp.Or(m.login.TicketCache, config.TicketCache), new(credentials.CCache)
	if otherCacheType.MatchString(path) {
		return nil, fmt.Errorf("the ticket cache %s is not a file; set KRB5CCNAME=FILE:PATH and run kinit", path)
	}
	if err := krb5.ReadFile("ticket cache", path, cache.Unmarshal); err != nil {
		return nil, fmt.Errorf("%w; run kinit", err)
	}
	owner := krb5.Principal{Components: cache.GetClientPrincipalName().NameString, Realm: cache.GetClientRealm()}
	if wanted, _ := config.ParsePrincipal(m.login.Principal); m.login.Principal != "" && wanted.String() != owner.String() {
		return nil, fmt.Errorf("the ticket cache %s belongs to %q, not %q; run kinit", path, owner, wanted)
	}
	c, err := client.NewFromCCache(cache, config.Config)
	if err == nil {
		err = c.Login()
	}
	if err != nil {
		return nil, fmt.Errorf("the ticket cache %s has no valid ticket (%s); run kinit", path, rootCause(err))
	}
	return c, nil
}

type session struct{ context *krb5.Context }

// Challenge verifies the broker's offer, and returns the last token.
func (s session) Challenge(offer []byte) (done bool, token []byte, err error) {
	if err := s.context.VerifyLayer(offer); err != nil {
		return false, nil, err
	}
	token, err = s.context.SignLayer()
	return true, token, err
}
