package console

import (
	"fmt"
	"net/url"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

type aclsView struct {
	ACLs          []aclView `json:"acls"`
	HasAuthorizer bool      `json:"authorizer"`
}

// aclView is an ACL, with Kafka's names.
type aclView struct {
	Principal  string `json:"principal"`
	Permission string `json:"permission"`
	Operation  string `json:"operation"`
	Resource   string `json:"resource"`
	Name       string `json:"name"`
	Pattern    string `json:"pattern"`
	Host       string `json:"host"`
}

// aclsPace is the number of ACLs that are requested per interval.
const aclsPace = 500

func (c *console) aclsView(t *topology, _ url.Values) (view, error) {
	response, err := send[*kmsg.DescribeACLsResponse](c, t.source, &kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	})
	if err != nil {
		return view{}, err
	}
	v := aclsView{HasAuthorizer: response.ErrorCode != kerr.SecurityDisabled.Code}
	if err := client.ResponseError(response.ErrorCode, response.ErrorMessage); err != nil && v.HasAuthorizer {
		return view{}, fmt.Errorf("ACLs: %w", err)
	}
	for _, r := range response.Resources {
		for _, a := range r.ACLs {
			v.ACLs = append(v.ACLs, aclView{
				a.Principal, a.PermissionType.String(), a.Operation.String(),
				r.ResourceType.String(), r.ResourceName, r.ResourcePatternType.String(), a.Host,
			})
		}
	}
	return view{data: v, refresh: max(5*c.interval, c.pace(len(v.ACLs), aclsPace))}, nil
}
