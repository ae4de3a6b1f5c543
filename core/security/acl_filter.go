package security

import (
	"strings"

	"barnabas/core/protocol"
)

// Filter finds rules. A text that is null stands for all.
type Filter struct {
	Resource   Resource
	Pattern    Pattern
	Name       protocol.NullString
	Principal  protocol.NullString // as Kafka writes it: User:name
	Host       protocol.NullString
	Operation  Operation
	Permission Permission
}

// IsKnown says whether all that the filter wants has a meaning here.
func (f *Filter) IsKnown() bool {
	return f.Resource.IsKnown() && f.Pattern.IsKnown() && f.Operation.IsKnown() && f.Permission.IsKnown()
}

// Matches says whether the filter finds the rule.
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
