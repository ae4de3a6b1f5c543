package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	saslplain "github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/net/tokens"
)

// mechanismOf returns what logs a client in.
func mechanismOf(l *config.Login) sasl.Mechanism {
	switch l.Mechanism {
	case "SCRAM-SHA-256":
		return scram.Auth{User: l.User, Pass: l.Password}.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		return scram.Auth{User: l.User, Pass: l.Password}.AsSha512Mechanism()
	case security.Bearer:
		return oauth.Oauth(func(context.Context) (oauth.Auth, error) { // anew for each login: whoever renews tokens replaces the file
			token, err := tokens.ReadFile(l.Token)
			if err != nil {
				return oauth.Auth{}, fmt.Errorf("the token can't be read: %w", err)
			}
			return oauth.Auth{Token: strings.TrimSpace(token)}, nil
		})
	}
	return saslplain.Auth{User: l.User, Pass: l.Password}.AsMechanism()
}

// errRefusedLogin is why a broker that is there does not serve this command.
var errRefusedLogin = errors.New("it does not let us in")

// logIn says who asks.
func (a *asker) logIn(l *config.Login) error {
	greeting := protocol.NewSaslHandshakeRequest()
	greeting.Mechanism = l.Mechanism
	answer, err := a.try(greeting, 1)
	if err != nil {
		return err
	}
	switch greeted := answer.(*protocol.SaslHandshakeResponse); greeted.ErrorCode {
	case protocol.ErrNone:
	case protocol.ErrIllegalSaslState:
		return fmt.Errorf("%w: it asks nobody there who he is; take another port, or security.protocol=PLAINTEXT or SSL", errRefusedLogin)
	default:
		return fmt.Errorf("%w: it takes %q, and not sasl.mechanism=%s", errRefusedLogin, greeted.Mechanisms, l.Mechanism)
	}
	session, message, err := mechanismOf(l).Authenticate(context.Background(), a.address)
	for done := false; err == nil && !done; {
		request := protocol.NewSaslAuthenticateRequest()
		request.AuthBytes = message
		if answer, err = a.try(request, 1); err != nil {
			return err
		}
		said := answer.(*protocol.SaslAuthenticateResponse)
		if said.ErrorCode != protocol.ErrNone {
			as := fmt.Sprintf("as user %q", l.User)
			if l.Token != "" {
				as = "with the token of " + l.Token
			}
			return fmt.Errorf("%w %s: %s", errRefusedLogin, as, said.ErrorMessage.Value)
		}
		done, message, err = session.Challenge(said.AuthBytes)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errRefusedLogin, err)
	}
	return nil
}
