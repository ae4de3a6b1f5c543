package controller

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// tokenMetadataVersion is the first metadata.version that has the records of delegation tokens.
const tokenMetadataVersion = 14

// maxTokenPrincipalBytes bounds the names of a token's owner, requester and renewers together. Any
// user may create tokens, and every node keeps them in memory.
const maxTokenPrincipalBytes = 16 << 10

// checkTokensEnabled returns the error of all token requests while tokens are unavailable.
func (c *Controller) checkTokensEnabled() error {
	switch {
	case c.options.Config.DelegationTokenKey() == "":
		return protocol.ErrDelegationTokenAuthDisabled
	case c.image.Features.At(metadata.FeatureMetadata) < tokenMetadataVersion:
		return protocol.ErrUnsupportedVersion
	}
	return nil
}

// tokenPeriod returns the milliseconds of a config, or the requested ones if those are positive and
// fewer.
func (c *Controller) tokenPeriod(configName string, requested int64) int64 {
	limit := c.options.Config.Duration(configName).Milliseconds()
	if requested > 0 {
		return min(limit, requested)
	}
	return limit
}

// CreateToken returns the record of a new delegation token. The caller has authorized the requester
// to create tokens for the owner.
func (c *Controller) CreateToken(
	m *protocol.CreateDelegationTokenRequest, id string, owner, requester security.Principal, now env.Timestamp,
) (*protocol.DelegationTokenRecord, error) {
	if err := c.checkTokensEnabled(); err != nil {
		return nil, err
	}
	token := &protocol.DelegationTokenRecord{
		TokenId: id, Owner: owner.String(), Requester: requester.String(), IssueTimestamp: int64(now),
		MaxTimestamp: int64(now) + c.tokenPeriod("delegation.token.max.lifetime.ms", m.MaxLifetimeMs),
	}
	token.ExpirationTimestamp = min(token.MaxTimestamp, int64(now)+c.tokenPeriod("delegation.token.expiry.time.ms", 0))
	onlyUsers, bytes := owner.Type == security.UserType, len(token.Owner)+len(token.Requester)
	for _, r := range m.Renewers {
		renewer := security.Principal{Type: r.PrincipalType, Name: r.PrincipalName}.String()
		onlyUsers, bytes = onlyUsers && r.PrincipalType == security.UserType, bytes+len(renewer)
		token.Renewers = append(token.Renewers, renewer)
	}
	switch {
	case !onlyUsers:
		return nil, protocol.ErrInvalidPrincipalType
	case bytes > maxTokenPrincipalBytes:
		return nil, protocol.ErrInvalidRequest
	}
	return token, nil
}

// findToken returns the token with the given HMAC.
func (c *Controller) findToken(secret []byte) (*protocol.DelegationTokenRecord, error) {
	if err := c.checkTokensEnabled(); err != nil {
		return nil, err
	}
	if token := c.image.Auxiliary.TokenByHMAC(c.options.Config.DelegationTokenKey(), secret); token != nil {
		return token, nil
	}
	return nil, protocol.ErrDelegationTokenNotFound
}

// mayRenew reports whether a principal may renew and expire the token.
func mayRenew(token *protocol.DelegationTokenRecord, p security.Principal) bool {
	if mutant.On(mutant.HolderRenewsToken) {
		return true
	}
	return token.Owner == p.String() || slices.Contains(token.Renewers, p.String())
}

func isExpired(token *protocol.DelegationTokenRecord, now env.Timestamp) bool {
	return token.ExpirationTimestamp < int64(now)
}

// setTokenExpiry returns the record that makes a token expire a period from now, or at the end of
// its maximum lifetime if that is sooner.
func setTokenExpiry(token *protocol.DelegationTokenRecord, now env.Timestamp, periodMs int64) ([]protocol.Record, int64) {
	changed := *token
	changed.ExpirationTimestamp = int64(now) + min(periodMs, token.MaxTimestamp-int64(now))
	return []protocol.Record{versioned(0, &changed)}, changed.ExpirationTimestamp
}

func removeToken(id string) protocol.Record {
	return versioned(0, &protocol.RemoveDelegationTokenRecord{TokenId: id})
}

// RenewToken returns the records that renew a token, and its new expiry time.
func (c *Controller) RenewToken(m *protocol.RenewDelegationTokenRequest, requester security.Principal, now env.Timestamp) (
	records []protocol.Record, expiry int64, err error,
) {
	token, err := c.findToken(m.Hmac)
	switch {
	case err != nil:
		return nil, 0, err
	case isExpired(token, now):
		return nil, 0, protocol.ErrDelegationTokenExpired
	case !mayRenew(token, requester):
		return nil, 0, protocol.ErrDelegationTokenOwnerMismatch
	}
	records, expiry = setTokenExpiry(token, now, c.tokenPeriod("delegation.token.expiry.time.ms", m.RenewPeriodMs))
	return records, expiry, nil
}

// ExpireToken returns the records that change a token's expiry time, and that time. A negative
// period removes the token.
func (c *Controller) ExpireToken(m *protocol.ExpireDelegationTokenRequest, requester security.Principal, now env.Timestamp) (
	records []protocol.Record, expiry int64, err error,
) {
	token, err := c.findToken(m.Hmac)
	switch {
	case err != nil:
		return nil, 0, err
	case !mayRenew(token, requester):
		return nil, 0, protocol.ErrDelegationTokenOwnerMismatch
	case m.ExpiryTimePeriodMs < 0:
		return []protocol.Record{removeToken(token.TokenId)}, int64(now), nil
	case isExpired(token, now):
		return nil, 0, protocol.ErrDelegationTokenExpired
	}
	records, expiry = setTokenExpiry(token, now, m.ExpiryTimePeriodMs)
	return records, expiry, nil
}

// RemoveExpiredTokens returns the records that remove all expired tokens.
func (c *Controller) RemoveExpiredTokens(now env.Timestamp) (records []protocol.Record) {
	for id, token := range c.image.Auxiliary.Tokens.All {
		if isExpired(token, now) {
			records = append(records, removeToken(id))
		}
	}
	return records
}

// removeTokensOf returns the records that remove the tokens of the given owners.
func (c *Controller) removeTokensOf(owners map[string]bool) (records []protocol.Record) {
	for id, token := range c.image.Auxiliary.Tokens.All {
		if owners[token.Owner] {
			records = append(records, removeToken(id))
		}
	}
	return records
}
