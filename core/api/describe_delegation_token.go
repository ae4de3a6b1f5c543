package api

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// describeDelegationToken returns tokens, including their HMACs.
//
// Key 41, versions 1–3 (flexible from 2).
//
//   - A null list of owners selects all tokens. Otherwise a token is selected if its owner, its
//     requester or one of its renewers is listed.
//   - A client sees the tokens that name it in one of these roles. Others require Describe on the
//     token, or DescribeTokens on its owner. Unlike in Kafka, the lack of an authorizer or of ACLs does
//     not grant that, because an HMAC is a password.
func (h *Handlers) describeDelegationToken(r *wire.Request, m *protocol.DescribeDelegationTokenRequest) {
	key, err := h.options.Settings().DelegationTokenKey(), authorizeTokenRequest(h.Guard, r, m)
	if err == nil && key == "" {
		err = protocol.ErrDelegationTokenAuthDisabled
	}
	if err != nil {
		h.reject(r, err)
		return
	}
	listed, client := make(map[string]bool), r.Client().Principal.String()
	for _, o := range m.Owners {
		listed[security.Principal{Type: o.PrincipalType, Name: o.PrincipalName}.String()] = true
	}
	maySee := func(o Operation, kind Resource, name string) bool {
		return h.isAllowed(r, o, kind, name) && h.isGranted(r, o, kind, name) // isAllowed logs for a dry run
	}
	response := &protocol.DescribeDelegationTokenResponse{}
	for id, token := range h.image().Auxiliary.Tokens.All {
		named := append([]string{token.Owner, token.Requester}, token.Renewers...)
		if m.Owners != nil && !slices.ContainsFunc(named, func(p string) bool { return listed[p] }) {
			continue
		}
		if slices.Contains(named, client) || maySee(OperationDescribe, security.ResourceDelegationToken, id) ||
			maySee(security.OperationDescribeTokens, security.ResourceUser, token.Owner) {
			response.Tokens = append(response.Tokens, describeToken(token, key, r.Header.RequestApiVersion))
		}
	}
	r.Respond(response, nil)
}

func describeToken(token *protocol.DelegationTokenRecord, key string, version int16) protocol.DescribedDelegationToken {
	owner, requester := security.PrincipalOf(token.Owner), security.PrincipalOf(token.Requester)
	row := protocol.DescribedDelegationToken{
		PrincipalType: owner.Type, PrincipalName: owner.Name, TokenId: token.TokenId, Hmac: security.TokenHMAC(key, token.TokenId),
		IssueTimestamp: token.IssueTimestamp, ExpiryTimestamp: token.ExpirationTimestamp, MaxTimestamp: token.MaxTimestamp,
		Renewers: mapSlice(token.Renewers, func(text *string) protocol.DescribedDelegationTokenRenewer {
			renewer := security.PrincipalOf(*text)
			return protocol.DescribedDelegationTokenRenewer{PrincipalType: renewer.Type, PrincipalName: renewer.Name}
		}),
	}
	if version >= tokenRequesterSince {
		row.TokenRequesterPrincipalType, row.TokenRequesterPrincipalName = requester.Type, requester.Name
	}
	return row
}
