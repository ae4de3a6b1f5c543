package security

// Principal identifies a client in ACLs, quotas and super.users.
type Principal struct{ Type, Name string }

// UserType is the only principal type that the broker assigns.
const UserType = "User"

// Anonymous is the principal of unauthenticated clients.
var Anonymous = Principal{UserType, "ANONYMOUS"}

// User returns the principal of a user.
func User(name string) Principal { return Principal{UserType, name} }

// String returns the principal in Kafka's format, User:name.
func (p Principal) String() string { return p.Type + ":" + p.Name }
