package controller

import (
	"fmt"
	"strings"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// maxACLsPerRequest limits the ACLs that one request may create or delete, as in Kafka.
const maxACLsPerRequest = 10_000

// CreateACLs adds the ACLs that do not exist yet. DENY entries are written first, so that losing
// the later records cannot grant too much access.
func (c *Controller) CreateACLs(m *protocol.CreateAclsRequest) (records []protocol.Record, response *protocol.CreateAclsResponse) {
	response = protocol.NewCreateAclsResponse()
	var allows []protocol.Record
	added := make(map[security.ACL]bool)
	for i := range m.Creations {
		rule := aclOf(&m.Creations[i])
		row := protocol.NewAclCreationResult()
		err := checkACL(&m.Creations[i], rule)
		if err == nil {
			err = c.checkACLHost(rule.Host)
		}
		if err == nil && len(added) == maxACLsPerRequest {
			err = apiErrorf(protocol.ErrPolicyViolation, "more than %d ACLs in one request", maxACLsPerRequest)
		}
		switch {
		case err != nil:
			row.ErrorCode, row.ErrorMessage = err.code, protocol.String(err.Error())
		case added[rule], c.image.Auxiliary.Rules.Has(rule):
		default:
			added[rule] = true
			record := versioned(0, rule.Record(c.newACLID(i)))
			if rule.Permission == security.Deny {
				records = append(records, record)
			} else {
				allows = append(allows, record)
			}
		}
		response.Results = append(response.Results, row)
	}
	return append(records, allows...), response
}

// CheckAuthorizers returns an error if this controller or an unfenced broker would ignore new ACLs
// (rule S60).
func (c *Controller) CheckAuthorizers() error {
	const advice = "has no authorizer, and would ignore the ACLs; set authorizer.class.name on all nodes first"
	for id, b := range c.image.Brokers.All {
		if !b.Fenced && b.StaticConfig(metadata.AuthorizerConfig) == metadata.AuthorizerAbsent {
			return fmt.Errorf("%w: broker %d %s", protocol.ErrSecurityDisabled, id, advice)
		}
	}
	if !c.options.Config.HasAuthorizer() {
		return fmt.Errorf("%w: the active controller %s", protocol.ErrSecurityDisabled, advice)
	}
	return nil
}

// addressRangeMetadataVersion is the first metadata.version at which every node enforces ACLs whose
// host is a CIDR range.
const addressRangeMetadataVersion = 32

// checkACLHost rejects an address range that some node would store without enforcing it.
func (c *Controller) checkACLHost(host string) *apiError {
	switch level := c.image.Features.At(metadata.FeatureMetadata); {
	case !strings.Contains(host, "/"):
	case !security.IsAddressRange(host):
		return apiErrorf(protocol.ErrInvalidRequest, "invalid address range %q", host)
	case level < addressRangeMetadataVersion:
		return apiErrorf(protocol.ErrUnsupportedVersion, "the address range %q requires metadata.version %d, but the cluster has %d; "+
			"run barnabas cluster feature upgrade, or create one ACL per address", host, addressRangeMetadataVersion, level)
	}
	return nil
}

func aclOf(m *protocol.AclCreation) security.ACL {
	return security.ACL{
		Resource: security.Resource(m.ResourceType), Pattern: security.Pattern(m.ResourcePatternType), Name: strings.Clone(m.ResourceName),
		Principal: security.PrincipalOf(strings.Clone(m.Principal)), Host: strings.Clone(m.Host),
		Operation: security.Operation(m.Operation), Permission: security.Permission(m.PermissionType),
	}
}

// checkACL validates an ACL by the rules of Kafka's controller.
func checkACL(m *protocol.AclCreation, a security.ACL) *apiError {
	switch {
	case !a.Resource.IsKnown() || a.Resource == security.ResourceAny:
		return apiErrorf(protocol.ErrInvalidRequest, "invalid ACL resource type %d", m.ResourceType)
	case a.Resource == security.ResourceCluster && a.Name != security.ClusterName:
		return apiErrorf(protocol.ErrInvalidRequest, "the cluster resource must be named %s, not %q", security.ClusterName, a.Name)
	case a.Name == "":
		return apiErrorf(protocol.ErrInvalidRequest, "the ACL resource name must not be empty; use * for all resources")
	case a.Pattern != security.PatternLiteral && a.Pattern != security.PatternPrefixed:
		return apiErrorf(protocol.ErrInvalidRequest, "invalid ACL pattern type %d; use 3 (literal) or 4 (prefixed)", m.ResourcePatternType)
	case !a.Operation.IsKnown() || a.Operation == security.OperationAny:
		return apiErrorf(protocol.ErrInvalidRequest, "invalid ACL operation %d", m.Operation)
	case a.Permission != security.Allow && a.Permission != security.Deny:
		return apiErrorf(protocol.ErrInvalidRequest, "invalid ACL permission type %d; use 2 (deny) or 3 (allow)", m.PermissionType)
	case a.Host == "":
		return apiErrorf(protocol.ErrInvalidRequest, "the ACL host must not be empty; use * for all hosts")
	case !strings.Contains(m.Principal, ":"):
		return apiErrorf(protocol.ErrInvalidRequest, "invalid principal %q; use the form User:NAME", m.Principal)
	}
	return nil
}

// newACLID generates an unused ACL ID.
func (c *Controller) newACLID(index int) protocol.UUID {
	for try := uint64(0); ; try++ {
		id := protocol.UUID(c.random.UUID(env.StreamACLID, uint64(c.image.End), uint64(index), try))
		if _, taken := c.image.Auxiliary.ACLs.Get(id.String()); !taken && !id.IsZero() {
			return id
		}
	}
}

// DeleteACLs deletes the ACLs that match the filters. ALLOW entries are deleted first, so that
// losing the later records cannot grant too much access.
func (c *Controller) DeleteACLs(m *protocol.DeleteAclsRequest) (records []protocol.Record, response *protocol.DeleteAclsResponse) {
	response = protocol.NewDeleteAclsResponse()
	var denies []protocol.Record
	removed := make(map[protocol.UUID]bool)
	for i := range m.Filters {
		request := &m.Filters[i]
		filter := security.Filter{
			Resource: security.Resource(request.ResourceTypeFilter), Pattern: security.Pattern(request.PatternTypeFilter),
			Name: request.ResourceNameFilter, Principal: request.PrincipalFilter, Host: request.HostFilter,
			Operation: security.Operation(request.Operation), Permission: security.Permission(request.PermissionType),
		}
		row := protocol.NewDeleteAclsFilterResult()
		if !filter.IsKnown() {
			row.ErrorCode, row.ErrorMessage = protocol.ErrInvalidRequest, protocol.String("the filter has an unknown resource type, pattern type, operation or permission type")
			response.FilterResults = append(response.FilterResults, row)
			continue
		}
		for _, record := range c.image.Auxiliary.ACLs.All {
			rule := security.ACLOf(record)
			if !filter.Matches(&rule) {
				continue
			}
			row.MatchingAcls = append(row.MatchingAcls, matchingACL(record))
			if removed[record.Id] {
				continue
			}
			removed[record.Id] = true
			removal := versioned(0, &protocol.RemoveAccessControlEntryRecord{Id: record.Id})
			if rule.Permission == security.Deny {
				denies = append(denies, removal)
			} else {
				records = append(records, removal)
			}
		}
		response.FilterResults = append(response.FilterResults, row)
	}
	if len(removed) > maxACLsPerRequest { // a partial result could go unnoticed in a long response
		response.FilterResults = nil
		for range m.Filters {
			row := protocol.NewDeleteAclsFilterResult()
			row.ErrorCode = protocol.ErrInvalidRequest
			row.ErrorMessage = protocol.String(apiErrorf(0, "the filters match %d ACLs, but one request may delete at most %d", len(removed), maxACLsPerRequest).message)
			response.FilterResults = append(response.FilterResults, row)
		}
		return nil, response
	}
	return append(records, denies...), response
}

func matchingACL(m *protocol.AccessControlEntryRecord) protocol.DeleteAclsMatchingAcl {
	row := protocol.NewDeleteAclsMatchingAcl()
	row.ResourceType, row.ResourceName, row.PatternType = m.ResourceType, m.ResourceName, m.PatternType
	row.Principal, row.Host, row.Operation, row.PermissionType = m.Principal, m.Host, m.Operation, m.PermissionType
	return row
}
