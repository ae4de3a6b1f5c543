package security

// Principal is who a client is, as ACLs, quotas and super users name it.
type Principal struct{ Type, Name string }

// UserType is the only type of principal that a broker gives to clients.
const UserType = "User"

// Anonymous is every client that nobody asked who it is.
var Anonymous = Principal{UserType, "ANONYMOUS"}

// User returns the principal of a user.
func User(name string) Principal { return Principal{UserType, name} }

// String returns the principal as Kafka writes it: User:name.
func (p Principal) String() string { return p.Type + ":" + p.Name }
