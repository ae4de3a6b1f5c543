package adminchange

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// TokenID returns the ID of the delegation token that a request names by its secret, or "". Call it
// before the request is decided, because that may remove the token.
func TokenID(request protocol.Message, image *metadata.Image, settings *config.Settings) string {
	var secret []byte
	switch m := request.(type) {
	case *protocol.RenewDelegationTokenRequest:
		secret = m.Hmac
	case *protocol.ExpireDelegationTokenRequest:
		secret = m.Hmac
	}
	if secret == nil || settings.DelegationTokenKey() == "" {
		return ""
	}
	if token := image.Auxiliary.TokenByHMAC(settings.DelegationTokenKey(), secret); token != nil {
		return token.TokenId
	}
	return ""
}

// access adds the changes of ACLs, users, quotas and delegation tokens.
func (c *changes) access(request, response protocol.Message, tokenID string) {
	switch m := request.(type) {
	case *protocol.CreateAclsRequest:
		for i, row := range response.(*protocol.CreateAclsResponse).Results {
			c.addACL(m.Creations[i], row.ErrorCode)
		}
	case *protocol.DeleteAclsRequest:
		c.deleteACLs(m, response.(*protocol.DeleteAclsResponse))
	case *protocol.AlterUserScramCredentialsRequest:
		c.alterUsers(m, response.(*protocol.AlterUserScramCredentialsResponse))
	case *protocol.AlterClientQuotasRequest:
		c.alterQuotas(m, response.(*protocol.AlterClientQuotasResponse))
	case *protocol.CreateDelegationTokenRequest:
		token := response.(*protocol.CreateDelegationTokenResponse)
		c.add("delegation token", token.TokenId, token.ErrorCode, "owner %s:%s", token.PrincipalType, token.PrincipalName)
	case *protocol.RenewDelegationTokenRequest:
		c.add("delegation token", tokenID, response.(*protocol.RenewDelegationTokenResponse).ErrorCode, "")
	case *protocol.ExpireDelegationTokenRequest:
		c.add("delegation token", tokenID, response.(*protocol.ExpireDelegationTokenResponse).ErrorCode, "")
	}
}

func (c *changes) addACL(m protocol.AclCreation, result protocol.Error) {
	c.add("acl", m.Principal, result, "%v", security.ACL{
		Resource: security.Resource(m.ResourceType), Pattern: security.Pattern(m.ResourcePatternType), Name: m.ResourceName,
		Principal: security.PrincipalOf(m.Principal), Host: m.Host,
		Operation: security.Operation(m.Operation), Permission: security.Permission(m.PermissionType),
	})
}

func (c *changes) deleteACLs(m *protocol.DeleteAclsRequest, response *protocol.DeleteAclsResponse) {
	for i, filter := range response.FilterResults {
		if filter.ErrorCode != protocol.ErrNone {
			c.add("acl", m.Filters[i].PrincipalFilter.Value, filter.ErrorCode, "")
		}
		for _, x := range filter.MatchingAcls {
			c.addACL(protocol.AclCreation{
				ResourceType: x.ResourceType, ResourceName: x.ResourceName, ResourcePatternType: x.PatternType,
				Principal: x.Principal, Host: x.Host, Operation: x.Operation, PermissionType: x.PermissionType,
			}, x.ErrorCode)
		}
	}
}

func (c *changes) alterUsers(
	m *protocol.AlterUserScramCredentialsRequest, response *protocol.AlterUserScramCredentialsResponse,
) {
	results := make(results[string])
	for _, row := range response.Results {
		results.add(row.User, row.ErrorCode)
	}
	for _, x := range m.Deletions {
		c.add("user", x.Name, results.take(x.Name), "delete %v", security.Scram(x.Mechanism))
	}
	for _, x := range m.Upsertions {
		c.add("user", x.Name, results.take(x.Name), "set %v", security.Scram(x.Mechanism))
	}
}

func (c *changes) alterQuotas(m *protocol.AlterClientQuotasRequest, response *protocol.AlterClientQuotasResponse) {
	if m.ValidateOnly {
		return
	}
	results := make(results[string])
	for _, row := range response.Entries {
		results.add(entityName(row.Entity), row.ErrorCode)
	}
	for _, entry := range m.Entries {
		var quotas []string
		for _, op := range entry.Ops {
			if op.Remove {
				quotas = append(quotas, "delete "+op.Key)
			} else {
				quotas = append(quotas, fmt.Sprintf("set %s=%.15g", op.Key, op.Value))
			}
		}
		name := entityName(entry.Entity)
		c.add("quota", name, results.take(name), "%s", strings.Join(quotas, ", "))
	}
}

type entityPart = protocol.AlterClientQuotasRequestEntityData

func entityName[Part entityPart | protocol.AlterClientQuotasResponseEntityData](entity []Part) string {
	var parts []string
	for _, x := range entity {
		if part := entityPart(x); part.EntityName.Valid {
			parts = append(parts, part.EntityType+"="+part.EntityName.Value)
		} else {
			parts = append(parts, "default "+part.EntityType)
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}
