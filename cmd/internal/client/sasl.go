package client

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
	"barnabas/net/kerberos"
	"barnabas/net/tokens"
)

// Mechanism returns the SASL mechanism with the client's credentials, or nil without SASL.
func (s *Security) Mechanism() sasl.Mechanism { return s.mechanism }

// saslMechanism returns the SASL mechanism for the credentials.
func saslMechanism(l *config.Login, environ []string) sasl.Mechanism {
	switch l.Mechanism {
	case security.GSSAPI:
		return kerberos.NewMechanism(kerberos.Login(*l.Kerberos), environ)
	case "SCRAM-SHA-256":
		return scram.Auth{User: l.User, Pass: l.Password}.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		return scram.Auth{User: l.User, Pass: l.Password}.AsSha512Mechanism()
	case security.Bearer:
		// read on every authentication, because token renewal replaces the file
		return oauth.Oauth(func(context.Context) (oauth.Auth, error) {
			token, err := tokens.ReadFile(l.Token)
			if err != nil {
				return oauth.Auth{}, fmt.Errorf("could not read the token: %w", err)
			}
			return oauth.Auth{Token: strings.TrimSpace(token)}, nil
		})
	}
	return saslplain.Auth{User: l.User, Pass: l.Password}.AsMechanism()
}

// errAuthentication means that the broker is reachable but rejected the credentials or the
// mechanism.
var errAuthentication = errors.New("authentication failed")

// authenticate performs the SASL handshake and exchange.
func (a *Conn) authenticate(l *config.Login, mechanism sasl.Mechanism) error {
	handshake := protocol.NewSaslHandshakeRequest()
	handshake.Mechanism = l.Mechanism
	response, err := a.roundTrip(handshake, 1)
	if err != nil {
		return err
	}
	switch handshakeResponse := response.(*protocol.SaslHandshakeResponse); handshakeResponse.ErrorCode {
	case protocol.ErrNone:
	case protocol.ErrIllegalSaslState:
		return fmt.Errorf("%w: the listener does not use SASL; use another port, or security.protocol=PLAINTEXT or SSL", errAuthentication)
	default:
		return fmt.Errorf("%w: the broker supports %q, not sasl.mechanism=%s", errAuthentication, handshakeResponse.Mechanisms, l.Mechanism)
	}
	session, message, err := mechanism.Authenticate(context.Background(), a.address)
	for done := false; err == nil && (!done || len(message) > 0); {
		request := protocol.NewSaslAuthenticateRequest()
		request.AuthBytes = message
		if response, err = a.roundTrip(request, 1); err != nil {
			return err
		}
		authResponse := response.(*protocol.SaslAuthenticateResponse)
		if authResponse.ErrorCode != protocol.ErrNone {
			as := fmt.Sprintf("for user %q", l.User)
			if l.Token != "" {
				as = "with the token in " + l.Token
			} else if l.Kerberos != nil {
				as = "with Kerberos"
			}
			return fmt.Errorf("%w %s: %s", errAuthentication, as, authResponse.ErrorMessage.Value)
		}
		if done { // GSSAPI ends with a message from the client
			break
		}
		done, message, err = session.Challenge(authResponse.AuthBytes)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errAuthentication, err)
	}
	return nil
}
