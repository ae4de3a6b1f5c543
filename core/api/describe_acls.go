package api

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// errNoACLs is the error of ACL requests when no authorizer is configured, as in Kafka.
var errNoACLs = fmt.Errorf("%w: no authorizer is configured, so all requests are allowed; set authorizer.class.name to use ACLs", protocol.ErrSecurityDisabled)

// describeACLs returns the ACLs that match a filter, grouped by resource pattern.
//
// Key 29, versions 1–3 (flexible from 2).
func (h *Handlers) describeACLs(r *wire.Request, m *protocol.DescribeAclsRequest) {
	filter := security.Filter{
		Resource: security.Resource(m.ResourceTypeFilter), Pattern: security.Pattern(m.PatternTypeFilter), Name: m.ResourceNameFilter,
		Principal: m.PrincipalFilter, Host: m.HostFilter, Operation: security.Operation(m.Operation), Permission: security.Permission(m.PermissionType),
	}
	switch {
	case !h.options.HasACLs:
		h.reject(r, errNoACLs)
		return
	case !filter.IsKnown():
		h.reject(r, fmt.Errorf("%w: the filter has an unknown resource type, pattern type, operation or permission type", protocol.ErrInvalidRequest))
		return
	}
	var found []*protocol.AccessControlEntryRecord
	for _, record := range h.image().Auxiliary.ACLs.All {
		if rule := security.ACLOf(record); filter.Matches(&rule) {
			found = append(found, record)
		}
	}
	slices.SortStableFunc(found, func(a, b *protocol.AccessControlEntryRecord) int {
		return cmp.Or(compareACLResources(a, b), cmp.Compare(a.Principal, b.Principal), cmp.Compare(a.Operation, b.Operation))
	})
	response := protocol.NewDescribeAclsResponse()
	for i, record := range found {
		if i == 0 || compareACLResources(found[i-1], record) != 0 {
			response.Resources = append(response.Resources, protocol.DescribeAclsResource{
				ResourceType: record.ResourceType, ResourceName: record.ResourceName, PatternType: record.PatternType,
			})
		}
		last := &response.Resources[len(response.Resources)-1]
		last.Acls = append(last.Acls, protocol.AclDescription{
			Principal: record.Principal, Host: record.Host, Operation: record.Operation, PermissionType: record.PermissionType,
		})
	}
	r.Respond(response, nil)
}

// compareACLResources orders ACLs by resource pattern.
func compareACLResources(a, b *protocol.AccessControlEntryRecord) int {
	return cmp.Or(cmp.Compare(a.ResourceType, b.ResourceType), cmp.Compare(a.ResourceName, b.ResourceName), cmp.Compare(a.PatternType, b.PatternType))
}
