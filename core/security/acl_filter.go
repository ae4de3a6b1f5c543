package security

import (
	"strings"

	"barnabas/core/protocol"
)

// Filter selects ACLs. A null string matches any value.
type Filter struct {
	Resource   Resource
	Pattern    Pattern
	Name       protocol.NullString
	Principal  protocol.NullString // in Kafka's format, User:name
	Host       protocol.NullString
	Operation  Operation
	Permission Permission
}

// IsKnown reports whether all enum fields of the filter are valid.
func (f *Filter) IsKnown() bool {
	return f.Resource.IsKnown() && f.Pattern.IsKnown() && f.Operation.IsKnown() && f.Permission.IsKnown()
}

// Matches reports whether the filter selects the ACL.
func (f *Filter) Matches(a *ACL) bool {
	return (f.Resource == ResourceAny || f.Resource == a.Resource) &&
		(f.Operation == OperationAny || f.Operation == a.Operation) &&
		(f.Permission == PermissionAny || f.Permission == a.Permission) &&
		(!f.Host.Valid || f.Host.Value == a.Host) &&
		(!f.Principal.Valid || f.Principal.Value == a.Principal.String()) &&
		f.matchesName(a)
}

func (f *Filter) matchesName(a *ACL) bool {
	switch {
	case f.Pattern != PatternMatch:
		return (f.Pattern == PatternAny || f.Pattern == a.Pattern) && (!f.Name.Valid || f.Name.Value == a.Name)
	case !f.Name.Valid:
		return true
	case a.Pattern == PatternPrefixed:
		return strings.HasPrefix(f.Name.Value, a.Name)
	}
	return a.Name == f.Name.Value || a.Name == Wildcard
}
