package core

import (
	"encoding/base64"
	"errors"
	"time"

	"barnabas/core/api"
	"barnabas/core/mutant"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// A client authenticates with a delegation token through SCRAM with the extension tokenauth=true.
// The user name is the token's ID, and the password is its HMAC in base64.

var (
	errTokensDisabled = errors.New("delegation tokens are disabled: delegation.token.secret.key is not set")
	errTokenExpired   = errors.New("the delegation token has expired")
	errTokenOwner     = errors.New("the delegation token's owner is reserved for the cluster's nodes, or is not a user")
)

// tokenCredential passes a token's SCRAM credential to found. An unknown ID gets a decoy.
func (l *authenticator) tokenCredential(kind security.Scram, id string, found func(security.Credential)) {
	b, c := l.broker, l.decoy(kind, id)
	if b.image.Auxiliary.Tokens.At(id) == nil {
		found(c)
		return
	}
	password := base64.StdEncoding.EncodeToString(security.TokenHMAC(b.options.Settings.DelegationTokenKey(), id))
	b.env.Work.Do(func(int) {
		c = kind.Credential(kind.Salt(password, c.Salt, c.Iterations), c.Salt, c.Iterations)
	}).Then(func(task.Done, error) { found(c) })
}

// maxTokenPeriod keeps timers that are derived from a token's lifetime from overflowing.
const maxTokenPeriod = 10 * 365 * 24 * time.Hour

// tokenIdentity returns the identity of a client that has proven that it holds the token. Its
// session ends when the token expires, and is revoked if the token is removed or its expiry time is
// brought forward.
func (l *authenticator) tokenIdentity(id string) (*wire.Identity, error) {
	b := l.broker
	token := b.image.Auxiliary.Tokens.At(id)
	if token == nil {
		return nil, security.ErrAuthenticationFailed
	}
	owner, leftMs := security.PrincipalOf(token.Owner), token.ExpirationTimestamp-int64(b.env.Clock.Wall())
	switch {
	case leftMs <= 0:
		return nil, errTokenExpired
	case owner.Type != security.UserType || api.IsNodeIdentity(&b.env, b.options.Settings, owner.Name): // Kafka may have created it
		return nil, errTokenOwner
	case b.isAccessHeld():
		return nil, errAccessHeld
	}
	return &wire.Identity{
		Principal: owner, HasToken: true, Lifetime: time.Duration(min(leftMs, maxTokenPeriod.Milliseconds())) * time.Millisecond,
		IsValid: func() bool {
			if mutant.On(mutant.SessionOutlivesToken) {
				return true
			}
			current := b.image.Auxiliary.Tokens.At(id)
			return current != nil && current.ExpirationTimestamp >= token.ExpirationTimestamp
		},
	}, nil
}
