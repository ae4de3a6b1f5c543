package api

import (
	"bytes"
	"encoding/base64"
	"fmt"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// createDelegationToken forwards the request to the controller.
//
// Key 38, versions 1–3 (flexible from 2; an owner other than the requester from 3).
//
//   - A token for another user requires CreateTokens on that user.
//   - Unlike in Kafka, the owner must be a user, and not one that nodes authenticate as. Both the
//     broker and the controller check that, since each knows only its own listeners.
//   - The response is sent once all unfenced brokers accept the token.
func (h *Handlers) createDelegationToken(r *wire.Request, m *protocol.CreateDelegationTokenRequest) {
	if err := authorizeCreateToken(h.Guard, r, m); err != nil {
		h.reject(r, err)
		return
	}
	if err := checkTokenOwner(&h.env, h.options.Settings(), tokenOwner(m, r.Client().Principal)); err != nil {
		h.logRejection(r, err)
		h.reject(r, err)
		return
	}
	h.forward(r, m, nil, func(response protocol.Message) {
		created := response.(*protocol.CreateDelegationTokenResponse)
		created.Hmac = bytes.Clone(created.Hmac) // it points into the controller's response frame
		h.specs.Of(m).Respond(r, created)
	})
}

// tokenOwner returns the owner that the request names, or else the requester.
func tokenOwner(m *protocol.CreateDelegationTokenRequest, requester security.Principal) security.Principal {
	if m.OwnerPrincipalName.Value == "" {
		return requester
	}
	return security.Principal{Type: m.OwnerPrincipalType.Value, Name: m.OwnerPrincipalName.Value}
}

func authorizeCreateToken(g *Guard, r *wire.Request, m protocol.Message) error {
	if err := authorizeTokenRequest(g, r, m); err != nil {
		return err
	}
	requester := r.Client().Principal
	owner := tokenOwner(m.(*protocol.CreateDelegationTokenRequest), requester)
	if owner != requester && !g.authorize(r, security.OperationCreateTokens, security.ResourceUser, owner.String()) {
		return protocol.ErrDelegationTokenAuthorizationFailed
	}
	return nil
}

// IsNodeIdentity reports whether nodes may have the user's name on each other's listeners, by SASL
// or by this node's certificates.
func IsNodeIdentity(e *env.Env, s *config.Settings, name string) bool {
	listeners := append(s.ControllerListeners(), s.ControllerListener())
	if s.IsBroker() {
		listeners = append(listeners, s.Listeners()[s.InterBroker()])
	}
	for _, l := range listeners {
		if l.Protocol != config.TLS || e.Subjects == nil {
			continue
		}
		mapper, err := security.ParsePrincipalMapper(s.ListenerValue(l.Name, "ssl.principal.mapping.rules"))
		if err != nil {
			continue // an open listener has valid rules
		}
		for _, subject := range e.Subjects(l.Name) {
			if subject == env.EmptySubject {
				subject = ""
			}
			if own, err := mapper.Name(subject); err == nil && own == name {
				return true
			}
		}
	}
	return s.IsNodeIdentity(name)
}

// checkTokenOwner rejects a token that would have a node's identity.
func checkTokenOwner(e *env.Env, s *config.Settings, owner security.Principal) error {
	if IsNodeIdentity(e, s, owner.Name) {
		return fmt.Errorf("%w: %q is reserved for the cluster's nodes and cannot own a token; name another owner",
			protocol.ErrDelegationTokenAuthorizationFailed, owner.Name)
	}
	return nil
}

// newTokenID returns an ID in Kafka's format. It never starts with a dash, which command lines
// would take for a flag.
func newTokenID(from env.Secrets) string {
	var id protocol.UUID
	from.Fill(id[:])
	id[0] &= 0x7f
	return base64.RawURLEncoding.EncodeToString(id[:])
}

func decideCreateToken(
	s ActiveController, requester security.Principal, m *protocol.CreateDelegationTokenRequest,
	done func(*protocol.CreateDelegationTokenResponse),
) {
	owner, id := tokenOwner(m, requester), newTokenID(s.Env().Secrets)
	token, err := s.Controller().CreateToken(m, id, owner, requester, s.Env().Clock.Wall())
	if err == nil {
		err = checkTokenOwner(s.Env(), s.Settings(), owner)
	}
	if err != nil {
		done(&protocol.CreateDelegationTokenResponse{ErrorCode: CommitErrorCode(err)})
		return
	}
	commitTokenChange(s, []protocol.Record{{Message: token}}, nil, func(code protocol.Error) {
		if code != protocol.ErrNone {
			done(&protocol.CreateDelegationTokenResponse{ErrorCode: code})
			return
		}
		done(&protocol.CreateDelegationTokenResponse{
			PrincipalType: owner.Type, PrincipalName: owner.Name,
			TokenRequesterPrincipalType: requester.Type, TokenRequesterPrincipalName: requester.Name,
			IssueTimestampMs: token.IssueTimestamp, ExpiryTimestampMs: token.ExpirationTimestamp, MaxTimestampMs: token.MaxTimestamp,
			TokenId: id, Hmac: security.TokenHMAC(s.Settings().DelegationTokenKey(), id),
		})
	})
}

// tokenRequesterSince is the first version of CreateDelegationToken and DescribeDelegationToken
// that has a token's requester.
const tokenRequesterSince = 3

func adaptCreateToken(version int16, response *protocol.CreateDelegationTokenResponse) {
	if version < tokenRequesterSince {
		response.TokenRequesterPrincipalType, response.TokenRequesterPrincipalName = "", ""
	}
}
