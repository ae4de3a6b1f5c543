package security

// This file keeps former exported names compiling.

// Deprecated: Use DescribeResource.
func (a ACL) Of() string { return a.DescribeResource() }

// Deprecated: Use Authorize.
func (a *Authorizer) Decide(rules *Rules, who *Client, o Operation, kind Resource, name string) Decision {
	return a.Authorize(rules, who, o, kind, name)
}

// Deprecated: Use AuthorizeByResourceType.
func (a *Authorizer) DecideAny(rules *Rules, who *Client, o Operation, kind Resource) bool {
	return a.AuthorizeByResourceType(rules, who, o, kind)
}

// Deprecated: Use IsSuperUser.
func (a *Authorizer) IsSuper(p Principal) bool { return a.IsSuperUser(p) }

// Deprecated: Use ByNoMatchingRule.
const ByNoneOfIt = ByNoMatchingRule

// Deprecated: Use BySuperUser.
const BySuper = BySuperUser

// Deprecated: Use ErrAuthenticationFailed.
var ErrRefused = ErrAuthenticationFailed

// Deprecated: Use Matches.
func (f *Filter) Finds(a *ACL) bool { return f.Matches(a) }

// Deprecated: Use PrincipalMapper.
type Mapping = PrincipalMapper

// Deprecated: Use ParsePrincipalMapper.
func ReadMapping(text string) (*PrincipalMapper, error) { return ParsePrincipalMapper(text) }

// Deprecated: Use CountLiteral.
func (r *Rules) Named(kind Resource, name string) int { return r.CountLiteral(kind, name) }

// Deprecated: Use Verify.
func (s Scram) Fits(c Credential, salted []byte) bool { return s.Verify(c, salted) }

// Deprecated: Use Decision.
type Verdict = Decision

// Deprecated: Use Reason.
type Why = Reason
