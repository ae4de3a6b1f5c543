package security

import (
	"strings"

	"barnabas/core/protocol"
)

// PrincipalOf parses TYPE:NAME. The name may contain colons.
func PrincipalOf(text string) Principal {
	kind, name, _ := strings.Cut(text, ":")
	return Principal{kind, name}
}

// ACLOf returns the ACL in a metadata record.
func ACLOf(m *protocol.AccessControlEntryRecord) ACL {
	return ACL{
		Resource: Resource(m.ResourceType), Pattern: Pattern(m.PatternType), Name: m.ResourceName, Principal: PrincipalOf(m.Principal),
		Host: m.Host, Operation: Operation(m.Operation), Permission: Permission(m.PermissionType),
	}
}

// Record returns the metadata record for the ACL.
func (a ACL) Record(id protocol.UUID) *protocol.AccessControlEntryRecord {
	return &protocol.AccessControlEntryRecord{
		Id: id, ResourceType: int8(a.Resource), PatternType: int8(a.Pattern), ResourceName: a.Name, Principal: a.Principal.String(),
		Host: a.Host, Operation: int8(a.Operation), PermissionType: int8(a.Permission),
	}
}
