package access

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
	"barnabas/core/security"
)

// describeACLs returns the ACLs that match a filter.
func describeACLs(s *client.Session, m *kmsg.DescribeACLsRequest) (rules []security.ACL, err error) {
	response, err := m.RequestWith(s.Ctx, s.Client)
	if err != nil {
		return nil, err
	}
	if err := client.ResponseError(response.ErrorCode, response.ErrorMessage); err != nil {
		return nil, err
	}
	for _, resource := range response.Resources {
		for _, a := range resource.ACLs {
			rules = append(rules, security.ACL{
				Resource: security.Resource(resource.ResourceType), Pattern: security.Pattern(resource.ResourcePatternType), Name: resource.ResourceName,
				Principal: security.PrincipalOf(a.Principal), Host: a.Host, Operation: security.Operation(a.Operation),
				Permission: security.Permission(a.PermissionType),
			})
		}
	}
	return rules, nil
}

// matchAllACLs returns a filter that matches every ACL.
func matchAllACLs() *kmsg.DescribeACLsRequest {
	m := kmsg.NewPtrDescribeACLsRequest()
	m.ResourceType, m.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	m.Operation, m.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	return m
}

// describeAuthorizer reads super.users and allow.everyone.if.no.acl.found from a broker.
func describeAuthorizer(s *client.Session) (a security.Authorizer, err error) {
	brokers, err := s.Admin.ListBrokers(s.Ctx)
	if err != nil || len(brokers) == 0 {
		return a, err
	}
	response, err := s.Admin.DescribeBrokerConfigs(s.Ctx, brokers[0].NodeID)
	if err != nil {
		return a, err
	}
	for _, resource := range response {
		if resource.Err != nil {
			return a, client.BrokerError(resource.Err, resource.ErrMessage)
		}
		for _, c := range resource.Configs {
			switch c.Key {
			case "allow.everyone.if.no.acl.found":
				a.AllowIfNoACL = strings.EqualFold(c.MaybeValue(), "true")
			case "super.users":
				for _, user := range strings.Split(c.MaybeValue(), ";") {
					if user = strings.TrimSpace(user); user != "" {
						a.SuperUsers = append(a.SuperUsers, security.PrincipalOf(user))
					}
				}
			}
		}
	}
	return a, nil
}
