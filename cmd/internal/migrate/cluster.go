package migrate

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// cluster reads the metadata of the source or the target.
type cluster struct {
	session *client.Session
	role    string // "source" or "target"
}

// explain says which request to which cluster has failed. It returns nil for nil.
func (c cluster) explain(action string, err error) error {
	switch {
	case err == nil:
		return nil
	case c.session.Ctx.Err() != nil:
		return errInterrupted
	}
	return fmt.Errorf("cannot %s on the %s: %w", action, c.role, client.ExplainUnavailable(err))
}

var errInterrupted = errors.New("interrupted")

// resourcesPerRequest bounds the size of a response.
const resourcesPerRequest = 200

type configEntry = kmsg.DescribeConfigsResponseResourceConfig

// describeConfigs calls visit with the configs of each resource.
func (c cluster) describeConfigs(kind kmsg.ConfigResourceType, names []string, visit func(string, []configEntry)) error {
	for chunk := range slices.Chunk(names, resourcesPerRequest) {
		request := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range chunk {
			request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kind, ResourceName: name})
		}
		response, err := request.RequestWith(c.session.Ctx, c.session.Client)
		if err != nil {
			return err
		}
		for _, r := range response.Resources {
			if err := kerr.ErrorForCode(r.ErrorCode); err != nil {
				return err
			}
			visit(r.ResourceName, r.Configs)
		}
	}
	return nil
}

// acl is one access control entry.
type acl struct {
	principal, host, name string
	resource              kmsg.ACLResourceType
	pattern               kmsg.ACLResourcePatternType
	operation             kmsg.ACLOperation
	permission            kmsg.ACLPermissionType
}

// String describes the entry without its principal.
func (a acl) String() string {
	return fmt.Sprintf("%v %v on %v %v %s from %s",
		a.permission, a.operation, a.pattern, a.resource, cli.SafeName(a.name), cli.SafeName(a.host))
}

// listACLs returns all ACLs, or nil if the cluster has no authorizer.
func (c cluster) listACLs() (map[acl]bool, error) {
	request := kmsg.NewPtrDescribeACLsRequest()
	request.ResourceType, request.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	request.Operation, request.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	response, err := request.RequestWith(c.session.Ctx, c.session.Client)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if errors.Is(err, kerr.SecurityDisabled) {
		return nil, nil
	}
	if err != nil {
		return nil, c.explain("list the ACLs", err)
	}
	all := make(map[acl]bool)
	for _, r := range response.Resources {
		for _, a := range r.ACLs {
			all[acl{a.Principal, a.Host, r.ResourceName, r.ResourceType, r.ResourcePatternType, a.Operation, a.PermissionType}] = true
		}
	}
	return all, nil
}

// The protocol types that ListGroups reports for share groups and streams groups.
const (
	shareProtocol   = "share"
	streamsProtocol = "streams"
)
