package access

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/golang-jwt/jwt/v5"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"barnabas/net/registry/internal/state"
)

const (
	// loginLifetime is how long a revoked password may keep working.
	loginLifetime = 30 * time.Second
	maxLogins     = 10_000
	// maxConcurrentLogins bounds the connections that unauthenticated clients can cause.
	maxConcurrentLogins = 8
)

// loginKey is a salted hash of an Authorization header.
type loginKey [sha256.Size]byte

// login is a verified identity.
type login struct {
	user    string
	expires time.Time
}

var (
	errUnauthenticated = state.Errorf(state.Unauthenticated, "Unauthorized")
	errCleartext       = errors.New("the mechanism would reveal the credentials on a connection without TLS")
)

// identify returns the user whose credentials the request has.
func (g *Guard) identify(ctx context.Context, r *http.Request) (string, error) {
	key := loginKey(sha256.Sum256([]byte(g.salt + r.Header.Get("Authorization"))))
	if user := g.cachedUser(key); user != "" {
		return user, nil
	}
	claimed, mechanisms := g.parseCredentials(r)
	if claimed.user == "" || strings.ContainsFunc(claimed.user, unicode.IsControl) {
		return "", errUnauthenticated
	}
	release, err := acquire(ctx, g.loggingIn)
	if err != nil {
		return "", err
	}
	defer release()
	for _, mechanism := range mechanisms {
		switch err := g.logIn(ctx, mechanism); {
		case err == nil:
			g.remember(key, claimed)
			return claimed.user, nil
		case !isRejection(err):
			return "", fmt.Errorf("verify the credentials with a broker: %w", err)
		}
	}
	return "", errUnauthenticated
}

func isRejection(err error) bool {
	return errors.Is(err, kerr.SaslAuthenticationFailed) || errors.Is(err, kerr.UnsupportedSaslMechanism) ||
		errors.Is(err, errCleartext)
}

// parseCredentials returns the identity that a request claims, and the mechanisms that can verify it.
func (g *Guard) parseCredentials(r *http.Request) (claimed login, mechanisms []sasl.Mechanism) {
	claimed.expires = time.Now().Add(loginLifetime)
	if user, password, isBasic := r.BasicAuth(); isBasic {
		if password == "" || strings.ContainsRune(password, 0) {
			return login{}, nil
		}
		claimed.user = user
		auth := scram.Auth{User: user, Pass: password}
		mechanisms = []sasl.Mechanism{
			auth.AsSha256Mechanism(), auth.AsSha512Mechanism(), plain.Auth{User: user, Pass: password}.AsMechanism(),
		}
		// The registry's own mechanism is the most likely one.
		if i := slices.IndexFunc(mechanisms, g.isOwn); i > 0 {
			mechanisms[0], mechanisms[i] = mechanisms[i], mechanisms[0]
		}
		return claimed, mechanisms
	}
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	claims := jwt.MapClaims{}
	if !strings.EqualFold(scheme, "Bearer") || g.options.TokenClaim == "" {
		return login{}, nil
	}
	if _, _, err := jwt.NewParser().ParseUnverified(token, claims); err != nil { // the broker verifies it
		return login{}, nil
	}
	claimed.user, _ = claims[g.options.TokenClaim].(string)
	if end, _ := claims.GetExpirationTime(); end != nil && end.Before(claimed.expires) {
		claimed.expires = end.Time
	}
	return claimed, []sasl.Mechanism{oauth.Auth{Token: token}.AsMechanism()}
}

func (g *Guard) isOwn(m sasl.Mechanism) bool { return m.Name() == g.options.SASL.Name() }

// logIn authenticates to any one broker.
func (g *Guard) logIn(ctx context.Context, mechanism sasl.Mechanism) (err error) {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := g.options.Dial(ctx, network, address)
		if err == nil && !strings.HasPrefix(mechanism.Name(), "SCRAM-") && !g.isOwn(mechanism) && !isConfidential(conn) {
			_ = conn.Close()
			return nil, errCleartext
		}
		return conn, err
	}
	for _, broker := range g.options.Brokers {
		var client *kgo.Client
		client, err = kgo.NewClient(kgo.SeedBrokers(broker), kgo.Dialer(dial), kgo.SASL(mechanism), kgo.DisableClientMetrics())
		if err != nil {
			return err
		}
		attempt, cancel := context.WithTimeout(ctx, max(timeout/4, timeout/time.Duration(len(g.options.Brokers))))
		err = client.Ping(attempt)
		cancel()
		if client.Close(); err == nil || isRejection(err) {
			break
		}
	}
	return err
}

func isConfidential(conn net.Conn) bool {
	_, isTLS := conn.(*tls.Conn)
	peer, isTCP := conn.RemoteAddr().(*net.TCPAddr)
	return isTLS || isTCP && peer.IP.IsLoopback()
}

func (g *Guard) cachedUser(key loginKey) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	if l := g.logins[key]; time.Now().Before(l.expires) {
		return l.user
	}
	return ""
}

func (g *Guard) remember(key loginKey, l login) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.logins) >= maxLogins {
		clear(g.logins)
	}
	g.logins[key] = l
}
