package api_test

import (
	"testing"

	"barnabas/core/protocol"
)

// Cluster UIs list resources that do not exist yet, and must get a well-formed response.
func TestUnknownResourcesAreReportedInEveryVersion(t *testing.T) {
	r := newHarness(t)
	for version := range int16(6) {
		if a := r.request(protocol.NewListGroupsRequest(), version).(*protocol.ListGroupsResponse); a.ErrorCode != protocol.ErrNone || len(a.Groups) > 0 {
			t.Errorf("groups, version %d: %+v", version, a)
		}
	}
	for version := int16(1); version <= 3; version++ {
		if a := r.request(protocol.NewDescribeAclsRequest(), version).(*protocol.DescribeAclsResponse); a.ErrorCode != protocol.ErrSecurityDisabled {
			t.Errorf("ACLs, version %d: %+v", version, a)
		}
	}
	users := &protocol.DescribeUserScramCredentialsRequest{Users: []protocol.UserName{{Name: "alice"}}}
	a := r.request(users, 0).(*protocol.DescribeUserScramCredentialsResponse)
	if a.ErrorCode != protocol.ErrNone || len(a.Results) != 1 || a.Results[0].ErrorCode != protocol.ErrResourceNotFound {
		t.Errorf("users: %+v", a)
	}
}
