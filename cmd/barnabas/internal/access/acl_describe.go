package main

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/security"
)

// findACLs returns the rules that a request finds.
func (s *session) findACLs(m *kmsg.DescribeACLsRequest) (rules []security.ACL, err error) {
	answer, err := m.RequestWith(s.ctx, s.Client)
	if err != nil {
		return nil, err
	}
	if err := coded(answer.ErrorCode, answer.ErrorMessage); err != nil {
		return nil, err
	}
	for _, of := range answer.Resources {
		for _, a := range of.ACLs {
			rules = append(rules, security.ACL{
				Resource: security.Resource(of.ResourceType), Pattern: security.Pattern(of.ResourcePatternType), Name: of.ResourceName,
				Principal: security.PrincipalOf(a.Principal), Host: a.Host, Operation: security.Operation(a.Operation),
				Permission: security.Permission(a.PermissionType),
			})
		}
	}
	return rules, nil
}

// allACLs is a request that finds all rules.
func allACLs() *kmsg.DescribeACLsRequest {
	m := kmsg.NewPtrDescribeACLsRequest()
	m.ResourceType, m.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	m.Operation, m.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	return m
}

// authorizer asks a broker for the settings by which it decides beside its rules.
func (s *session) authorizer() (a security.Authorizer, err error) {
	brokers, err := s.admin.ListBrokers(s.ctx)
	if err != nil || len(brokers) == 0 {
		return a, err
	}
	answer, err := s.admin.DescribeBrokerConfigs(s.ctx, brokers[0].NodeID)
	if err != nil {
		return a, err
	}
	for _, of := range answer {
		if of.Err != nil {
			return a, refusal(of.Err, of.ErrMessage)
		}
		for _, c := range of.Configs {
			switch c.Key {
			case "allow.everyone.if.no.acl.found":
				a.IsOpen = strings.EqualFold(c.MaybeValue(), "true")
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
