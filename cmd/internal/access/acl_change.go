package access

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/client"
	"barnabas/core/security"
)

func aclDifference(action change.Action, rule security.ACL) change.Difference {
	return change.Of(action, change.Resource{Kind: "acl", Fields: newACLView(rule), Label: "ACL: " + formatRule(rule)})
}

// aclCreation returns the step that creates the rules. They go in one request, because the first ACL
// on a resource can lock out the user who sends a second request.
func aclCreation(s *client.Session, rules, existing []security.ACL) change.Step {
	m := kmsg.NewPtrCreateACLsRequest()
	for _, rule := range rules {
		m.Creations = append(m.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: kmsg.ACLResourceType(rule.Resource), ResourceName: rule.Name, ResourcePatternType: kmsg.ACLResourcePatternType(rule.Pattern),
			Principal: rule.Principal.String(), Host: rule.Host, Operation: kmsg.ACLOperation(rule.Operation),
			PermissionType: kmsg.ACLPermissionType(rule.Permission),
		})
	}
	isMissing := func(rule security.ACL) bool { return !slices.Contains(existing, rule) }
	return aclStep(change.Create, rules, isMissing, func() (results []error, _ error) {
		response, err := m.RequestWith(s.Ctx, s.Client)
		if err != nil {
			return nil, err
		}
		for _, row := range response.Results {
			results = append(results, client.ResponseError(row.ErrorCode, row.ErrorMessage))
		}
		return results, nil
	})
}

// aclDeletion returns the step that removes exactly these rules.
func aclDeletion(s *client.Session, rules, existing []security.ACL) change.Step {
	m := kmsg.NewPtrDeleteACLsRequest()
	for _, rule := range rules {
		m.Filters = append(m.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: kmsg.ACLResourceType(rule.Resource), ResourceName: &rule.Name, ResourcePatternType: kmsg.ACLResourcePatternType(rule.Pattern),
			Principal: new(rule.Principal.String()), Host: &rule.Host, Operation: kmsg.ACLOperation(rule.Operation),
			PermissionType: kmsg.ACLPermissionType(rule.Permission),
		})
	}
	exists := func(rule security.ACL) bool { return slices.Contains(existing, rule) }
	return aclStep(change.Delete, rules, exists, func() (results []error, _ error) {
		response, err := m.RequestWith(s.Ctx, s.Client)
		if err != nil {
			return nil, err
		}
		for _, row := range response.Results {
			results = append(results, client.ResponseError(row.ErrorCode, row.ErrorMessage))
		}
		return results, nil
	})
}

// aclStep returns the step for a request that has one result for each rule.
func aclStep(action change.Action, rules []security.ACL, differs func(security.ACL) bool, send func() ([]error, error)) change.Step {
	differences := func(results []error) (all []change.Difference) {
		for i, rule := range rules {
			if results[i] == nil && differs(rule) && slices.Index(rules, rule) == i {
				all = append(all, aclDifference(action, rule))
			}
		}
		return all
	}
	return change.Step{Differences: differences(make([]error, len(rules))), Apply: func() error {
		if len(rules) == 0 {
			return nil
		}
		results, err := send()
		if err == nil && len(results) != len(rules) {
			err = errors.New("ACLs are missing from the broker's response")
		}
		if err != nil {
			return change.RequestError(err)
		}
		if i := slices.IndexFunc(results, func(err error) bool { return err != nil }); i >= 0 {
			cause := fmt.Errorf("could not %s the ACL \"%s\": %w", action, formatRule(rules[i]), results[i])
			return change.PartialError{Applied: differences(results), Cause: cause}
		}
		return nil
	}}
}
