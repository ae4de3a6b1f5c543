package controller_test

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/security"
)

// Nodes of earlier releases would store an address range without enforcing it.
func TestCreateACLsRejectsAddressRanges(t *testing.T) {
	for host, want := range map[string]protocol.Error{
		"*":             protocol.ErrNone,
		"127.0.0.1":     protocol.ErrNone,
		"127.0.0.0/8":   protocol.ErrUnsupportedVersion,
		"2001:db8::/32": protocol.ErrUnsupportedVersion,
		"127.0.0.0/99":  protocol.ErrInvalidRequest,
	} {
		records, response := newHarness(t, 1).c.CreateACLs(&protocol.CreateAclsRequest{Creations: []protocol.AclCreation{{
			ResourceType: int8(security.ResourceTopic), ResourcePatternType: int8(security.PatternLiteral), ResourceName: "t",
			Principal: "User:a", Host: host, Operation: int8(security.OperationRead), PermissionType: int8(security.Deny),
		}}})
		if got := response.Results[0].ErrorCode; got != want || (len(records) == 1) != (want == protocol.ErrNone) {
			t.Errorf("%s: got %v and %d records, want %v", host, got, len(records), want)
		}
	}
}
