package tokens

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// Settings determine which tokens are accepted.
type Settings struct {
	JWKSURL   string                        // the URL of the JWKS: https://, http:// or file:
	Refresh   time.Duration                 // how often the JWKS is fetched over HTTP
	TLS       func(host string) *tls.Config // for the JWKS endpoint; nil: the system's CAs
	Audiences []string
	Issuer    string
	Subject   string // the claim that names the user
	Skew      time.Duration
}

// Validator validates the tokens of one listener. Create one with New. It is safe for concurrent
// use.
type Validator struct {
	settings Settings
	parser   *jwt.Parser
	source   source
	keys     atomic.Pointer[keySet]

	refreshRequests    chan chan struct{} // requests for a refresh; Watch closes each when it is done
	lastRefreshRequest atomic.Pointer[time.Time]
	isUnreachable      atomic.Bool // the last fetch failed

	mu   sync.Mutex // serializes reloads
	jwks string     // the source text of keys
}

// New loads the keys. It fails if none is usable.
func New(ctx context.Context, settings Settings) (*Validator, error) {
	if len(settings.Audiences) == 0 || settings.Issuer == "" { // the parser would skip these checks
		return nil, errors.New("an expected audience and an expected issuer are required")
	}
	source, err := newSource(settings)
	if err != nil {
		return nil, err
	}
	k := &Validator{settings: settings, source: source, refreshRequests: make(chan chan struct{}, 1), parser: jwt.NewParser(
		jwt.WithValidMethods(allAlgorithms), jwt.WithAudience(settings.Audiences...), jwt.WithIssuer(settings.Issuer),
		jwt.WithExpirationRequired(), jwt.WithLeeway(settings.Skew), jwt.WithStrictDecoding(),
	)}
	if _, err := k.Reload(ctx); err != nil {
		return nil, err
	}
	return k, nil
}

// Check validates a token and returns its user and remaining lifetime.
func (k *Validator) Check(token string) (user string, lasts time.Duration, err error) {
	claims := jwt.MapClaims{}
	_, err = k.parser.ParseWithClaims(token, claims, k.findKeys)
	if errors.Is(err, errNoKey) && k.requestRefresh() {
		_, err = k.parser.ParseWithClaims(token, claims, k.findKeys)
	}
	if err != nil {
		return "", 0, explainRejection(err)
	}
	user, _ = claims[k.settings.Subject].(string)
	if user == "" {
		return "", 0, fmt.Errorf("the token has no subject: claim %q is missing", k.settings.Subject)
	}
	expires, err := claims.GetExpirationTime()
	if err != nil {
		return "", 0, err
	}
	// The lifetime lasts as long as the token is accepted, by this machine's clock.
	if lasts = time.Until(expires.Add(k.settings.Skew)); lasts < time.Millisecond {
		return "", 0, errExpired
	}
	return user, lasts, nil
}

var (
	errExpired = errors.New("the token has expired")
	errNoKey   = errors.New("the token is signed with an unknown key")
)

// findKeys returns the keys that may have signed a token.
func (k *Validator) findKeys(token *jwt.Token) (any, error) {
	if _, has := token.Header[jwt.HeaderCritical]; has {
		return nil, errors.New("the token has an unsupported critical extension (crit)")
	}
	id, named := token.Header["kid"].(string)
	var set jwt.VerificationKeySet
	for _, key := range k.keys.Load().keys {
		if (!named || key.id == id) && slices.Contains(key.algorithms, token.Method.Alg()) {
			set.Keys = append(set.Keys, key.public)
		}
	}
	if len(set.Keys) == 0 {
		return nil, errNoKey
	}
	return set, nil
}

// explainRejection returns a short reason for rejecting a token.
func explainRejection(err error) error {
	for _, e := range []struct{ why, says error }{
		{errNoKey, errNoKey},
		{jwt.ErrTokenExpired, errExpired},
		{jwt.ErrTokenNotValidYet, errors.New("the token is not valid yet")},
		{jwt.ErrTokenInvalidAudience, errors.New("the token has the wrong audience: claim aud does not name this cluster")},
		{jwt.ErrTokenInvalidIssuer, errors.New("the token has the wrong issuer: claim iss does not match")},
	} {
		if errors.Is(err, e.why) {
			return e.says
		}
	}
	return err
}
