package controller_test

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/security"
)

// Nodes of earlier releases would store an address range without enforcing it.
func TestCreateACLsRejectsAddressRangesBelowLevel32(t *testing.T) {
	for host, want := range map[string]protocol.Error{
		"*":             protocol.ErrNone,
		"127.0.0.1":     protocol.ErrNone,
		"127.0.0.0/8":   protocol.ErrUnsupportedVersion,
		"2001:db8::/32": protocol.ErrUnsupportedVersion,
		"127.0.0.0/99":  protocol.ErrInvalidRequest,
	} {
		c := newHarness(t, 1).c
		request := &protocol.CreateAclsRequest{Creations: []protocol.AclCreation{{
			ResourceType: int8(security.ResourceTopic), ResourcePatternType: int8(security.PatternLiteral), ResourceName: "t",
			Principal: "User:a", Host: host, Operation: int8(security.OperationRead), PermissionType: int8(security.Deny),
		}}}
		if records, _ := c.CreateACLs(request); (len(records) == 0) != (want == protocol.ErrInvalidRequest) {
			t.Errorf("%s: got %d records at the latest level", host, len(records))
		}
		c.Image().Features.Set("metadata.version", 31)
		records, response := c.CreateACLs(request)
		if got := response.Results[0].ErrorCode; got != want || (len(records) == 1) != (want == protocol.ErrNone) {
			t.Errorf("%s: got %v and %d records, want %v", host, got, len(records), want)
		}
	}
}
